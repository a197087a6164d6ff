#!/usr/bin/env bash
# What a shard gets and what comes back from it: parameters, files and secrets; results, findings, failures, questions.
# opshost: any version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/fleet/lab/world.sh"
inventory 4

mkdir lib
echo 'return "from the library"' >lib/words.lua
echo 'return "not asked for"' >other.lua
echo 'a note' >note.txt
cat >look.lua <<'END'
local procedure = require "ops.procedure"
local machine = require "local"
local param = procedure.param
return procedure.define { summary = "s", shardable = true, uses = { ["local"] = "observe" },
  params = { hosts = param.hosts {}, password = param.string {}, folder = param.string {}, text = param.string {} },
  run = function(ctx, p)
    ctx:confirm("sure", { text = "Sure?" })
    if p.hosts[1] == "b" then ctx:found("b is odd") return "second" end
    print(require "lib.words", machine.read_file "note.txt", os.getenv "GIVEN", os.getenv "KEPT", #p.folder, p.text,
      machine.exists "other.lua" ~= nil)
    print(machine.read({ "cat" }, { stdin = require("ops.secret").from(p.password) }).stdout, #p.folder)
    return "first"
  end }
END
export GIVEN=given KEPT=kept PASSWORD=postgres
run run look.lua --hosts a,b --password env:PASSWORD --folder /var/lib/postgres --text 'command:touch made' "${on[@]}" \
  --shards 2 --with note.txt --with env:GIVEN
exits 3 "nobody can be asked in a pod"
run resume last --yes
exits 2 "one shard has found a problem"
hide
prints $'from the library\ta note\n\tgiven\tnil\t17\tcommand:touch made\tfalse\n***\t17'
says <<'END'
opshost: the fleet is done, with problems:
  shard 2: b is odd [procedure.found]
What to do: see to the problem in the message; the run is done.
END
holds "a parameter is no command" test ! -e made
run show last
holds "the result has those of both" grep -qxF 'result     {"first", "second"}' "$TMPDIR/stdout"

# All hosts have begun when they fail, so no shard has one left out.
fresh
touch "$world"/{fail.h1,fail.h3,hold.h2,hold.h4}
begin run "${mark[@]}" "${on[@]}" --shards 2 --on-error collect --max-fail 1
for host in h2 h4; do meanwhile has_marked $host; done
for shard in 1 2; do meanwhile is_told_to_stop $shard; done
rm "$world"/{hold,fail}.*
ends
exits 2 "more hosts fail than --max-fail allows"
same "which it says" "opshost: 2 hosts failed, and --max-fail is 1; 2 of 2 shards stopped early:" "$(head -n 1 "$TMPDIR/stderr")"
run resume last
exits 0 "the resume runs them again"
are_marked "h1 h2 h3 h4"

fresh
inventory 3
touch "$world"/{hold.h1,fail.h2}
begin run "${mark[@]}" "${on[@]}" --shards 2 --parallel 1 --on-failure rollback
for host in h1 h3; do meanwhile has_marked $host; done
rm "$world/hold.h1"
ends
exits 2 "a failure with --on-failure rollback, after the other shard has made a change"
are_marked "h1 h3" undone
run show last
holds "rolls back all shards" grep -q '^state      rolled_back' "$TMPDIR/stdout"
finish
