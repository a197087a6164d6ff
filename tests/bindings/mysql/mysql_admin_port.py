"""An admin port of a proxy for the tests of `mysql`: MySQL's protocol, few statements, error 1003 for all others.

mysql_admin_port.py PORT_FILE HEARD_FILE [plugins]: writes its port to the first file and a line for everything that
clients say to the second. It greets as a MySQL 5.1, without authentication plugins, unless told otherwise. The user is
"admin" with the password "admin-password".

Statements: show @@version; show @@name (with NULL); reload @@config; show @@silence (no answer); show @@end (closes); shutdown.
"""
import hashlib
import os
import socket
import struct
import sys
import threading

port_file, heard_file = sys.argv[1:3]
has_plugins = "plugins" in sys.argv[3:]
NONCE = b"abcdefghijklmnopqrst"
PLUGIN_AUTH = 0x80000
# Long flags, database, protocol 4.1, transactions, 20 bytes of nonce; no TLS.
CAPABILITIES = 0x1 | 0x2 | 0x4 | 0x8 | 0x200 | 0x2000 | 0x8000 | (PLUGIN_AUTH if has_plugins else 0)


def hear(words):
    with open(heard_file, "a", encoding="utf-8") as file:
        file.write(words + "\n")


def counted(text):
    return bytes([len(text)]) + text


def answer_to_nonce(password):
    once = hashlib.sha1(password).digest()
    mixed = hashlib.sha1(NONCE + hashlib.sha1(once).digest()).digest()
    return bytes(a ^ b for a, b in zip(once, mixed))


class Client:
    def __init__(self, connection):
        self.connection = connection
        self.number = 0

    def read(self):
        head = self.exactly(4)
        self.number = head[3]
        return self.exactly(head[0] | head[1] << 8 | head[2] << 16)

    def exactly(self, size):
        data = b""
        while len(data) < size:
            part = self.connection.recv(size - len(data))
            if not part:
                raise ConnectionError
            data += part
        return data

    def send(self, *packets):
        data = b""
        for packet in packets:
            self.number = (self.number + 1) % 256
            data += struct.pack("<I", len(packet))[:3] + bytes([self.number]) + packet
        self.connection.sendall(data)

    def ok(self):
        self.send(b"\0\1\0\2\0\0\0")

    def error(self, number, state, words):
        self.send(b"\xff" + struct.pack("<H", number) + b"#" + state + words)

    def rows(self, names, rows):
        columns = [counted(b"def") + b"\0\0\0" + counted(name) + b"\0\x0c\x21\0" + struct.pack("<I", 255)
                   + b"\xfd\0\0\0\0\0" for name in names]
        end = b"\xfe\0\0\2\0"
        values = [b"".join(b"\xfb" if value is None else counted(value) for value in row) for row in rows]
        self.send(bytes([len(names)]), *columns, end, *values, end)

    def log_in(self):
        self.number = 255
        greeting = b"\x0a5.1.27-Proxy-2.5.0\0" + struct.pack("<I", 7) + NONCE[:8] + b"\0"
        greeting += struct.pack("<HBHHB", CAPABILITIES & 0xFFFF, 33, 2, CAPABILITIES >> 16, 21 if has_plugins else 0)
        greeting += b"\0" * 10 + NONCE[8:] + b"\0" + (b"mysql_native_password\0" if has_plugins else b"")
        self.send(greeting)
        login = self.read()
        user, _, rest = login[32:].partition(b"\0")
        answer = rest[1:1 + rest[0]]
        if has_plugins and b"mysql_native_password" not in rest:
            self.send(b"\xfemysql_native_password\0" + NONCE + b"\0")
            answer = self.read()
        hear(f"login {user.decode()} {'with' if answer else 'without'} password")
        if user == b"admin" and answer == answer_to_nonce(b"admin-password"):
            self.ok()
            return True
        self.error(1045, b"28000", b"Access denied for user '" + user + b"'")
        return False

    def serve(self):
        while True:
            said = self.read()
            if said[0] == 1:
                return hear("quit")
            if said[0] != 3:
                hear(f"command {said[0]}")
                self.error(1003, b"HY000", b"Unsupported command")
                continue
            statement = said[1:].decode()
            hear("query " + statement)
            if statement == "show @@version":
                self.rows([b"VERSION"], [[b"5.1.27-Proxy-2.5.0"]])
            elif statement == "show @@name":
                self.rows([b"name", b"alias"], [[b"one", None], [b"two", b"2"]])
            elif statement == "reload @@config":
                self.ok()
            elif statement == "shutdown":
                self.ok()
                os._exit(0)
            elif statement == "show @@end":
                return None
            elif statement != "show @@silence":
                self.error(1003, b"HY000", b"Unsupported statement")


def attend(connection):
    with connection:
        client = Client(connection)
        try:
            if client.log_in():
                client.serve()
        except ConnectionError:
            hear("gone")


listener = socket.create_server(("127.0.0.1", 0))
open(heard_file, "w", encoding="utf-8").close()
with open(port_file + ".part", "w", encoding="utf-8") as file:
    file.write(str(listener.getsockname()[1]))
os.rename(port_file + ".part", port_file)
while True:
    threading.Thread(target=attend, args=(listener.accept()[0],), daemon=True).start()
