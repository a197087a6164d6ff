"""runbook_order.py RUNBOOK.json RECORDING [COMMAND...]: prints the first step of a real run that the runbook lacks at
its place. COMMAND prints the runbook of a procedure that this one only names."""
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
    called = json.loads(subprocess.check_output(sys.argv[3:] + [step["name"]]))["steps"]
    return [{**inner, "within": step["within"] + [{**one, "id": (step["name"], one["id"])} for one in inner["within"]]}
            for inner in called]


steps = [inner for step in json.load(open(sys.argv[1]))["steps"] for inner in expanded(step)]


def has_name(step, path):
    patterns = step["keys"] or [re.sub("<.*?>", "*", step["name"])]
    return any(re.search("(^|/|clean-up: )" + re.escape(one).replace(r"\*", ".*") + "$", path) for one in patterns)


def loops(index):
    return {heading["id"] for heading in steps[index]["within"] if heading.get("is_loop")}


# A run goes back in the runbook only inside a loop.
places = [-1]
for path in paths:
    places = [index for index, step in enumerate(steps) if has_name(step, path)
              and any(index > last or loops(index) & loops(last) for last in places)]
    if not places:
        sys.exit(f"not in the runbook, or not in this order: {path}")
if not paths:
    sys.exit("the recording has no steps")
print(len(paths), "steps")
