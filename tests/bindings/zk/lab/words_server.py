"""Servers that only answer administration words: words_server.py PORT_FILE FOLDER...

One server a folder, which answers a word with the file of that name; without one it closes the connection. Writes their
ports to PORT_FILE. A file "sessions" has the port of a real server, to which the sessions of clients are passed on.
"""

import os
import select
import socket
import socketserver
import sys
import threading


class Answer(socketserver.BaseRequestHandler):
    def handle(self):
        word = self.request.recv(4)
        # A session begins with the length of its first packet.
        is_session = word.startswith(b"\0")
        path = os.path.join(self.server.folder, "sessions" if is_session else word.decode())
        if not os.path.exists(path):
            return
        with open(path, "rb") as file:
            content = file.read()
        if is_session:
            self.pass_on(word, int(content))
        else:
            self.request.sendall(content)

    def pass_on(self, beginning, port):
        with socket.create_connection(("127.0.0.1", port)) as server:
            server.sendall(beginning)
            other = {self.request: server, server: self.request}
            while True:
                ready = select.select(list(other), [], [])[0][0]
                data = ready.recv(65536)
                if not data:
                    return
                other[ready].sendall(data)


port_file, folders = sys.argv[1], sys.argv[2:]
ports = []
for folder in folders:
    server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Answer)
    server.folder = folder
    ports.append(str(server.server_address[1]))
    threading.Thread(target=server.serve_forever).start()
with open(port_file + ".new", "w") as file:
    file.write(" ".join(ports))
os.rename(port_file + ".new", port_file)
