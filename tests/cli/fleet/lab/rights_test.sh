#!/usr/bin/env bash
# The rights that `opshost help fleets` names are enough, and the lack of one is told before a run begins.
# opshost: any version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/fleet/lab/world.sh"
inventory 1
fresh

may() { kubectl auth can-i --as nobody "$@" >/dev/null 2>&1; }
# grant VERBS RESOURCE
grant() {
  kubectl create role "$1-${2/\//-}" --verb "$1" --resource "$2" >/dev/null
  kubectl create rolebinding "$1-${2/\//-}" --role "$1-${2/\//-}" --user nobody >/dev/null
}
grant create,list,delete jobs
grant list pods
grant create pods/exec
wait_until may create pods --subresource exec
run run "${mark[@]}" "${on[@]}" --on k8s:nobody --shards 1
exits 5 "without the rights to get"
hide
says <<'END'
opshost: the user of nobody may not get jobs, get pods, get pods/exec in the namespace NS [fleet.refused]
What to do: use another context or namespace, or ask for these rights.
END

grant get jobs
grant get pods
grant get pods/exec
wait_until may get pods --subresource exec
run run "${mark[@]}" "${on[@]}" --on k8s:nobody --shards 1
exits 0 "with the named rights"
are_marked h1
finish
