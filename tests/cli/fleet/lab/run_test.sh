#!/usr/bin/env bash
# A fleet as an operator sees it: a run, a failed host, the resume, a rollback, and what the cluster gets to know.
# opshost: any version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/fleet/lab/world.sh"
inventory 6
all="h1 h2 h3 h4 h5 h6"

# A host fails, and the other shard stops ------------------------------------------------------------------------------

fresh
touch "$world"/{hold.h1,hold.h4,fail.h2}
begin run "${mark[@]}" "${on[@]}" --shards 2 --parallel 1
meanwhile has_marked h1
meanwhile has_marked h4
kubectl logs "$(pod_of 2)" >pod.log
holds "the log of a pod is empty" test ! -s pod.log
kubectl get jobs,pods -o yaml >stored.yml
holds "the cluster has no host, script or key" test -z "$(grep -E '\bh4\b|127\.9\.|mark\.lua|PRIVATE' stored.yml)"
[[ $LAB_K8S_VERSION == v1.20.* ]] && jobs="1 1" || jobs="2Indexed"
same "one Indexed Job, or one for each shard" "$jobs" \
  "$(kubectl get jobs -o 'jsonpath={range .items[*]}{.spec.completions}{.spec.completionMode} {end}' | xargs)"
rm "$world/hold.h1"
meanwhile is_told_to_stop 2
rm "$world/hold.h4"
ends
exits 2 "a host fails"
hide
says <<'END'
opshost: 1 host failed; 1 of 2 shards stopped early:
  h2: it is out of order [group.failed]
Step: h2/mark  (mark.lua:32)
  this step has changed nothing
Hosts:
  done (2): h1, h4
  failed at "mark" (1): h2
  not begun (3): h3, h5, h6
The run RUN is not finished. To continue: opshost resume RUN
Or roll back with: opshost resume RUN --rollback
Or continue without h2: opshost resume RUN --skip-host h2
END
are_marked "h1 h4"
holds "the Jobs are gone" has_no_job
run show last
same "the shards in show" $'shard 1: failed\nshard 2: done, seen "stopped early"' \
  "$(grep '^    shard' "$TMPDIR/stdout" | sed -E 's/^ +//; s/, [0-9.ms]+//')"
run run mark.lua --inventory hosts.yml --hosts h6 --world "$world"
exits 5 "the hosts of all shards stay locked"

run resume last --parallel 3 --skip-host h2 --json
exits 7 "the shards skip a host"
same "what is pending" h2 "$(jq -r '.pending[].path' "$TMPDIR/stdout")"
are_marked "h1 h3 h4 h5 h6"

rm "$world/fail.h2"
run resume last --parallel 3 --json
exits 0 "the resume"
hide
same "its result" '["done",[3,3],[],[]]' "$(jq -c '[.state, .result, .pending, .commands]' "$TMPDIR/stdout")"
says_nothing
are_marked "$all"

run show last
same "the hosts whose step show has" "$all" "$(grep -B1 '^    mark: done' "$TMPDIR/stdout" | grep -Eo '^  h[0-9]$' | sort | xargs)"
run report last -
holds "the report has the hosts' changes" grep -q 'while \[ -e' "$TMPDIR/stdout"

run plan --page --rollback last
exits 10 "the plan of its rollback"
holds "it promises no order among the shards" grep -qxF 'h[1:6] (shards in parallel)' "$TMPDIR/stdout"
run resume last --rollback --skip-host h5
exits 7 "the rollback without a host"
holds "it names the run" grep -qxE 'The run [0-9-]+ of .*mark.lua succeeded .+ ago\. Rolling it back\.' "$TMPDIR/stderr"
are_marked "h1 h2 h3 h4 h6" undone
run resume last
exits 0 "the rest of it"
says_nothing
are_marked "$all" undone
are_marked "$all"
holds "the Jobs are gone" has_no_job

# Only the unfinished shard gets a pod, and only for its clean-up ------------------------------------------------------

inventory 2
fresh
touch "$world/hold.h2"
begin run "${mark[@]}" "${on[@]}" --shards 2 --tidy
has_ended() { grep -qs '"k":"result"' "$OPSHOST_STATE"/runs/*/shards/1/journal.jsonl; }
meanwhile has_ended
meanwhile has_marked h2
touch "$world/stuck"
rm "$world/hold.h2"
ends
exits 6 "a clean-up of a shard fails"
hide
says <<'END'
opshost: the run RUN is done, but has the pending clean-up "fleet: the clean-ups of shard 2", "h2/tidy". Run it with: opshost cleanup RUN
  h2/tidy: keyonly@127.9.0.3:12222: test '!' -e WORLD/stuck ended with exit code 1; it wrote nothing [ssh.exit]
END
rm "$world/stuck"
run cleanup last
exits 0 "it is made up for"
says_nothing
holds "the other shard had no second process" test -z "$(grep '"k":"session"' "$OPSHOST_STATE"/runs/*/shards/1/journal.jsonl)"
run show last
holds "the run is done" grep -q '^state      done' "$TMPDIR/stdout"
are_marked "h1 h2"

# The shards follow --limit --------------------------------------------------------------------------------------------

fresh
inventory 3
run run mark.lua --inventory hosts.yml --hosts h1,h2,h3 --world "$world" "${on[@]}" --limit 'h1,!h3' --shards 1 --on-error collect
exits 2 "a host that --limit excludes"
holds "is refused" grep -qF "excludes h3, so the change was not sent" "$TMPDIR/stderr"
are_marked "h1 h2"
inventory 2

# The answer about a step in a `try` reaches the shards ----------------------------------------------------------------

fresh
touch "$world/fail.h1"
run run "${mark[@]}" "${on[@]}" --limit h1 --shards 1 --tidy --half
exits 2 "a host fails behind a try, and its clean-up runs"
rm "$world/fail.h1"
run resume last
exits 3 "a pod cannot ask"
holds "the message has the answer" grep -qF -- "(reopened)@1=retry" "$TMPDIR/stderr"
printed=$(grep -m 1 -oP "opshost \Kresume .*=retry'?$" "$TMPDIR/stderr")
are_marked h1 half
eval "run $printed"
exits 0 "the resume with the printed answer"
are_marked "h1 h1" half
are_marked h1

# Refusals of the cluster ----------------------------------------------------------------------------------------------

fresh
run run "${mark[@]}" "${on[@]}" --shards 2 --on k8s:viewer
exits 5 "a user without the rights"
hide
says <<'END'
opshost: the user of viewer may not create jobs, delete jobs, create pods/exec, get pods/exec in the namespace NS [fleet.refused]
What to do: use another context or namespace, or ask for these rights.
END
run run "${mark[@]}" --shards 2 --on k8s:admin --image opshost
exits 1 "nobody named the namespace"
says <<'END'
opshost: the context admin has no namespace; choose one with --namespace [usage.option]
What to do: `opshost COMMAND --help` lists the options.
END
holds "no run has begun" test ! -e "$OPSHOST_STATE/runs"
run run "${mark[@]}" "${on[@]}" --shards 1 --image lab/bad:1
exits 2 "an image that cannot be pulled"
hide
says <<'END'
opshost: the fleet has not finished:
  shard 1: the pod POD does not run `/program/opshost shard wait`: shard: ImagePullBackOff: Back-off pulling image "lab/bad:1" [group.failed]
What to do: resume with another --image or --pod-template; `opshost help fleets` says what it needs.
The run RUN on h1, h2 is not finished. To continue: opshost resume RUN
END
holds "the Jobs are gone" has_no_job
finish
