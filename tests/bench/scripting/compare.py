#!/usr/bin/env python3
"""compare.py OPSHOST [NAME...]: the CPU time of everyday scripts, beside the same scripts in this Python.
NAME.lua and NAME.py get the same input file, and must write the same bytes to a file. Each time includes the start of
the process, and is the least of ROUNDS runs. Exits 1 if opshost needs more than 1.3 times the time of Python."""
import json
import os
import random
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
SIZES = (100, int(os.environ.get("RECORDS", 200_000)))
ROUNDS = int(os.environ.get("ROUNDS", 5))
TOLERANCE = 1.3


def address(rng: random.Random) -> str:
    return f"10.{rng.randrange(4)}.{rng.randrange(16)}.{rng.randrange(1, 250)}"


def processes(rng: random.Random, count: int) -> str:
    return "".join(f"  app{rng.randrange(50):<5} {pid:>7} {rng.random() * 9:4.1f} {rng.randrange(10**6):>8} "
                   f"pts/{pid % 9}  S  0:{pid % 60:02} /usr/bin/worker\n" for pid in range(count))


def access_log(rng: random.Random, count: int) -> str:
    return "".join(f'{address(rng)} - - [05/Mar/2026:10:{i // 60 % 60:02}:{i % 60:02} +0000] "GET /shop/item/'
                   f'{rng.randrange(5000)}?page={i % 7} HTTP/1.1" {rng.choice((200, 200, 200, 301, 404, 500))} '
                   f'{rng.randrange(10**5)} "-" "Mozilla/5.0 (X11; Linux x86_64)"\n' for i in range(count))


def hosts_as_csv(rng: random.Random, count: int) -> str:
    notes = ("ok", "new", '"old, slow"', '"5"" disk"')
    return "host,address,state,free,note\n" + "".join(
        f"node{i},{address(rng)},{rng.choice(('up', 'up', 'up', 'down'))},{rng.randrange(10**6)},{rng.choice(notes)}\n"
        for i in range(count))


def hosts_as_json(rng: random.Random, count: int) -> str:
    return json.dumps([{"name": f"node{i}", "address": address(rng), "ready": rng.random() < 0.8,
                        "ports": [22, 80 + i % 9], "labels": {"zone": f"z{i % 3}", "role": "web"}}
                       for i in range(count)])


def count_only(_: random.Random, count: int) -> str:
    return str(count)


INPUTS = {"printing": count_only, "fields": processes, "log_lines": access_log, "csv_rows": hosts_as_csv,
          "sorting": count_only, "json_items": hosts_as_json}


def cpu_seconds(argv: list[str], output: Path, environment: dict[str, str]) -> float:
    with output.open("wb") as file:
        child = subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=file, env=environment)
        _, status, usage = os.wait4(child.pid, 0)
    if status != 0:
        print(f"{' '.join(argv)} failed", file=sys.stderr)
        sys.exit(2)
    return usage.ru_utime + usage.ru_stime


def compare(opshost: str, name: str, size: int, work: Path) -> float:
    # Without the variables that change Python's buffering.
    environment = {"PATH": os.environ["PATH"], "HOME": str(work), "LANG": "C.UTF-8"}
    source = work / "input"
    source.write_text(INPUTS[name](random.Random(1), size))
    ours, theirs = [], []
    for _ in range(ROUNDS):
        ours.append(cpu_seconds([opshost, "run", f"{HERE}/{name}.lua", str(source)], work / "ours", environment))
        theirs.append(cpu_seconds([sys.executable, f"{HERE}/{name}.py", str(source)], work / "theirs", environment))
    if (work / "ours").read_bytes() != (work / "theirs").read_bytes() or (work / "ours").stat().st_size == 0:
        print(f"{name}: the results for {size} records differ, or are empty", file=sys.stderr)
        sys.exit(2)
    ratio = min(ours) / min(theirs)
    print(f"{name:<12}{size:>9}{min(ours) * 1000:>9.0f} ms{min(theirs) * 1000:>9.0f} ms{ratio:>7.2f} x", flush=True)
    return ratio


def main() -> int:
    print(f"{'script':<12}{'records':>9}{'opshost':>12}{'Python':>12}   target 1 x")
    with tempfile.TemporaryDirectory() as work:
        ratios = [compare(sys.argv[1], name, size, Path(work)) for name in sys.argv[2:] or INPUTS for size in SIZES]
    return int(max(ratios) > TOLERANCE)


if __name__ == "__main__":
    sys.exit(main())
