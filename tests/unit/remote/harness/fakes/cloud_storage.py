"""
Runs the given command with a fake Cloud Storage on the loopback address. Objects are files in /fake/bucket, and requests are
logged to /fake/requests. These files in /fake/storage inject faults:

    answer      a status and a message to reply with
    cuts        the connection ends in the middle of the data
    damages     the data changes in transit
    goes-quiet  an upload is stored, but its response is lost
    times       how many requests the faults last for; all of them without this file
"""

from __future__ import annotations

import base64
import hashlib
import json
import os
import ssl
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from urllib.parse import parse_qs, unquote, urlsplit

BUCKET = Path("/fake/bucket")
SWITCHES = Path("/fake/storage")


def md5_of(content: bytes) -> str:
    return base64.b64encode(hashlib.md5(content).digest()).decode()


class Storage(BaseHTTPRequestHandler):
    # Closing with a request unread drops what is not sent yet.
    disable_nagle_algorithm = True
    faults: list[str] = []

    def do_POST(self) -> None:
        if self.refuses() or "cuts" in self.faults:
            return
        query = parse_qs(urlsplit(self.path).query)
        content, metadata = self.rfile.read(int(self.headers["Content-Length"])), {}
        if query["uploadType"] == ["multipart"]:
            parts = (b"\r\n" + content).split(f"\r\n--{self.headers.get_boundary()}".encode())[1:-1]
            described, content = (part.partition(b"\r\n\r\n")[2] for part in parts)
            metadata = json.loads(described)
        if "damages" in self.faults:
            content = content[::-1] + b"?"
        file, md5 = BUCKET / query["name"][0], md5_of(content)
        if file.exists():
            return self.refuse(412, "At least one of the pre-conditions you specified did not hold.")
        if metadata.get("md5Hash", md5) != md5:
            provided = metadata["md5Hash"]
            return self.refuse(400, f'Provided MD5 hash "{provided}" doesn\'t match calculated MD5 hash "{md5}".')
        file.parent.mkdir(exist_ok=True)
        file.write_bytes(content)
        if "goes-quiet" not in self.faults:
            self.answer(200, json.dumps({"name": file.name, "md5Hash": md5}).encode())

    def do_GET(self) -> None:
        if self.refuses():
            return
        content = (BUCKET / unquote(urlsplit(self.path).path.rpartition("/")[2])).read_bytes()
        self.send_response(200)
        self.send_header("Content-Length", str(len(content)))
        self.send_header("X-Goog-Hash", f"crc32c=AAAAAA==, md5={md5_of(content)}")
        self.end_headers()
        if "damages" in self.faults:
            content = content[::-1]
        self.wfile.write(content[: len(content) // 2] if "cuts" in self.faults else content)

    def refuses(self) -> bool:
        requests, times = Path("/fake/requests"), SWITCHES / "times"
        with requests.open("a") as file:
            print(self.command, self.path, self.headers["Authorization"], file=file)
        is_over = times.exists() and len(requests.read_text().splitlines()) > int(times.read_text())
        self.faults = [] if is_over else os.listdir(SWITCHES)
        if "answer" in self.faults:
            status, _, message = (SWITCHES / "answer").read_text().partition(" ")
            self.refuse(int(status), message)
        return "answer" in self.faults

    def refuse(self, status: int, message: str) -> None:
        self.answer(status, json.dumps({"error": {"message": message}}).encode())

    def answer(self, status: int, content: bytes) -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    def log_message(self, format: str, *args: object) -> None:
        pass


BUCKET.mkdir(exist_ok=True)
server = HTTPServer(("127.0.0.1", 443), Storage)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain("/fake/storage/server.pem", "/fake/storage/server.key")
server.socket = context.wrap_socket(server.socket, server_side=True)
# The child ends with the command's namespace.
if os.fork() == 0:
    server.serve_forever()
os.execvp(sys.argv[1], sys.argv[1:])
