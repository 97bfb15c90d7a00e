"""
A Cloud Storage client that uses the VM's own token, which appears in no argument and no log:
https://cloud.google.com/storage/docs/json_api/v1
"""

import base64
import hashlib
import json
import random
import re
import uuid
from contextlib import closing, contextmanager, suppress
from http.client import HTTPException, HTTPResponse, HTTPSConnection
from itertools import chain
from pathlib import Path
from ssl import SSLError
from typing import Callable, Iterable, Iterator, Mapping, Optional
from urllib.parse import quote

from errors import Refusal, Unanswered
from host import clock
from host.log import log
from host.metadata import metadata, required_metadata

HOST = "storage.googleapis.com"
ACCOUNT = "instance/service-accounts/default"
BLOCK = 1 << 20
# The pauses double from one second, so this many attempts outlast about a minute of errors.
ATTEMPTS = 7
# cli/restore/readAccess.ts looks for this field in an error, and then grants read access to the bucket.
DENIED_FIELD = "[denied-bucket={}]"


class TransientError(Refusal):
    """A failure that Google says to retry: https://cloud.google.com/storage/docs/retry-strategy"""


class NotFound(Refusal):
    """The bucket or the object does not exist."""


class AlreadyExists(Refusal):
    """The bucket already has an object with this name."""


def upload(file: Path, address: str, attempts: int = ATTEMPTS) -> None:
    """
    Creates the object, and never overwrites one. The MD5 is sent with the data, so that Cloud Storage rejects a damaged
    upload instead of keeping it under a good name and a retention policy. The JSON API takes it in the metadata part of a
    multipart upload.
    """
    bucket, name = parts_of(address)
    path = f"/upload/storage/v1/b/{bucket}/o?uploadType=multipart&ifGenerationMatch=0&name={name}"
    boundary = uuid.uuid4().hex
    head = (
        f"--{boundary}\r\nContent-Type: application/json; charset=UTF-8\r\n\r\n{json.dumps({'md5Hash': md5_of(file)})}\r\n"
        f"--{boundary}\r\nContent-Type: application/octet-stream\r\n\r\n"
    ).encode()
    tail = f"\r\n--{boundary}--\r\n".encode()
    headers = {
        "Content-Type": f"multipart/related; boundary={boundary}",
        "Content-Length": str(len(head) + file.stat().st_size + len(tail)),
    }

    def send(attempt: int) -> None:
        try:
            with request("POST", path, address, headers, chain([head], blocks_of(file), [tail])):
                pass
        except AlreadyExists:
            # An earlier attempt arrived and only its response was lost: the name has this host and this second in it.
            if attempt == 1:
                raise

    try:
        with_retries(send, attempts)
    except NotFound as error:
        raise Refusal(error.code, f"{error.what} (correct backupBucket, or create the bucket)") from error


def download(address: str, file: Path, if_missing: str) -> None:
    """`if_missing` tells the operator what to do if there is no such object."""
    bucket, name = parts_of(address)

    def fetch(_attempt: int) -> None:
        received = hashlib.md5(usedforsecurity=False)
        with request("GET", f"/storage/v1/b/{bucket}/o/{name}?alt=media", address, {}) as response:
            with file.open("wb") as target:
                while block := read_block(response, address):
                    received.update(block)
                    target.write(block)
            if response.length:
                raise TransientError(
                    "STORAGE_UNREACHABLE", f"the download of {address} was cut short", "run the command again"
                )
            # An object that gcloud uploaded in parallel parts has no MD5.
            stored = re.search(r"md5=([^,\s]+)", response.getheader("X-Goog-Hash", ""))
        if stored and stored[1] != base64.b64encode(received.digest()).decode():
            raise TransientError("STORAGE_UNREACHABLE", f"{address} was damaged in transit", "run the command again")

    try:
        with_retries(fetch, ATTEMPTS)
    except NotFound as error:
        raise Refusal(error.code, f"{error.what} ({if_missing})") from error


def with_retries(transfer: Callable[[int], None], attempts: int) -> None:
    """The random part of each pause keeps the members of a restore from retrying at the same moment."""
    for attempt in range(1, attempts):
        try:
            return transfer(attempt)
        except TransientError as error:
            pause_s = 2 ** (attempt - 1) + random.random()
            log(f"attempt {attempt} of {attempts} failed, retrying in {pause_s:.0f} s: {error}")
            clock.sleep(pause_s)
    transfer(attempts)


def blocks_of(file: Path) -> Iterator[bytes]:
    with file.open("rb") as data:
        while block := data.read(BLOCK):
            yield block


def md5_of(file: Path) -> str:
    digest = hashlib.md5(usedforsecurity=False)
    for block in blocks_of(file):
        digest.update(block)
    return base64.b64encode(digest.digest()).decode()


def parts_of(address: str) -> tuple[str, str]:
    """Returns the bucket of a gs:// address and its URL-encoded object name."""
    _, _, bucket, name = address.split("/", 3)
    return bucket, quote(name, safe="")


@contextmanager
def request(
    method: str, path: str, address: str, headers: Mapping[str, str], body: Optional[Iterable[bytes]] = None
) -> Iterator[HTTPResponse]:
    """Yields a successful response, and raises a Refusal for any other."""
    headers = {**headers, "Authorization": f"Bearer {token()}"}
    with closing(HTTPSConnection(HOST, timeout=60)) as connection:
        try:
            connection.connect()
            # A server that rejects a request may close before the body is sent. Its response says why.
            with suppress(ConnectionError, SSLError):
                connection.request(method, path, body, headers)
            response = connection.getresponse()
            if response.status != 200:
                raise refusal_for(response, address, "objectViewer" if method == "GET" else "objectCreator")
        except (OSError, HTTPException) as error:
            raise unreachable(address, error) from error
        yield response


def read_block(response: HTTPResponse, address: str) -> bytes:
    """Only the read is guarded, so that a full disk is not reported as a network error."""
    try:
        return response.read(BLOCK)
    except (OSError, HTTPException) as error:
        raise unreachable(address, error) from error


def unreachable(address: str, error: Exception) -> TransientError:
    fix = "check the VM's firewall rules, and that its subnet has Private Google Access or Cloud NAT"
    return TransientError("STORAGE_UNREACHABLE", f"{HOST} did not answer the request for {address}: {error!r}", fix)


def refusal_for(response: HTTPResponse, address: str, role: str) -> Refusal:
    """`role` is the role under roles/storage that the request needs."""
    status, message = response.status, error_message(response)
    if status == 400 and "MD5" in message:
        return TransientError("BACKUP_DAMAGED", f"{address} was damaged in transit and was not stored: {message}")
    # If the bucket is missing or denies an upload, the name of the new object would only distract.
    bucket = parts_of(address)[0]
    subject = f"gs://{bucket}" if role == "objectCreator" and status in (403, 404) else address
    what, fix = f"Cloud Storage rejected the request for {subject}: {status} {message}", ""
    if status in (408, 429) or status >= 500:
        return TransientError("STORAGE_REFUSED", what)
    if status == 412:
        return AlreadyExists("STORAGE_REFUSED", what)
    if status == 403:
        member = f"serviceAccount:{service_account()}"
        fix = f"To grant access: gcloud storage buckets add-iam-policy-binding gs://{bucket} --role=roles/storage.{role} --member={member}"
    if status == 403 and role == "objectViewer":
        what = f"{DENIED_FIELD.format(bucket)} {what}"
    if status == 404:
        return NotFound("STORAGE_REFUSED", what)
    return Refusal("STORAGE_REFUSED", what, fix)


def service_account() -> str:
    """Returns the email address of the account that the VM runs as."""
    return required_metadata(f"{ACCOUNT}/email", "service account")[:200]


def has_storage_scope() -> bool:
    """Without a scope, Cloud Storage answers 403 whatever the bucket's policy says."""
    account = required_metadata(f"{ACCOUNT}/?recursive=true", "access scopes")
    return re.search(r"/auth/(devstorage\.|cloud-platform)", account) is not None


def token() -> str:
    try:
        return str(json.loads(metadata(f"{ACCOUNT}/token"))["access_token"])
    except Unanswered as error:
        # If the metadata server cannot be reached at all, asking it for the account fails with that reason.
        what = f"the metadata server did not return a token for the VM's service account {service_account()}"
        fix = (
            "Has that account been deleted or disabled? See docs/operate/troubleshooting.md#the-vms-account-was-deleted"
        )
        raise Refusal("NO_METADATA", what, fix) from error


def error_message(response: HTTPResponse) -> str:
    text = response.read(4096).decode("utf-8", "replace")
    try:
        return str(json.loads(text)["error"]["message"])
    except (ValueError, LookupError, TypeError):
        return text
