#!/usr/bin/env bash
# A rollback finds its obstacles before its first change, and one answer covers all of them.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/procedure/obstacles.sh"

# Another tool has rewritten a file on all hosts.
deployed ""
rewrite
run plan --rollback --page last
exits 10 "the plan with obstacles"
same "the obstacles in the plan" 3 "$(grep -c '! obstacle: ' "$TMPDIR/stdout")"
run resume last --rollback --json
exits 2 "a rollback without an answer"
same "the error" 'ensure.changed c/conf b/conf a/conf' \
  "$(jq -r '[.error.code, .error.detail.obstacles[].what] | join(" ")' "$TMPDIR/stdout")"
untouched
state "done"
run plan --rollback --obstacles keep --page last
same "what the plan keeps" 3 "$(grep -c 'keeps ./conf: it has changed since the step' "$TMPDIR/stdout")"
run resume last --rollback --obstacles keep
exits 7 "a rollback that keeps them"
versions "1 1 1"
confs "foreign-a foreign-b foreign-c"
logged "restart-c restart-b restart-a"
state rolled_back
shown .unfinished false

deployed ""
rewrite
rm b/conf
run resume last --rollback --obstacles restore
exits 0 "a rollback that restores them"
confs "old old old"
saved conf "foreign-a foreign-c"

# Housekeeping has deleted the previous release. No answer removes the running one.
deployed ""
rm -r b/releases/1
run resume last --rollback
exits 2 "a link without its previous target"
said "b/current: its previous target releases/1 no longer exists"
said "b/releases/2: the link b/current points there"
untouched
run resume last --rollback --obstacles restore
exits 7 "restore with a missing release"
versions "1 2 1"
releases "a/releases/1 b/releases/2 c/releases/1"

# An automatic rollback asks nothing.
options=(--on-failure rollback)
deploy "$(fails_after 'echo foreign >b/conf')"
exits 2 "an automatic rollback with a rewritten file"
versions "1 1 1"
confs "old foreign old"
said "cannot restore b/conf: it has changed since the step"
: >log
run resume last --rollback --obstacles restore
exits 7 "the decision afterwards"
confs "old old old"
logged "restart-b"

echo "== revert"
# edits LUA [FIELDS]: runs these ready steps in the body of a handler.
edits() {
  rm -rf "$OPSHOST_STATE"
  cat >p.lua <<END
local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"
return procedure.define { summary = "Edit", ${2:-} uses = { ["local"] = "destroy" }, run = function(ctx)
  local on = ensure.on(ctx, machine)
  ctx:handler("restart", { repeatable = true, run = function() machine.run { "sh", "-c", "echo restart >>log" } end },
    function() $1 end)
end }
END
  run run p.lua
  exits 0 "the edits"
  : >log
}
# shellcheck disable=SC2059  # the texts are formats
put() { printf "$2" >"$1"; }
# shellcheck disable=SC2059
has() { same "the file $1" "$(printf "$2" | od -c)" "$(od -c <"$1")"; }

put redis.conf 'maxmemory 1gb\nslave-read-only yes\ndir /old\nsave 60 1\nreplicaof a 1\n'
put sshd_config 'Include x\r\nPort 22\r\nMatch User a\r\nX11Forwarding no\r\n'
put hosts 'one\ntwo\nthree\n#port 1\n'
put a.yml 'keep: 1\nport: "80" # web\n'
put a.ini '[s]\nx = 1\ngone = 2\nlast = 3\n'
put by-hand.env 'A=1\n'
chmod 644 a.ini
edits 'on:setting("redis.conf", "maxmemory", "2048mb", { also = { dir = "/new", save = "900 1 300 10" } })
  on:setting("redis.conf", "slave-read-only", false)
  on:setting("redis.conf", "maxmemory", "3072mb", { name = "again" })
  on:setting("sshd_config", "Port", 2222)
  on:line("hosts", "two", { absent = true })
  on:line("hosts", "port 2", { match = "^#?port" })
  on:block("hosts", "inside")
  on:setting("a.yml", "port", 81, { also = { ["new.key"] = 1 } })
  on:setting("a.ini", "s.gone", nil, { absent = true, mode = "0600" })
  on:setting("by-hand.env", "A", "2")
  on:line("created", "ours", { create = true })'
put redis.conf 'replica-read-only no\ndir "/new"\nsave 900 1\nsave 300 10\nreplicaof b 1\nmaxmemory 3gb\n'
sed -i '1i Banner none\r' sshd_config
sed -i 's/one/first/; $a foreign' hosts
sed -i 's/keep: 1/keep: 2/; $a other: 1' a.yml
sed -i 's/x = 1/x = 5/' a.ini
put by-hand.env 'A=1\nB=1\n'
echo theirs >>created
run resume last --rollback --json
exits 2 "edited files without an answer"
same "the answers" "true keep restore revert" \
  "$(jq -r '[.error.detail.can_revert, .commands[:3][].action] | join(" ")' "$TMPDIR/stdout")"
same "what revert would keep" "" "$(jq -r .error.message "$TMPDIR/stdout" | grep 'revert keeps')"
run plan --rollback --obstacles revert --page last
holds "the plan has the diff" grep -q -- '+ dir /old' "$TMPDIR/stdout"
on_terminal resume last --rollback <<<$'y\nrevert'
exits 0 "a rollback that reverts them"
has redis.conf 'slave-read-only yes\ndir /old\nsave 60 1\nreplicaof b 1\nmaxmemory 1gb\n'
has sshd_config 'Banner none\r\nInclude x\r\nPort 22\r\nMatch User a\r\nX11Forwarding no\r\n'
has hosts 'first\ntwo\nthree\n#port 1\nforeign\n'
has a.yml 'keep: 2\nport: "80" # web\nother: 1\n'
has a.ini '[s]\nx = 5\ngone = 2\nlast = 3\n'
same "the mode" 644 "$(stat -c %a a.ini)"
has by-hand.env 'A=1\nB=1\n'
has created 'theirs\n'
saved created "ours theirs"
logged restart

# Nothing is guessed.
put redis.conf 'port 1\nhz 1\n'
put hosts 'one\ntwo\nthree\n'
put plain ''
put a.ini 'x = 1\n'
put lost.env 'A=1\n'
conflicts='on:setting("redis.conf", "port", 2) on:setting("redis.conf", "hz", 2) on:line("plain", "dir /x")
  on:line("hosts", "two", { absent = true }) on:setting("a.ini", { "", "x" }, 2) on:setting("lost.env", "A", "2")'
edits "$conflicts"
put redis.conf 'port 2\nhz 3\n'
put hosts 'other\n'
put plain 'dir "/x"\n'
echo 'x = 2' >>a.ini
echo B=1 >>lost.env
grep -rlx A=1 --include=old "$OPSHOST_STATE" | xargs rm
run resume last --rollback
said 'redis.conf: revert keeps a part of it: somebody else has changed the key "hz" too'
run resume last --rollback --obstacles revert
exits 7 "a rollback that reverts a part"
said "hosts: it has changed since the step, and the step's line cannot be restored unambiguously"
has redis.conf 'port 1\nhz 3\n'
shown '[.not_restored[].what] | sort | join(" ")' "a.ini hosts lost.env plain redis.conf"

put redis.conf 'port 1\nhz 1\n'
edits 'on:setting("redis.conf", "port", 2) on:setting("redis.conf", "hz", 2)' 'forbid_skips = "all or nothing",'
put redis.conf 'port 2\nhz 3\n'
run resume last --rollback --obstacles revert --json
exits 2 "forbid_skips, and a key that revert would keep"
same "revert is not offered" false "$(jq .error.detail.can_revert "$TMPDIR/stdout")"
has redis.conf 'port 2\nhz 3\n'

put rules 'listen 80\ndeny 10.0.0.1\nlog on\nroot /srv\nallow all\n'
edits 'on:line("rules", "deny 10.0.0.1", { absent = true })'
put rules 'allow all\nlisten 80\nlog on\nroot /srv\n'
run resume last --rollback --obstacles revert
exits 7 "a line whose neighbours are in another order"
said "lines were reordered, so the step's line would not get its old position among them"
has rules 'allow all\nlisten 80\nlog on\nroot /srv\n'

# The new file is validated. Its check kills the first rollback.
put redis.conf 'port 1\n'
cat >validate <<'END'
echo validated >>log
[ ! -e pid ] || { pid=$(cat pid); rm pid; kill -9 "$pid"; }
END
edits 'on:setting("redis.conf", "port", 2, { validate = { "sh", "validate", "%s" } })'
echo 'hz 3' >>redis.conf
{ sh -c 'echo $$ >pid; exec "$OPSHOST" resume last --rollback --obstacles revert' || :; } >/dev/null 2>&1
run resume last --rollback --obstacles revert
exits 0 "a second attempt"
has redis.conf 'port 1\nhz 3\n'
same "the first and the last action" "validated restart" "$(sed -n '1p;$p' log | xargs)"

finish
