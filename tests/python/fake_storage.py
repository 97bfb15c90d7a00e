"""A Cloud Storage bucket in memory. Requests and responses still go through Python's HTTP client, byte for byte."""

import base64
import hashlib
import io
import json
from http.client import HTTPConnection, parse_headers
from urllib.parse import parse_qs, unquote, urlsplit

TOKEN = "ya29.secret-token"


def md5_of(content):
    return base64.b64encode(hashlib.md5(content).digest()).decode()


def response(status, body, *headers):
    return "\r\n".join([f"HTTP/1.1 {status} -", f"Content-Length: {len(body)}", *headers, "", ""]).encode() + body


def error(status, message):
    return response(status, json.dumps({"error": {"message": message}}).encode())


class FakeStorage:
    def __init__(self):
        self.objects, self.requests = {}, []
        self.fail(None, times=0)

    def fail(self, fault, times=1000):
        """
        The fault is a status code, "cut" (the connection ends in the middle of the data), "damaged" (the data changes in
        transit) or "unanswered" (an upload is stored, but its response is lost).
        """
        self.fault, self.faults_left = fault, times

    def connection(self, host, timeout):
        connection = HTTPConnection(host)
        connection.connect = lambda: setattr(connection, "sock", Socket(self))
        return connection

    def answer(self, request):
        method, target, _ = request.readline().decode().split()
        headers = parse_headers(request)
        self.requests.append(f"{method} {target}")
        fault, self.faults_left = self.fault if self.faults_left > 0 else None, self.faults_left - 1
        if headers["Authorization"] != f"Bearer {TOKEN}":
            return error(401, "Invalid Credentials")
        if isinstance(fault, int):
            return error(fault, "Google's reason")
        url = urlsplit(target)
        if method == "GET":
            return self.download(unquote(url.path.rpartition("/")[2]), fault)
        return self.upload(parse_qs(url.query), headers.get_boundary(), request.read(), fault)

    def download(self, name, fault):
        if name not in self.objects:
            return error(404, "No such object")
        content = self.objects[name]
        sent = content[::-1] if fault == "damaged" else content
        whole = response(200, sent, f"X-Goog-Hash: crc32c=AAAAAA==, md5={md5_of(content)}")
        return whole[: -len(content) // 2] if fault == "cut" else whole

    def upload(self, query, boundary, body, fault):
        [name] = query["name"]
        if fault == "cut":
            return b""
        parts = (b"\r\n" + body).split(f"\r\n--{boundary}".encode())[1:-1]
        metadata, content = (part.partition(b"\r\n\r\n")[2] for part in parts)
        content += b"?" if fault == "damaged" else b""
        if name in self.objects and query.get("ifGenerationMatch") == ["0"]:
            return error(412, "At least one of the pre-conditions you specified did not hold.")
        if json.loads(metadata).get("md5Hash", md5_of(content)) != md5_of(content):
            return error(400, "Provided MD5 hash doesn't match calculated MD5 hash.")
        self.objects[name] = content
        return b"" if fault == "unanswered" else response(200, b"{}")


class Socket:
    def __init__(self, storage):
        self.storage, self.sent = storage, b""

    def sendall(self, data):
        self.sent += data

    def makefile(self, _mode):
        return io.BytesIO(self.storage.answer(io.BytesIO(self.sent)))

    def close(self):
        pass
