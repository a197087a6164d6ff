"""Gives a real engine the answers of Docker 1.11: front_1_11.py ENGINE_SOCKET PORT_FILE

The differences are those of moby v1.11.2 (api/docs/v1.23.md, daemon/inspect_unix.go, daemon/kill.go): fields that came
later are missing, errors are plain text, and a paused container cannot be stopped. It passes no streams.
"""
import http.client
import http.server
import json
import os
import re
import socket
import sys


def engine(method, path, body=None):
    connection = http.client.HTTPConnection("docker")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(sys.argv[1])
    # Docker 28 refuses 1.23.
    connection.request(method, re.sub(r"^/v1\.23/", "/v1.24/", path), body, {"Content-Type": "application/json"})
    answer = connection.getresponse()
    content = answer.read()
    connection.close()
    return answer.status, content


def as_in_1_11(container):
    for mount in container["Mounts"]:
        del mount["Type"]
    later = {"HostConfig": "Mounts AutoRemove Init NanoCpus Runtime Sysctls", "Config": "Healthcheck StopTimeout",
             "State": "Health"}
    for part, names in later.items():
        for name in names.split():
            container[part].pop(name, None)
    return container


def answer_to(method, path, body):
    if path == "/version":
        return 200, b'{"Version": "1.11.2", "ApiVersion": "1.23"}'
    stopped = re.match(r"(.*/containers/(\w+))/stop", path)
    if stopped and json.loads(engine("GET", stopped[1] + "/json")[1])["State"]["Paused"]:
        return 500, f"Cannot stop container {stopped[2]}: Container {stopped[2]} is paused".encode()
    status, content = engine(method, path, body)
    if status >= 400:
        return status, json.loads(content)["message"].encode() + b"\n"
    if re.search(r"/containers/[^/]+/json", path):
        return status, json.dumps(as_in_1_11(json.loads(content))).encode()
    return status, content


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def handle_any(self):
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        status, content = answer_to(self.command, self.path, body)
        self.send_response(status)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_POST = do_DELETE = handle_any


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
with open(sys.argv[2] + ".new", "w", encoding="utf-8") as out:
    out.write(str(server.server_address[1]))
os.rename(sys.argv[2] + ".new", sys.argv[2])
server.serve_forever()
