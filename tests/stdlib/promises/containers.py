"""A Docker engine with one name, "web", for neighbours.py. Each container of that name has its own id."""

import contextlib
import http.server
import json
import re
import socketserver
import threading


class Request(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status, document = self.server.answer(self.command, self.path)
        body = json.dumps(document).encode() if document else b""
        with contextlib.suppress(ConnectionError):  # The client may have been killed.
            self.send_response(status)
            self.send_header("Api-Version", "1.41")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    do_DELETE = do_GET

    def log_message(self, *_):
        pass


class Engine(socketserver.UnixStreamServer):
    def __init__(self, path):
        super().__init__(path, Request)
        self.deleted, self.web = [], None
        self.after_delete = lambda: None  # runs before the answer
        self.create()
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def create(self):
        self.web = self.web or f"{len(self.deleted) + 1:x}" * 64

    def answer(self, method, path):
        if path == "/_ping":
            return 200, None
        found = re.search(r"/containers/(\w+)", path)
        if not self.web or not found or found[1] not in ("web", self.web):
            return 404, {"message": "No such container"}
        if method == "GET":
            return 200, {"Id": self.web, "Name": "/web", "State": {"Running": False}}
        self.deleted.append(self.web)
        self.web = None
        self.after_delete()
        return 204, None
