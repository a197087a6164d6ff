"""The web server of random procedures: a path is a file of the folder it is started for.

web_server.py FOLDER PORT_FILE: GET reads, PUT replaces, POST appends; POST /quit ends it.
"""
import http.server
import os
import sys
import threading


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def answer(self, status, body=b""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def body(self):
        return self.rfile.read(int(self.headers.get("Content-Length") or 0))

    def do_GET(self):
        try:
            with open(sys.argv[1] + self.path, "rb") as file:
                self.answer(200, file.read())
        except FileNotFoundError:
            self.answer(404)

    def do_PUT(self):
        # Whole or not at all, as readers see it.
        new = "%s%s.%d" % (sys.argv[1], self.path, threading.get_ident())
        with open(new, "wb") as file:
            file.write(self.body())
        os.replace(new, sys.argv[1] + self.path)
        self.answer(204)

    def do_POST(self):
        body = self.body()
        if self.path != "/quit":
            with open(sys.argv[1] + self.path, "ab") as file:
                file.write(body)
        self.answer(204)
        if self.path == "/quit":
            threading.Thread(target=self.server.shutdown).start()


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
with open(sys.argv[2] + ".new", "w") as port_file:
    port_file.write(str(server.server_port))
os.rename(sys.argv[2] + ".new", sys.argv[2])
server.serve_forever()
