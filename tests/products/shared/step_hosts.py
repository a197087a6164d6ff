"""step_hosts.py LOG RECORDING: prints the steps whose logged host is not one to which they have sent a change."""
import json
import re
import sys

CHANGE = re.compile("^(Host|Container):(run|start|stop|restart|put|write_file|mkdir|edit|delete)$")
logged = {path: host for host, path in re.findall(r"HOST (\S+) OF (.*)", open(sys.argv[1]).read())}
recording = open(sys.argv[2]).read()
name_of = dict(re.findall(r'"on":"host ([\d.]+) \((\w+)\)', recording))

machines = {}
for call in map(json.loads, recording.splitlines()):
    address = re.match(r"host ([\d.]+)", str(call.get("on")))
    if address and CHANGE.match(call["call"]) and call.get("part") in logged:
        machines.setdefault(call["part"], set()).add(name_of[address[1]])

wrong = [f"{path}: {logged[path]}, not {names}" for path, names in machines.items() if logged[path] not in names]
if wrong or not machines:
    sys.exit("\n".join(wrong) or "no step has logged its host")
print(len(machines), "steps")
