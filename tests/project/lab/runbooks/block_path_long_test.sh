#!/usr/bin/env bash
# A manual runbook at a real HAProxy. The test is the operator: it does what opshost orders, each time that it is ordered.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/runbooks/shop.sh"

readonly CONFIG=/etc/haproxy/haproxy.cfg
add_rule() { on dk1 "sed -i '/bind :80\$/a http-request deny if { path_beg $1 }' $CONFIG; systemctl reload haproxy"; }
codes() { for path in / /search; do code_of "http://$LAB_DK1$path"; done | xargs; }
has_codes() { [[ $(codes) == "$1" ]]; }
carry_out() {
  case $1 in
    pause) on dk1 'touch /etc/agent.paused' ;;
    deny) add_rule "$typed_path" ;;
    "undo: deny") on dk1 "sed -i /path_beg/d $CONFIG; systemctl reload haproxy" ;;
    close | "undo: pause") on dk1 'rm /etc/agent.paused' ;;
  esac
}
# operate LAST ARGUMENT...: resumes and does each ordered task, until LAST is ordered or nothing is. $ordered lists them.
operate() {
  local task answer=()
  ordered=
  for _ in {1..10}; do
    long resume last "${@:2}" "${answer[@]}"
    task=$(sed -nE 's/.*the question "([^"]+)" needs an answer.*/\1/p' "$TMPDIR/stderr")
    [[ $status == 3 && $task != "$1" ]] || return 0
    ordered+=${ordered:+, }$task
    carry_out "$task"
    answer=(--answer "$task=done")
  done
}
begin() {
  long run block_path.lua --path /search --answer ticket=CH-7
  exits 3 "the first task is ordered"
}

long plan --page block_path.lua --path /search
holds "the plan counts the tasks" grep -q '5 manual tasks' "$TMPDIR/stdout"

typed_path=/serach
begin
operate none
exits 2 "a rule with a typing error is noticed"
same "the tasks" "announce, pause, deny" "$ordered"
same "the answers of the site" "200 200" "$(codes)"
add_rule /search
operate none
exits 0 "the resume after the correction"
same "the tasks" "watch, close" "$ordered"
same "the answers of the site" "200 403" "$(codes)"
holds "the agent runs" on dk1 '[ ! -e /etc/agent.paused ]'

afresh
typed_path=/search
begin
operate watch
exits 3 "the operator stops before the end"
holds "the path is blocked" wait_until has_codes "200 403"
operate none --rollback
exits 7 "the rollback leaves a task without an undo"
same "its tasks" "undo: deny, undo: pause" "$ordered"
holds "the path is open" wait_until has_codes "200 200"
holds "the balancer is as before" on dk1 "cmp $CONFIG /opt/shop/haproxy.cfg; [ ! -e /etc/agent.paused ]"
finish
