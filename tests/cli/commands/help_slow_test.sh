#!/usr/bin/env bash
# How `opshost help` finds a page, and the layout of one.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

while IFS='|' read -r asked code first; do
  run help "$asked"
  exits "$code" "help $asked"
  holds "it begins with: $first" grep -qF -- "$first" <(cat "$TMPDIR/stdout" "$TMPDIR/stderr" | sed -n 1p)
done <<'END'
docker.Container.stop|0|Container:stop(
ctx:step|0|Context:step(
ctx:require|0|Context:require(
db:query|0|Database:query(
ops.wait|1|did you mean "ops.wait_until"?
machine.chmod|0|local.chmod(
stop|0|Several functions are called stop:
local.FileInfo|0|FileInfo: A file
Exit Codes|0|exit-codes: the meaning
local.exit|0|Error local.exit
error zk|0|opshost help error CODE explains
rollout undo|0|For `rollout undo` of kubectl, use:
docker ps|0|For `ps` of docker, use:
roll back|0|Workload:roll_back(
pod wait ready|0|Pod:wait_ready(
gid|0|Fields of that name:
stdin|0|In a script, see:
stderr|0|In a script, see:
escape|0|In a script, see:
query string|0|In a script, see:
nagios|0|In a script, see:
rfc3339|0|these pages mention it
urlencode|0|these pages mention it
local.raed|1|no help on "local.raed"; did you mean "local.read"?
error local.exti|1|no error "local.exti"; did you mean "local.exit"?
END

for method in objects walk pods workloads budgets events; do
  run help "k8s.Cluster.$method"
  holds "$method lists the error for an unknown namespace" grep -qF k8s.not_found "$TMPDIR/stdout"
done

run help local.stat
same "the columns of a page" 'Parameters
  path      string       the file, directory or link
  options   StatOptions  options
    follow  boolean      for a link, return the status of its target (default
                         true)' "$(sed -n '/^Parameters/,/^$/p' "$TMPDIR/stdout")"
run help test
exits 0 "help on a command"
same "has its usage" "$("$OPSHOST" test --help)" "$(sed -n '/^Usage:/,$p' "$TMPDIR/stdout")"
run help run
holds "a page with a command's name points to the command" grep -qF 'opshost run --help' "$TMPDIR/stdout"
run help triage
holds "and so does the page of a library" grep -qF 'opshost triage --help' "$TMPDIR/stdout"
run help haproxy
same "a product's own module comes first" "  opshost help everyday.haproxy" "$(sed -n 3p "$TMPDIR/stdout")"
same "it is not reported as missing" 0 "$(grep -c 'Nothing is called' "$TMPDIR/stdout")"
for task in drain:Context:during silence:blocks HAProxy:Context:during "load balancer:blocks" password:Context:secret \
  patch:everyday.packages job:everyday.job; do
  run help "${task%%:*}"
  exits 0 "help ${task%%:*}"
  holds "it begins with ${task#*:}" grep -qF "opshost help ${task#*:}" <(head -n 8 "$TMPDIR/stdout")
done
run help drain
holds "the function of that name follows" grep -q '^Node:drain(' "$TMPDIR/stdout"
run help helm
holds "a module of a library is found by its summary" grep -q '^  everyday.helm ' "$TMPDIR/stdout"
run help undo a deployment
holds "other words for a function" grep -q '^  Workload:roll_back ' "$TMPDIR/stdout"

# --- Chinese words

listed() { sed -n 's/^  \([a-z_]*\.[a-z_.]*\).*/\1/p' "$TMPDIR/stdout"; }
while IFS='|' read -r asked procedures; do
  run help "$asked"
  exits 0 "help $asked"
  same "its procedures" "$procedures" "$(listed | xargs)"
done <<'END'
天擎 接入点|tianqing.access_point.upgrade tianqing.access_point.remove
业务数据库怎么恢复？|ark.recovery.business_database
HotDB主备升级|hotdb.upgrade.pair
方舟　维护|ark.maintenance.stop ark.maintenance.start
END
run help 恢复
same "one word finds the procedures of several libraries" 2 "$(listed | grep -cxE 'ark.recover|zookeeper.recover')"
run help 回滚
holds "a word for a command" grep -qF 'opshost resume RUN --rollback' "$TMPDIR/stdout"
run help 晚饭
exits 1 "a word that no procedure has"
run help $'\xbb\xd6\xb8\xb4'
holds "words in GBK" grep -qF 'set it to UTF-8' "$TMPDIR/stderr"
for library in ark:方舟 hotdb:热璞 tianqing:天擎; do
  run help "${library#*:}"
  same "each procedure of ${library%:*} has a Chinese title" \
    "$("$OPSHOST" help "${library%:*}" | sed -n '/^Procedures/,/^$/s/^  \([^ ][^ ]*\).*/\1/p' | sort)" "$(listed | sort)"
done

run help rollback
holds "a table has columns" grep -qE '^  answer  +what happens  +exit code$' "$TMPDIR/stdout"
run help failures
holds "the way out of a failure fits on a screen" test "$(wc -l <"$TMPDIR/stdout")" -le 24
run help procedures
holds "a numbered item begins a line" grep -q '^2\. It calls' "$TMPDIR/stdout"

run help sandbox
holds "a topic gets its list from the program" grep -q '^- .io.popen.: use' "$TMPDIR/stdout"
finish
