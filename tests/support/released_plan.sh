# shellcheck shell=bash
# Sourced by tests in which today's opshost makes a plan with released scripts.

# remove_inputs_from_plan FILE: a released opshost saves no `inputs`. A plan that has them is refused without the same --scripts.
remove_inputs_from_plan() {
  python3 - "$1" <<'END'
import hashlib, json, sys
plan = json.load(open(sys.argv[1]))
plan = {key: value for key, value in plan.items() if key not in ("inputs", "sha256")}
plan["sha256"] = hashlib.sha256(json.dumps(plan, separators=(",", ":"), ensure_ascii=False).encode()).hexdigest()
json.dump(plan, open(sys.argv[1], "w"))
END
}
