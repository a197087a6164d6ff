#!/usr/bin/env bash
# Each command line of the README and the guides runs here or in lab/commands_test.sh, or is in commands_not_run.txt.
# Transcripts with "$ commands" are in tutorial_test.sh and ssh/readme_plan_test.sh.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/project/manual/guide.sh"
here=$OPSHOST_SOURCE/tests/project/manual

python3 "$here/guide_commands.py" >commands
same "the commands of the guides, and those that the tests run" \
  "$(grep -vE -e '^opshost help ' -f <(grep '^[^#]' "$here/commands_not_run.txt") commands | sort)" \
  "$(sed -nE 's/^[0-9]+ //p' "$here"/{commands_slow,lab/commands}_test.sh | sort -u)"
OPSHOST_SCRIPTS=$OPSHOST_SOURCE/examples guide < <(sed -n 's/^opshost help /0 &/p' commands)

mkdir site
cd site
printf 'all:\n  hosts:\n    db1:\n' | tee production >site.yml
echo db1 >hosts.ini

# --- a first procedure, and its tests

guide NAME rotate <<'END'
0 opshost version
0 source <(opshost completion bash)
0 opshost man
0 opshost new NAME
0 opshost new deploy
10 opshost plan --record deploy.rec deploy.lua
END
run run deploy.lua
exits 0 "the starter runs"
guide RUN last <<'END'
0 opshost runs
0 opshost show last
0 opshost show RUN
0 opshost report last
0 opshost resume last --rollback
0 opshost repl -i hosts.ini
0 opshost types .
0 opshost scripts migrate .
0 opshost test
0 opshost check . && opshost test
0 opshost test --junit junit.xml --coverage lcov.info
END
holds "the rollback removed the file, and the test wrote its reports" test ! -e deploy.txt -a -s junit.xml -a -s lcov.info

sed -n '/^-- rollout.lua$/,/^```/p' "$OPSHOST_SOURCE/docs/guides/writing-procedures.md" | sed '$d' >rollout.lua
guide <<'END'
0 opshost check rollout.lua
END

# --- a plain script

sed -n '/^#!.*opshost run$/,/^```/p' "$OPSHOST_SOURCE/docs/guides/scripts.md" | sed '$d' >restart.lua
guide <<'END'
0 opshost check restart.lua
END

# --- everyday runbooks

printf '# Fail over\n\n1. Tell the team.\n2. Press Failover.\n' >runbook.md
guide <<'END'
0 opshost new patch --example patch
0 opshost new patch2 --example patch
0 opshost describe patch.lua
0 opshost new failover --from runbook.md
10 opshost plan failover.lua
END
rm patch{,2}{,_test}.lua failover{,_test}.lua

# --- saved plans, CI and cron

guide <<'END'
10 opshost plan --save plan.json deploy.lua
0 opshost show plan.json --markdown
0 opshost run --as-planned plan.json --note "CHG-1234, approved in review"
0 opshost resume last --rollback
END
guide 05:00 "$(date -d '+6 hours' +%H:%M)" <<'END'
10 opshost plan --save plan.json deploy.lua
0 opshost show plan.json
0 opshost plan --save plan.json deploy.lua || [ $? = 10 ]
0 opshost show plan.json --markdown >plan.md
0 opshost run --as-planned plan.json --yes --note "commit $CI_COMMIT_SHA, started by $GITLAB_USER_LOGIN"
0 opshost resume --as-planned plan.json --rollback --yes
0 opshost run rotate.lua --inventory production --yes --if-locked replace --until 05:00 --json >>rotate.log
END
holds "cron's log has the result" grep -qE '"state": ?"done"' rotate.log

# --- a run that has stopped

cat >steps.lua <<'LUA'
local machine, ops = require "local", require "ops"
return require("ops.procedure").define { summary = "Three files", uses = { ["local"] = "change" }, run = function(ctx)
  local on = require("ops.ensure").on(ctx, machine)
  on:file("one", "")
  ops.wait_until(function() return not machine.exists("hold") end, { every = "20ms" })
  on:file("two", "")
  if machine.exists("fail") then ctx:fail("it fails") end
  on:file("three", "")
end }
LUA
failed_run() {
  rm -f one two three
  touch fail
  run run steps.lua
  exits 2 "a run fails"
  rm fail
}
failed_run
guide <<'END'
0 opshost resume last
END
failed_run
echo '-- corrected' >>steps.lua
guide <<'END'
0 opshost resume last --edited
END
failed_run
guide RUN last <<'END'
0 opshost resume RUN --rollback
END
guide <<'END'
0 opshost runs --prune 90d
0 opshost runs --prune 90d --containers
END

touch hold
"$OPSHOST" run steps.lua >/dev/null 2>&1 &
wait_until test -e one
guide RUN last <<'END'
0 opshost pause RUN
END
rm hold
wait $! || true  # `watch` has its exit code
guide RUN last <<'END'
5 opshost watch RUN
0 opshost resume RUN
END

echo 'require("ops.test").crash_test("TEXT", function(site) site:host "local" site:run "steps.lua" site:resume() end)' >steps_test.lua
guide <<'END'
0 opshost test --filter TEXT --point 7 --verbose
END

# --- libraries

mkdir ../scripts
export OPSHOST_SCRIPTS=../scripts
guide DIRECTORY ../scripts /etc/opshost/scripts ../scripts NAME ark.maintenance.stop <<'END'
0 opshost scripts settings ark
0 opshost scripts runbook hotdb.upgrade.pair
0 opshost scripts export DIRECTORY NAME
0 opshost scripts diff
0 opshost scripts migrate DIRECTORY
0 opshost scripts merged NAME
0 opshost check /etc/opshost/scripts
END

mkdir ../library
cd ../library
OPSHOST_SCRIPTS=$OPSHOST_SOURCE/examples guide <<'END'
0 opshost new --library shop
0 opshost test shop
0 opshost scripts settings etcd
0 opshost scripts export . etcd/templates/release.conf.j2
END
finish
