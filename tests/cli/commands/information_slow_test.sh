#!/usr/bin/env bash
# What opshost tells about scripts and itself: check, help, types, version, scripts, the log.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

cat >good.lua <<'END'
local machine = require "local"
print(machine.read({"ls"}, {timeout = 5}).stdout)
END
cat >bad.lua <<'END'
local machine = require "local"
local result = machine.read({"ls"}, {timout = 1})
print(os.execute("x"), prnt, result)
local nothing = require "nosuch"
print(nothing)
END
echo 'require("local").write_file("ran", "")' >changes.lua
echo 'x = = 1' >syntax.lua

run check good.lua
exits 0 "check of a good script"
prints "no problems"
says_nothing

run check bad.lua
exits 1 "check of a bad one"
prints ""
says <<'END'
bad.lua:2:38: unknown field "timout" of RunOptions; did you mean "timeout"?
bad.lua:3:10: there is no "os.execute" here<*>local.run<*>
bad.lua:3:24: unknown global "prnt"; did you mean "print"?
bad.lua:4:25: unknown module "nosuch"
END

run check good.lua changes.lua
exits 0 "check of several"
prints "no problems in any of them"
holds "check runs nothing" test ! -e ran

run check missing.lua syntax.lua good.lua bad.lua
exits 1 "each is checked, whatever the others have"
says <<'END'
opshost: cannot run missing.lua: No such file or directory
syntax.lua:1: unexpected symbol near '='
bad.lua:2:38: unknown field "timout" of RunOptions; did you mean "timeout"?
bad.lua:3:10: there is no "os.execute" here<*>local.run<*>
bad.lua:3:24: unknown global "prnt"; did you mean "print"?
bad.lua:4:25: unknown module "nosuch"
END

# `make lint` checks all other libraries and examples.
long check "$OPSHOST_SOURCE"/{scripts/zookeeper,examples/etcd}/*.lua
exits 0 "check of two libraries"
prints "no problems in any of them"
says_nothing

run check - <<<'print(x)'
exits 1 "check of standard input"
says <<'END'
-:1:7: unknown global "x"
END

run help
exits 0 "help without a name"
holds "it begins with a procedure" grep -qF 'return procedure.define {' "$TMPDIR/stdout"

run help lag
exits 0 "help on a field"
holds "it names what has it" grep -qE '^  mysql.ReplicaStatus +field +replication lag in seconds' "$TMPDIR/stdout"
for words in "free disk" "copy a file" failover upload "replication lag" "who has port 80"; do
  run help "$words"
  exits 0 "help $words"
  holds "the line that answers comes first" grep -q "^  opshost \(eval\|hosts\) " <(sed -n 1,3p "$TMPDIR/stdout")
done
# finds 'WORDS' 'TEXT': the first line that `help WORDS` gives to type has that text.
finds() {
  run help "$1"
  holds "help $1" grep -qF -- "$2" <(grep -m 1 '^  opshost ' "$TMPDIR/stdout")
}
finds "which hosts are down" '-- uptime'
finds "disk full" '-- df'
holds "it also names triage" grep -qE 'opshost (run )?triage' "$TMPDIR/stdout"
finds "lock wait" triage
finds "disk usage of hosts" '-- df'
finds "list containers" ':containers()'
finds "restart a container and wait until it runs" ':wait_running()'
finds "rows of a query as a table and as JSON" ':query('
finds "run a command with sudo" as_user
finds "jump host" 'via ='
finds "change a line in a config file" ':edit('
finds "why did my container stop" ':status()'
finds "run sql" 'opshost sql'
holds "it also has the call for a script" grep -qF ':query(' "$TMPDIR/stdout"
finds "fix replication" ':replica_status()'
finds "start replication" ':start_replica()'
finds "move the vip" keepalived
finds "read a zookeeper node" ':get('
finds "wait until a port is open" wait_until
finds "what happened last night" 'opshost runs --since'
finds "undo a run" 'resume last --rollback'
finds "report" 'opshost report'
finds "resume" 'opshost resume'
run help one-liners
sed -n "s/^  opshost eval '\(.*\)'$/do local _ = function() \1 end end/p" "$TMPDIR/stdout" |
  sed -E 's/function\(\) require/function() return require/' >one_liners.lua
holds "there are one-liners" test "$(wc -l <one_liners.lua)" -gt 20
run check one_liners.lua
exits 0 "their functions and options exist"

run help switch
exits 0 "help on a method, without its module and its handle"
same "its first line" 'Cluster:switch(name, options?) -> ClusterStatus' "$(head -n 1 "$TMPDIR/stdout")"

run help local.read
exits 0 "help on a function"
says_nothing
run help docker_of_nobody
exits 1 "help on what is not there"
prints ""
says <<'END'
opshost help: no help on "docker_of_nobody"
opshost help lists modules and topics
END
run help local.raed
exits 1 "help on a misspelt name"
says <<'END'
opshost help: no help on "local.raed"; did you mean "local.read"?
opshost help lists modules and topics
END
run help gate.observe_only
exits 0 "help on the code of an error"

run types stubs
exits 0 "types"
prints "wrote stubs/types, .luarc.json and .luacheckrc"
says_nothing
holds "stubs for each module" test -s stubs/types/local.lua -a -s stubs/types/ops.lua
cp -r stubs before
run types stubs
exits 0 "types once more"
holds "changes nothing" diff -r before stubs
mkdir own
echo 'std = "luajit"' >own/.luacheckrc
echo '{}' >own/.luarc.json
run types own
exits 0 "types where a project has settings of its own"
prints "wrote own/types"
says <<'END'
kept own/.luarc.json, which is not generated; run `opshost types` in an empty folder to compare
kept own/.luacheckrc, which is not generated; run `opshost types` in an empty folder to compare
END
holds "they are as they were" test "$(cat own/.luacheckrc own/.luarc.json)" = $'std = "luajit"\n{}'

run types good.lua/stubs
exits 1 "types into a file"
says <<'END'
opshost: cannot create good.lua/stubs: Not a directory
END

run version
exits 0 "version"
holds "is one line" grep -qE '^opshost [0-9]+\.[0-9]+\.[0-9]+' "$TMPDIR/stdout"
run --version
exits 0 "--version"
run version --libs
exits 0 "version --libs"
holds "says what compiled it" grep -qE '^compiled by .*, (shared|static), with the libraries of these Debian packages:$' "$TMPDIR/stdout"
for library in libluajit-5.1-dev libboost-dev libssl-dev libssh2-1-dev libmysqlcppconn-dev libzookeeper-st-dev; do
  holds "names $library" grep -qE "^  $library [0-9]" "$TMPDIR/stdout"
done
for library in "C library" LuaJIT OpenSSL Boost CLI11 fmt libedit RapidJSON spdlog c-ares libssh2 "MySQL Connector/C++" \
  "MariaDB Connector/C" libsodium "ZooKeeper C client" libfyaml Expat PCRE2 toml++ utf8proc; do
  holds "asks $library" grep -qE "^  ${library//+/[+]} (glibc )?[0-9]+\.[0-9]" "$TMPDIR/stdout"
done
same "libssh2 says what its package has" "$(sed -nE 's/^  libssh2-1-dev ([0-9.]+).*/\1/p' "$TMPDIR/stdout")" \
  "$(sed -nE 's/^  libssh2 ([0-9.]+).*/\1/p' "$TMPDIR/stdout")"
holds "names the limits of libssh2" grep -qE '^  libssh2 .*no FIDO keys\)$' "$TMPDIR/stdout"

mkdir -p needs/lib
cat >needs/newer.lua <<'END'
local machine, helper, cloud = require "local", require "lib.helper", require "cloud"
machine.teleport("db1")
machine.read({ "ls" }, { timeout = 5, hurry = true })
print(helper, cloud, machine.read({ "ls" }).mood, undeclared)
END
echo 'return require("ssh").beam' >needs/lib/helper.lua
run version --check needs/newer.lua --check good.lua
exits 5 "version --check of a script for a newer one"
same "what it lacks" 'opshost V lacks what needs/newer.lua uses:
  needs/newer.lua:1:79: unknown module "cloud"
  needs/newer.lua:2:9: "local" has no function "teleport"
  needs/newer.lua:3:39: unknown field "hurry" of RunOptions; it has stdin, cwd, as_user, accept, grace, max_output, stdout_file, on_line, repeatable, env, timeout
  needs/newer.lua:4:45: a CommandResult has no field "mood"; it has stdout, stdout_tail, stderr, stderr_tail, stdout_dropped, stderr_dropped, duration, exit_code, signal, output_open, disk_full
  needs/lib/helper.lua:1:23: "ssh" has no function "beam"
A newer opshost may have it, if the name is not misspelt.
opshost V has every name that was found in good.lua' "$(sed -E 's/^opshost [^ ]+( \([^)]*\))?/opshost V/' "$TMPDIR/stdout")"
run version --check good.lua
exits 0 "version --check of one for this one"
run version --check syntax.lua
exits 1 "version --check of what Lua cannot read"
holds "says so" grep -qF "syntax.lua:1: unexpected symbol near '='" "$TMPDIR/stderr"
echo 'return require("ops.procedure").define { summary = "x", api = 3, uses = {}, run = function() end }' >later.lua
run version --check later.lua
exits 5 "version --check of a procedure for a later api"
holds "names it" grep -q "^  later.lua:.*: api = 3 is unknown" "$TMPDIR/stdout"
run version --check missing.lua
exits 1 "version --check of none"

run scripts
exits 0 "scripts of no site"
holds "are the built-in ones" test -z "$(grep -vE '^[a-z0-9_.]+  +built in(  |$)' "$TMPDIR/stdout")" -a -s "$TMPDIR/stdout"
holds "procedures say what they do" grep -qE '^ark\.maintenance\.stop +built in +Stop one host of an Ark site for maintenance$' "$TMPDIR/stdout"

echo 'for i = 1, 20000 do print(i) end' >chatty.lua
timeout 60 "$OPSHOST" run --log log.json chatty.lua >/dev/full 2>&1 || (($? == 2))
holds "the log is nobody else's to read" test "$(stat -c %a log.json)" = 600
holds "a line of it is JSON" grep -qE '^\{"time":"[0-9T:.-]+Z","level":"error","message":"stdout could not be written \(No space left on device\), so the output is incomplete\.","pid":[0-9]+\}$' log.json
timeout 60 "$OPSHOST" run --log log.json chatty.lua >/dev/full 2>&1 || (($? == 2))
holds "it is appended to" test "$(wc -l <log.json)" = 2

finish
