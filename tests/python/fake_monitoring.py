"""Collects what a controller posts to Cloud Monitoring. The lab checks the reports' format."""

import json
from http.client import parse_headers

from fake_storage import TOKEN, FakeStorage, error, response


class FakeMonitoring(FakeStorage):
    """Its fault is a status code, or "cut" for a connection that ends without an answer."""

    def answer(self, request):
        request.readline()
        if parse_headers(request)["Authorization"] != f"Bearer {TOKEN}":
            return error(401, "Invalid Credentials")
        self.requests.append(json.loads(request.read())["timeSeries"])
        if self.fault:
            return b"" if self.fault == "cut" else error(self.fault, "Google's reason")
        return response(200, b"{}")
