"""Collects what a controller posts to Cloud Monitoring. The lab checks the reports' format."""

import json
from email.utils import formatdate
from http.client import parse_headers

from fake_storage import TOKEN, FakeStorage, response


class FakeMonitoring(FakeStorage):
    """Its fault is a status code, or "cut" for a connection that ends without an answer."""

    def __init__(self, clock):
        super().__init__()
        # How far the controller's clock is ahead of Google's.
        self.clock, self.clock_ahead_s = clock, 0

    def answer(self, request):
        request.readline()
        if parse_headers(request)["Authorization"] != f"Bearer {TOKEN}":
            return self.error(401, "Invalid Credentials")
        self.requests.append(json.loads(request.read())["timeSeries"])
        if self.fault:
            return b"" if self.fault == "cut" else self.error(self.fault, "Google's reason")
        if self.clock_ahead_s > 300:
            return self.error(400, "Data points cannot be written more than 5m in the future.")
        return self.dated(200, {})

    def error(self, status, message):
        return self.dated(status, {"error": {"message": message}})

    def dated(self, status, body):
        date = formatdate(self.clock.time() - self.clock_ahead_s, usegmt=True)
        return response(status, json.dumps(body).encode(), f"Date: {date}")
