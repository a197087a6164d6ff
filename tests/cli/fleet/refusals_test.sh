#!/usr/bin/env bash
# What is refused of a fleet before a cluster is asked, and the rules of a shardable procedure.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state KUBECONFIG=$PWD/kubeconfig

# procedure FIELDS BODY
procedure() {
  cat >p.lua <<END
local procedure = require "ops.procedure"
local function step(ctx) ctx:step("work", { run = function() print("worked") end }) end
return procedure.define { summary = "s", params = { hosts = procedure.param.hosts {} }, $1,
  run = function(ctx, p) $2 end }
END
}
# refused CODE WORDS... <<<'the first line of the error'
refused() {
  local expected
  expected=$(cat)
  run "${@:2}"
  exits "$1" "${expected:0:90}"
  same "the error" "$expected" "$(seen_stderr | head -n 1 | sed "s#$PWD/##g")"
  prints ""
}
shardable='uses = {}, shardable = true'
each='ctx:each(p.hosts, {}, function() step(ctx) end)'
fleet=(--on k8s:ops --shards 2 --image opshost)

# The rules ------------------------------------------------------------------------------------------------------------

procedure "$shardable" "ctx:each({ 'stage' }, {}, function() $each end)"
run run p.lua --hosts a,b
exits 0 "a shardable procedure runs without a fleet, too"
prints $'worked\nworked'
run plan p.lua --hosts a,b "${fleet[@]}"
holds "its plan tells of the shards" grep -qF \
  "is made by 2 shards in pods of k8s:ops, which do not wait for each other; their Job is not listed" "$TMPDIR/stdout"

procedure "$shardable" "ctx:each(p.hosts, {}, function(host, index) print(host, index, #p.hosts) end)"
run plan p.lua --hosts a,b,c "${fleet[@]}"
same "it plans each shard with its own hosts" $'a\t1\t2\nb\t2\t2\nc\t1\t1' "$(grep $'\t' "$TMPDIR/stdout")"
procedure "$shardable" "print(p.hosts[1])"
run run p.lua --hosts --parallel
prints "--parallel"

procedure "$shardable" "step(ctx)"
for command in run plan; do
  refused 1 $command p.lua --hosts a <<<'opshost: p.lua:2: the step "work" does not belong to one host, so each shard of a fleet would repeat it; in a shardable procedure put it inside a ctx:each over the hosts of the parameter [procedure.definition]'
done
procedure "$shardable" "ctx:each({ 'a', 'balancer' }, {}, function() step(ctx) end)"
run run p.lua --hosts a
exits 1 "a fan-out over other hosts has no steps"
prints ""
procedure "$shardable" "ctx:cleanup('tidy', function() end)"
refused 1 run p.lua --hosts a <<<'opshost: p.lua:4: the clean-up "tidy" does not belong to one host, so each shard of a fleet would repeat it; in a shardable procedure put it inside a ctx:each over the hosts of the parameter [procedure.definition]'
procedure "$shardable" "ctx:rolling(p.hosts, {}, function() step(ctx) end)"
refused 1 run p.lua --hosts a <<<'opshost: p.lua:4: a shardable procedure cannot use ctx:rolling, because each shard would take a batch of its own at the same time [procedure.definition]'
procedure "$shardable" "ctx:each(p.hosts, { parallel = 1 }, function() step(ctx) end)"
refused 1 run p.lua --hosts a <<'END'
opshost: p.lua:4: a shardable procedure cannot use ctx:each over its hosts with `parallel = 1`, because every shard would work on one host, all at the same time [procedure.definition]
END
procedure 'uses = { ssh = "observe" }, shardable = true' 'require("ssh").connect({ host = "a" }):get("/backup", "backup")'
refused 1 run p.lua --hosts a <<<'opshost: p.lua:4: a shardable procedure cannot use Host:get, because in a fleet the file would be lost with its pod [procedure.definition]'
cat >drain.lua <<'END'
local procedure = require "ops.procedure"
return procedure.define { summary = "s", params = { host = procedure.param.host {} }, uses = { http = "change" },
  run = function() end }
END
procedure 'uses = { http = "change" }, shardable = true' 'ctx:call("drain", { host = "balancer" })'
refused 1 run p.lua --hosts a <<<'opshost: p.lua:4: the host "balancer" is not named by a parameter, so a fleet could not lock it; in a shardable procedure name it with a param.host [procedure.definition]'
procedure "$shardable" "print(ctx:last('other'))"
refused 1 run p.lua --hosts a <<<'opshost: p.lua:4: a shardable procedure cannot use ctx:last, because a pod has no run history [procedure.definition]'
procedure 'uses = { ["local"] = "change" }, shardable = true' "$each"
# shellcheck disable=SC2016  # the backquotes are part of what opshost says
refused 1 run p.lua --hosts a <<<'opshost: p.lua: a shardable procedure cannot make changes with `local`, which is a pod in a fleet; use "observe" [procedure.definition]'
procedure "$shardable" "print(ctx)"
sed -i 's/param.hosts/param.strings/' p.lua
refused 1 run p.lua --hosts a <<<'opshost: p.lua: a shardable procedure needs exactly one param.hosts, which is divided among the shards; this one has 0 [procedure.definition]'

# Options --------------------------------------------------------------------------------------------------------------

rm -rf state
procedure 'uses = {}' "$each"
refused 1 run p.lua --hosts a,b "${fleet[@]}" <<'END'
opshost: p.lua does not say `shardable = true`, so it cannot run as a fleet; see `opshost help fleets` [usage.option]
END
procedure "$shardable" "$each"
refused 1 run p.lua --hosts a,b --shards 2 <<<'opshost: --shards is an option of a fleet; add --on k8s:CONTEXT, or leave it out [usage.option]'
refused 1 run p.lua --hosts a,b --on ops <<<'opshost: --on takes k8s:CONTEXT, with a context of the kubeconfig, got "ops" [usage.option]'
refused 1 run p.lua --hosts a,b --on k8s:ops <<<'opshost: --on needs --shards N, the number of pods that share the hosts [usage.option]'
refused 1 run p.lua --hosts a,b --on k8s:ops --shards 0 <<<'opshost: --shards takes an integer of at least 1, got "0"'
refused 1 run p.lua --hosts a,b --on k8s:ops --shards 2 <<'END'
opshost: --on needs --image IMAGE, an image with this version of opshost; see `opshost help fleets` [usage.option]
END
refused 1 run p.lua --hosts a "${fleet[@]}" <<<'opshost: --shards is 2, and there is 1 host; a shard needs at least one [usage.option]'
refused 1 run p.lua --hosts a,b,a "${fleet[@]}" <<<'opshost: --hosts names "a" twice, and two shards would both change it [usage.option]'
refused 1 run p.lua --hosts a,b "${fleet[@]}" --journal-copy standby <<<'opshost: --journal-copy does not work with a fleet, because the journals of its shards would not be copied [usage.option]'
on_terminal run p.lua --hosts a,b "${fleet[@]}" --on-failure repl
exits 1 "a prompt at a failed step"
holds "is not for a fleet" grep -qF -- '--on-failure repl does not work with a fleet, because a pod has no terminal' "$TMPDIR/stdout"
refused 2 run p.lua --hosts a,b "${fleet[@]}" --with keys <<<'opshost: --with keys: that is not a file; name each file separately [fleet.supplies]'
refused 2 run p.lua --hosts a,b "${fleet[@]}" --with env:NOT_SET <<<'opshost: --with env:NOT_SET: that variable is not set [fleet.supplies]'
refused 2 run p.lua --hosts a,b "${fleet[@]}" --with /etc/passwd <<<'opshost: the pods need /etc/passwd under that path, and cannot replace their /etc; move it to a folder of its own [fleet.supplies]'
echo '{kind: Job, spec: {}}' >job.yml
refused 1 plan p.lua --hosts a,b "${fleet[@]}" --pod-template job.yml <<'END'
opshost: --pod-template takes one document with `kind: Pod` and a `spec`, which job.yml is not [usage.option]
END
holds "none of these has begun a run" test ! -e state/runs

echo 'require("local").write_file("made", "")' >plain.lua
refused 1 run plain.lua --on k8s:ops <<<'opshost: --on is for procedures, and plain.lua is a plain script; omit the option'
run run --on k8s:ops plain.lua
exits 1 "a plain script behind --on"
holds "makes no change" test ! -e made

procedure "$shardable" "ctx:fail('no')"
run run p.lua --hosts a
refused 1 resume last --image opshost <<<'opshost: --image is an option of a fleet, and this run is not a fleet [usage.option]'
refused 1 shard serve <<'END'
opshost: only `opshost run --on` starts this command, in its pods; see `opshost help fleets`
END
finish
