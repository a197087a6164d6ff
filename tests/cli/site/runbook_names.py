"""runbook_names.py RUNBOOK.json RECORDING [COMMAND...]: prints the first step of a real run that the runbook lacks.
COMMAND prints the runbook of a procedure that this one only names."""
import json
import re
import subprocess
import sys

calls = [json.loads(line) for line in open(sys.argv[2])]
# Facts and checks have parts, too, so only those with changes are known to be steps.
CHANGE = re.compile("[:.](run|execute|start|stop|restart|update|put|write_file|mkdir|edit|delete|dump)$")
paths = list(dict.fromkeys(call["part"] for call in calls if call.get("part") and CHANGE.search(call["call"])))


def expanded(step):
    if step["kind"] != "procedure" or not any("/" + step["name"] + "/" in path for path in paths):
        return [step]
    return json.loads(subprocess.check_output(sys.argv[3:] + [step["name"]]))["steps"]


steps = [inner for step in json.load(open(sys.argv[1]))["steps"] for inner in expanded(step)]


def has_name(step, path):
    patterns = step["keys"] or [step["name"] + ("*" if step["kind"] == "state" else "")]
    return any(re.search("(^|/|clean-up: )" + re.escape(one).replace(r"\*", ".*") + "$", path) for one in patterns)


for path in paths:
    if "site: " not in path and not any(has_name(step, path) for step in steps):
        sys.exit(f"not in the runbook: {path}")
if not paths:
    sys.exit("the recording has no steps")
print(len(paths), "steps")
