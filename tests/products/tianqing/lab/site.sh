# shellcheck shell=bash
# Sourced by the tests that work on the lab's Tianqing site, after tests/support/cli.sh.
export OPSHOST_STATE=$PWD/state
source "$OPSHOST_SOURCE/tests/support/killed_runs.sh"

# The settings of a site with the lab's page, small parts of packages, and short times. The lab's functions do what a person
# does at consoles.
mkdir -p own/tianqing
sed -E -e 's#^(site.web = ).*#\1"http://127.0.0.1:8080/"#; s#^(site.part_size = ).*#\1"1MiB"#; s#^(  look = ).*#\1"1s",#' \
  -e 's#^(  stop = ).*#\1"15s",#; s#^(  settle = ).*#\1"1s",#' \
  "$OPSHOST_SOURCE/scripts/tianqing/site.lua" >own/tianqing/site.lua
export OPSHOST_SCRIPTS=$PWD/own:$LAB_TIANQING_SCRIPTS${OPSHOST_SCRIPTS:+:$OPSHOST_SCRIPTS}

# procedure VERB NAME WORDS...: tianqing.NAME on the lab's cluster. A run gets the answer yes to confirmations, and those in
# answers.json, if there is such a file.
procedure() {
  local verb=$1 name=$2 options=()
  shift 2
  [[ $verb != run ]] || options=(--yes)
  [[ $verb != run || ! -e answers.json ]] || options+=(--answers answers.json)
  long "$verb" --inventory "$LAB_TIANQING_INVENTORY" "${options[@]}" "tianqing.$name" --target tianqing "$@"
}
# compare WORDS...: tianqing.compare, which is no procedure.
compare() { run run --inventory "$LAB_TIANQING_INVENTORY" tianqing.compare "$@"; }

# on MACHINE COMMAND...: runs a shell line there as root.
on() {
  local variable=LAB_${1^^}
  shift
  ssh -q -i "$LAB_TIANQING_SSH_KEY" -o UserKnownHostsFile="$LAB_TIANQING_KNOWN_HOSTS" -o IdentitiesOnly=yes \
    "admin@${!variable}" "sudo sh -c $(printf '%q' "$*")" </dev/null
}
kubectl() { "$LAB_K8S_KUBECTL" --kubeconfig "$LAB_K8S_KUBECONFIG" --cache-dir "$TMPDIR/kubectl" "$@"; }
# spec NAME: the specification of a deployment.
spec() { kubectl get deployment "$1" -o json | jq -S .spec; }
# generation NAME: the number of changes of its specification.
generation() { kubectl get deployment "$1" -o 'jsonpath={.metadata.generation}'; }
# flags NAME: the words of its container.
flags() { kubectl get deployment "$1" -o json | jq -r '.spec.template.spec.containers[0].args | join(" ")'; }
# last_run: the id of the newest run.
last_run() { find "$OPSHOST_STATE/runs" -mindepth 1 -maxdepth 1 -printf '%f\n' | sort | tail -n 1; }
