"""edit_journal.py FILE CODE: runs the Python CODE on the list `records` of a journal, and writes valid lines again."""
import json
import pathlib
import sys


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    return crc ^ 0xFFFFFFFF


path = pathlib.Path(sys.argv[1])
records = [json.loads(line) for line in path.read_text().splitlines()]
exec(sys.argv[2], {"records": records, "start": records[0],
                   "add": lambda kind, **fields: records.append({"n": 0, "t": records[0]["t"], "k": kind, **fields})})
with path.open("wb") as file:
    for number, record in enumerate(records, 1):
        record.pop("crc", None)
        line = json.dumps({**record, "n": number}, separators=(",", ":")).encode()[:-1]
        file.write(line + b',"crc":"%08x"}\n' % crc32c(line))
