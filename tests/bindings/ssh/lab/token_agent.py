"""An ssh-agent in front of another one, which has a FIDO key besides: token_agent.py SOCKET OTHER_SOCKET KEY.pub LOG

Prints its pid and goes on by itself. A line in LOG says that somebody would have had to touch the token."""
import base64
import os
import socket
import struct
import sys

IDENTITIES, IDENTITIES_ANSWER, SIGN, FAILURE = 11, 12, 13, 5


def text(data):
    return struct.pack(">I", len(data)) + data


def receive(connection):
    head = connection.recv(4, socket.MSG_WAITALL)
    return connection.recv(struct.unpack(">I", head)[0], socket.MSG_WAITALL) if len(head) == 4 else b""


def ask(path, request):
    with socket.socket(socket.AF_UNIX) as other:
        other.connect(path)
        other.sendall(text(request))
        return receive(other)


def answer(request, other, key, log):
    if request[0] == SIGN and request[5:].startswith(key):
        with open(log, "a", encoding="ascii") as file:
            file.write("touch it\n")
        return bytes([FAILURE])
    found = ask(other, request)
    if request[0] != IDENTITIES:
        return found
    count = struct.unpack(">I", found[1:5])[0]
    return bytes([IDENTITIES_ANSWER]) + struct.pack(">I", count + 1) + text(key) + text(b"token") + found[5:]


def main():
    path, other, public, log = sys.argv[1:]
    with open(public, encoding="ascii") as file:
        key = base64.b64decode(file.read().split()[1])
    with socket.socket(socket.AF_UNIX) as server:
        server.bind(path)
        server.listen()
        if pid := os.fork():
            print(pid)
            return
        for descriptor in range(3):
            os.dup2(os.open(os.devnull, os.O_RDWR), descriptor)
        while True:
            connection, _ = server.accept()
            with connection:
                while request := receive(connection):
                    connection.sendall(text(answer(request, other, key, log)))


main()
