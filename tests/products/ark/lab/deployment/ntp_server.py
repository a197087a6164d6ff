"""An NTP server for tests: ntp_server.py ADDRESS OFFSET. Its clock is OFFSET seconds ahead; "silent": it never answers."""
import socket
import struct
import sys
import time

EPOCH = 2208988800  # seconds from 1900 to 1970

server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind((sys.argv[1], 123))
print("ready", flush=True)
while True:
    request, client = server.recvfrom(1024)
    if sys.argv[2] == "silent" or len(request) != 48 or request[0] & 7 != 3:
        continue
    now = time.time() + float(sys.argv[2]) + EPOCH
    sent = struct.pack("!II", int(now), int(now % 1 * 2**32))
    server.sendto(b"\x1c\x02" + bytes(38) + sent, client)
