#!/usr/bin/env bash
# opshost run ark.deployment.check --fix is killed at each of its points in turn and resumed: the host ends as after an
# undisturbed run, and nobody has to decide what was sent.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/killed_runs.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/deployment/hosts.sh"
export OPSHOST_STATE=$PWD/state

# These runs are short, so a resume keeps the usual time limit.
long() { run "$@"; }
procedure() {
  local verb=$1 name=$2
  shift 2
  run "$verb" --inventory site.yml --answers answers.json "$name" "$@"
}
echo '{ "hosts of the platform": "yes", "stop the firewall": "yes", "switch SELinux off": "yes" }' >answers.json
make_host node1
start_host node1
correct=(ark.deployment.check --mode virtual --products MQ --fix)

spoil_host node1
procedure run "${correct[@]}"
exits 0 "undisturbed"
state_of node1 >undisturbed.txt
spoil_host node1
killed_all_along "${correct[@]}"
state_of node1 >killed.txt
same "the host" "$(cat undisturbed.txt)" "$(cat killed.txt)"
finish
