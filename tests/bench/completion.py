"""completion.py OPSHOST, in the lab's group mysql: how long Tab blocks typing, at a pseudo-terminal.

The time runs from Tab to the echo of the next key. Each row has the slowest Tab of five new prompts, so it includes
loading the modules and logging in.
"""
import os
import socket
import statistics
import subprocess
import sys
import tempfile

from typed_prompt import Prompt

TARGET, TABLES, PROMPTS = 0.2, 10000, 5
ENV = os.environ
# Title, the lines before, the typed text, and what Tab has to show; None: the server never answers.
ROWS = [
    ("one of 10,000 tables", [], ":sql db SELECT * FROM many.t09999_", "rows"),
    ("all 10,000 tables, in the SQL mode", [":sql db", "USE many;"], "SELECT * FROM t0", " more"),
    ("a column, in Lua", [], 'db.mysql:query("SELECT * FROM many.t00007_rows WHERE am', "ount"),
    ("tables of a dead server", [], ":sql dead SELECT * FROM t", None),
    ("units of a dead host", [], ":logs dead ngi", None),
    ("containers of a dead host, in Lua", [], 'dead.docker:container("', None),
]


def sql(script):
    subprocess.run(["mariadb", "-u", "root", "-S", ENV["LAB_MYSQL_PRIMARY_SOCKET"]], check=True, text=True,
                   input="SET sql_log_bin = 0;" + script)


def measure(lines, typed, expected):
    prompt = Prompt([sys.argv[1], "repl"])
    for line in lines:
        prompt.enter(line)
    text, times = prompt.complete(typed, expected or "\0", 100 if expected else 3)
    prompt.close()
    if expected and expected not in text:
        print(f"Tab after {typed} shows {text!r}", file=sys.stderr)
        sys.exit(2)
    return times


def report():
    print(f"\n{'completion: the slowest Tab':52} {'measured':>12} {'target':>12} {'of target':>10}   beside")
    has_missed = False
    for title, lines, typed, expected in ROWS:
        runs = [measure(lines, typed, expected) for _ in range(PROMPTS)]
        times = sum(runs, [])
        tabs = f"; names by Tab {max(map(len, runs))}" if expected else ""
        is_slow = max(times) > TARGET
        print(f"{title:52} {max(times) * 1000:9.0f} ms {TARGET * 1000:9.0f} ms {max(times) / TARGET:8.2f} x   "
              f"median {statistics.median(times) * 1000:.0f} ms{tabs}; load {os.getloadavg()[0]:.1f}"
              + ("  MISSED" if is_slow else ""))
        has_missed = has_missed or is_slow
    return has_missed


# The kernel accepts connections to `silent`, and nothing answers, as on a frozen host.
with tempfile.TemporaryDirectory() as work, socket.create_server(("127.0.0.1", 0)) as silent:
    port = silent.getsockname()[1]
    ENV.update(HOME=work, OPSHOST_STATE=work + "/state", OPSHOST_INVENTORY=work + "/bench.ini")
    with open(ENV["OPSHOST_INVENTORY"], "w") as file:
        file.write(os.path.expandvars(
            "db address=$LAB_MYSQL_HOST mysql_port=$LAB_MYSQL_PRIMARY_PORT mysql_user=$LAB_MYSQL_USER "
            f"mysql_password=env:LAB_MYSQL_PASSWORD\ndead address=127.0.0.1 port={port} mysql_port={port}\n"))
    # InnoDB's files would not fit on the lab's disk.
    sql(f"CREATE DATABASE many; GRANT SELECT ON many.* TO {ENV['LAB_MYSQL_USER']};"
        + "".join(f"CREATE TABLE many.t{n:05}_rows (amount INT) ENGINE = MEMORY;\n" for n in range(TABLES)))
    try:
        sys.exit(int(report()))
    finally:
        sql("DROP DATABASE many")
