"""OpenSSH's sftp-server behind a filter that never gives the same handle twice."""
import itertools
import subprocess
import sys

HANDLE, EXTENDED, WITH_HANDLE = 102, 200, (4, 5, 6, 8, 10, 12)
server = subprocess.Popen("/usr/lib/openssh/sftp-server", stdin=subprocess.PIPE, stdout=subprocess.PIPE)
handles, numbers = {}, itertools.count(1000)


def packet(stream):
    size = stream.read(4)
    return bytearray(size + stream.read(int.from_bytes(size, "big")))


while request := packet(sys.stdin.buffer):
    if request[4] in WITH_HANDLE or request[4] == EXTENDED and b"fsync@" in request:
        at = slice(-4, None) if request[4] == EXTENDED else slice(13, 17)
        find = handles.pop if request[4] == 4 else handles.get
        request[at] = find(bytes(request[at]), b"none")
    server.stdin.write(request)
    server.stdin.flush()
    answer = packet(server.stdout)
    if answer[4] == HANDLE:
        name = next(numbers).to_bytes(4, "big")
        handles[name], answer[13:17] = answer[13:17], name
    sys.stdout.buffer.write(answer)
    sys.stdout.flush()
