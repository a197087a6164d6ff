"""An API server that answers what a file tells it to: k8s_server.py PORT_FILE ANSWERS ASKED [CERTIFICATE AUTHORITY]

With a certificate (and its key in the same PEM file) it speaks TLS and takes client certificates of the authority.

ANSWERS is JSON: for "METHOD /path?query", or "METHOD /path" for every query, an object with
    json     the body as data, or
    text     as it is, or
    lines    a watch: a list of events, one a line; the connection then stays open for `hold` seconds, and ends in order,
             or with `breaks` in the middle
    socket   a WebSocket: a list of messages to send, each with its channel as the first character; a number waits until
             the client has sent that many. It ends in order, or with `breaks` without a word
    status   200 unless given
    headers  further ones
    wait     how many seconds pass before the answer
    drop     true: the connection is closed without an answer
    token    only with this Bearer token; else 401
A list of such objects is used up one a request, the last one stays. In `json`, a document with `items` gets the kind
List. Every namespace exists, and nothing else. What was asked is written to ASKED, a line of JSON each.
"""
import base64
import hashlib
import http.server
import json
import os
import ssl
import sys
import threading
import time
from urllib.parse import unquote, urlparse

with open(sys.argv[2], encoding="utf-8") as source:
    answers = json.load(source)
asked = open(sys.argv[3], "w", encoding="utf-8", buffering=1)
lock = threading.Lock()


def refusal(status, reason, message):
    said = {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure"}
    return {"status": status, "json": {**said, "reason": reason, "message": message, "code": status}}


def next_answer(method, path, query):
    with lock:
        for key in (f"{method} {path}?{query}", f"{method} {path}"):
            answer = answers.get(key)
            if isinstance(answer, list):
                return answer.pop(0) if len(answer) > 1 else answer[0]
            if answer is not None:
                return answer
    parent, _, name = path.rpartition("/")
    if method == "GET" and parent.endswith("/api/v1/namespaces"):
        return {"json": {"kind": "Namespace", "metadata": {"name": name, "uid": f"id-of-{name}"}}}
    return refusal(404, "NotFound", f"{path} not found")


class Socket:
    """The server's side of a WebSocket (RFC 6455)."""

    GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
    BINARY, CLOSE = 2, 8

    def __init__(self, handler):
        self.reader, self.writer = handler.rfile, handler.wfile
        key = handler.headers["Sec-WebSocket-Key"] + self.GUID
        handler.send_response(101)
        handler.send_header("Connection", "Upgrade")
        handler.send_header("Upgrade", "websocket")
        handler.send_header("Sec-WebSocket-Accept", base64.b64encode(hashlib.sha1(key.encode()).digest()).decode())
        handler.end_headers()

    def send(self, kind, payload):
        size = len(payload)
        length = bytes([size]) if size < 126 else bytes([126]) + size.to_bytes(2, "big")
        self.writer.write(bytes([0x80 | kind]) + length + payload)

    def receive(self):
        """The next message with more than a channel; None at the end."""
        while head := self.reader.read(2):
            size = head[1] & 127
            if size > 125:
                size = int.from_bytes(self.reader.read(2 if size == 126 else 8), "big")
            mask, masked = self.reader.read(4), self.reader.read(size)
            if head[0] & 15 == self.BINARY and size > 1:
                return bytes(byte ^ mask[i % 4] for i, byte in enumerate(masked))
        return None


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def handle_any(self):
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0)).decode()
        url = urlparse(self.path)
        query = unquote(url.query)
        certificate = self.connection.getpeercert() if hasattr(self.connection, "getpeercert") else None
        names = {key: value for part in (certificate or {}).get("subject", ()) for key, value in part}
        said = {"method": self.command, "path": url.path, "query": query, "body": body}
        said["headers"] = {name.lower(): self.headers.get_all(name) for name in self.headers}
        said["certificate"] = names.get("commonName")
        asked.write(json.dumps(said) + "\n")
        answer = next_answer(self.command, url.path, query)
        token = answer.get("token")
        if token and self.headers.get("Authorization") != f"Bearer {token}":
            answer = refusal(401, "Unauthorized", "Unauthorized")
        time.sleep(answer.get("wait", 0))
        if answer.get("drop"):
            self.close_connection = True
        elif "lines" in answer:
            self.send_lines(answer)
        elif "socket" in answer:
            self.talk(answer)
        else:
            self.answer(answer)

    def answer(self, answer):
        is_json = "json" in answer
        if is_json and "items" in answer["json"]:
            answer["json"].setdefault("kind", "List")
        body = (json.dumps(answer["json"]) if is_json else answer.get("text", "")).encode()
        self.send_response(answer.get("status", 200))
        headers = {"Content-Type": "application/json" if is_json else "text/plain", **answer.get("headers", {})}
        for name, value in headers.items():
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def send_lines(self, answer):
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        for event in answer["lines"]:
            line = json.dumps(event).encode() + b"\n"
            self.wfile.write(b"%x\r\n%s\r\n" % (len(line), line))
        time.sleep(answer.get("hold", 0))
        if not answer.get("breaks"):
            self.wfile.write(b"0\r\n\r\n")
        self.close_connection = True

    def talk(self, answer):
        socket, received = Socket(self), 0
        for step in answer["socket"]:
            while isinstance(step, int) and received < step and (message := socket.receive()):
                received += 1
                asked.write(json.dumps({"path": urlparse(self.path).path, "message": message.decode("latin-1")}) + "\n")
            if isinstance(step, str):
                socket.send(Socket.BINARY, step.encode("latin-1"))
        if not answer.get("breaks"):
            socket.send(Socket.CLOSE, b"\x03\xe8")
        self.close_connection = True

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = handle_any


class Server(http.server.ThreadingHTTPServer):
    daemon_threads = True

    # A client that goes is what some tests are about.
    def handle_error(self, *_):
        pass


server = Server(("127.0.0.1", 0), Handler)
if len(sys.argv) > 4:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(sys.argv[4])
    context.load_verify_locations(sys.argv[5])
    context.verify_mode = ssl.CERT_OPTIONAL
    server.socket = context.wrap_socket(server.socket, server_side=True)
with open(sys.argv[1] + ".new", "w", encoding="utf-8") as out:
    out.write(str(server.server_address[1]))
os.rename(sys.argv[1] + ".new", sys.argv[1])
server.serve_forever()
