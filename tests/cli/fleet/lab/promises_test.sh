#!/usr/bin/env bash
# A fleet is as safe as an ordinary run: it stops for the same questions, and its rollback makes the same checks.
# opshost: any version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
source "$OPSHOST_SOURCE/tests/cli/fleet/lab/world.sh"
inventory 2

# fleet BODY [OPTIONS...]: runs BODY for h1 and h2, each in a shard. step(NAME) logs NAME-HOST, and its undo unNAME-HOST.
# has(NAME) is true if the world has the file NAME.HOST. ending() waits for `go`, and fails with `broken`.
fleet() {
  fresh
  cat >p.lua <<END
local procedure, ssh = require "ops.procedure", require "ssh"
return procedure.define { summary = "s", shardable = true, uses = { ssh = "change" }, on_failure = "rollback",
  params = { hosts = procedure.param.hosts {} },
  run = function(ctx, p)
    ctx:each(p.hosts, {}, function(name)
      local host = ssh.connect { host = name }
      local function log(word) host:run { "sh", "-c", 'echo "\$0" >>"\$1/log"', word .. "-" .. name, "$world" } end
      local function has(file) return host:exists("$world/" .. file .. "." .. name) ~= nil end
      local function step(word) ctx:step(word, { run = function() log(word) end, undo = function() log("un" .. word) end }) end
      local function ending()
        ctx:wait("released", function() return has "go" end, { every = 0.05, recheck = false })
        ctx:require("sound", function() return not has "broken" end)
      end
      assert(step and ending)
      $1
    end)
  end }
END
  arguments=(run p.lua --inventory hosts.yml --hosts @all "${on[@]}" --shards 2 "${@:2}")
}
# fails_after WORD FILES...: runs it, and creates the files when both hosts have logged WORD.
fails_after() {
  begin "${arguments[@]}"
  for host in h1 h2; do meanwhile has_marked "$1-$host"; done
  (cd "$world" && touch "${@:2}" go.h1 go.h2)
  ends
}

echo "== an automatic rollback"
fleet 'ctx:require("fit", function() return not has "primary" end) step "restart" ending()'
fails_after restart broken.h1 primary.h1 primary.h2
exits 3 "it repairs the broken host, and asks about the other"
mentions 'The precondition "h2/fit" does not hold'
are_marked "restart-h1 restart-h2 unrestart-h1"
answers continue
exits 0 "the printed command finishes it"
are_marked "restart-h1 restart-h2 unrestart-h1 unrestart-h2"

fleet 'ctx:require("fit", function() return not has "primary" end) step "restart"
  ctx:step("break", function() host:run { "touch", "'"$world"'/primary." .. name } end) ctx:fail "it is broken"' --on-failure ask
on_terminal "${arguments[@]}" <<<rollback
exits 3 "a rollback that the operator has chosen checks the broken host, too"

fleet 'step "demote" ctx:step("promote", { irreversible = "it takes writes", run = function() log "promote" end }) ending()' --yes
fails_after promote broken.h1
exits 3 "it passes no irreversible step"
are_marked "demote-h1 demote-h2 promote-h1 promote-h2"

fleet 'step "move" ctx:point_of_no_return("writes", "clients write") step "open" ending()' --yes
fails_after open broken.h1
are_marked "move-h1 move-h2 open-h1 open-h2"
mentions "the run stops instead of rolling back"

echo "== a question starts no rollback"
fleet 'step "edit" ctx:require("fit", function() return not has "primary" end)
  ctx:step("last", function() if has "broken" then ctx:fail "it is broken" end log "last" end)' --on-failure stop
touch "$world/broken.h1"
run "${arguments[@]}"
exits 2 "h1 fails"
run resume last --on-failure stop
exits 2 "and again, which is no question about the coordinator's steps"
rm "$world/broken.h1"
touch "$world/primary.h1"
run resume last --on-failure rollback
exits 3 "a check that no longer holds"
mentions 'The precondition "h1/fit" no longer holds'
same "the undos" "" "$(grep un "$world/log" || true)"
answers continue
exits 0 "the printed command continues"

fleet 'ctx:confirm("sure", { text = "Sure?" }) step "edit"'
run "${arguments[@]}"
exits 3 "a question before the first change"
run resume last --yes
are_marked "edit-h1 edit-h2"

echo "== a skipped host"
fleet 'step "trust" ending() end) ctx:group("second", function() ctx:each(p.hosts, {}, function() end)' --on-failure stop
fails_after trust broken.h1
run resume last --skip-host h1 --answer "half changed=yes"
exits 3 "it does not fall two loops behind"
mentions 'The next loop would leave out "second/h1" too'

echo "== the hooks of the site"
fleet 'ctx:step(name:upper(), function() log "edit" end)'
cat >site.lua <<'END'
return { steps = { ["p.lua"] = {
  H2 = { after = function() print "the smoke test" end },
  H3 = { after = function() end },
} } }
END
run "${arguments[@]}"
exits 2 "a key that has matched in no shard"
holds "the other hook has run" grep -q 'the smoke test' "$TMPDIR/stdout"
same "the keys that it names" '"H3"' "$(grep -o '"H."' "$TMPDIR/stderr" | sort -u)"
finish
