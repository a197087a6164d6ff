"""A mail server for tests: smtp_server.py ADDRESS. It greets, and takes EHLO."""
import socketserver
import sys


class Session(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220-mail.test\r\n220 ready\r\n")
        # A client may leave without reading the last answer.
        line = self.rfile.readline()
        self.wfile.write(b"250-mail.test\r\n250 HELP\r\n" if line.startswith(b"EHLO ") else b"500 what?\r\n")


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True


with Server((sys.argv[1], 25), Session) as server:
    print("ready", flush=True)
    server.serve_forever()
