#!/usr/bin/env bash
# The example canary.lua with HAProxy and Prometheus: wrong queries, a saved plan, a kill, a rollback. No request fails.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/runbooks/canary.sh"

is_untouched() {
  same "the running releases" "1.0 1.0" "$(running)"
  same "the releases" "0.8 0.9 1.0; 0.8 0.9 1.0" "$(releases node1); $(releases node2)"
  same "the pool" "UP UP" "$(pool)"
}
# refused EDIT TEXT: the example with this edit is refused by a plan and by a run.
refused() {
  sed "$1" canary.lua >edited.lua
  for command in plan run; do
    long $command edited.lua "${CANARY[@]:1}" --release 1.1
    exits 5 "$command after $1"
    holds "it mentions: $2" grep -qF -- "$2" "$TMPDIR/stderr" "$TMPDIR/stdout"
  done
  same "its changes" "" "$(changes_of last)"
}

long run "${CANARY[@]}" --release 1.1 --watch 1s
mentions "only 0 requests have arrived"
is_untouched
wait_until has_metrics

CANARY+=(--url http://ADDRESS:8081/)
start_client "http://$LAB_DK1/order"
refused 's/sum(rate/sum(rat/' 'unknown function with name "rat"'
refused 's/requests_total/request_total/' "the query returns no data"
refused 's/code=/status=/' "the query returns no data"
refused 's/p.prometheus,/(p.prometheus:gsub("9090", "9091")),/' "does not answer"

long run "${CANARY[@]}" --release 1.3 --watch 30s
holds "a release without metrics fails" test "$status" != 0
mentions "the query returns no data"
is_untouched
wait_until has_metrics

long plan --save plan.json "${CANARY[@]}" --release 1.1 --watch 2s
exits 10 "the plan"
long run --as-planned plan.json
exits 0 "the planned run"
same "the running releases" "1.1 1.1" "$(running)"
same "the releases" "0.9 1.0 1.1; 0.9 1.0 1.1" "$(releases node1); $(releases node2)"
first=$(basename "$(dirname "$(grep -l '"k":"intent"' "$OPSHOST_STATE"/runs/*/journal.jsonl | tail -n 1)")")
long run "${CANARY[@]}" --release 1.1 --watch 1s
exits 0 "the second run"
same "its changes" "" "$(changes_of last)"
long resume "$first" --rollback --yes
exits 0 "the rollback"
is_untouched
wait_until has_metrics

killed_after '"path":"few errors on the canary"' run "${CANARY[@]}" --release 1.1 --watch 3s
same "the running releases" "1.1 1.0" "$(running)"
long resume last
exits 0 "the resume"
same "the running releases" "1.1 1.1" "$(running)"
stop_client

# The example's query has only ranges. This one reads the latest sample, which is from before the change.
cat >instant.lua <<'END'
return require("ops.procedure").define { summary = "Stop the shop", uses = { ssh = "change", http = "observe" },
  run = function(ctx)
    local host = require("ssh").connect { host = "node1", as_user = "root" }
    require("everyday.prometheus").watched(ctx, "http://10.94.0.31:9090", "up", {
      query = 'up{instance=~"$odd|node.*"}', variables = { odd = "a\"'\\(\n" }, min = 1, duration = 0, every = "100ms",
    }, function() ctx:step("stop", function() host:run { "systemctl", "stop", "shop" } end) end)
  end }
END
on dk1 'sed -i s/250ms/4s/ /run/prometheus.yml; systemctl kill --signal=HUP prometheus'
# The reload marks the series as stale until their first slow scrape.
wait_until has_result 'count(up == 1 and count_over_time(up[6s]) <= 2) == 2'
long run instant.lua
exits 2 "a good sample from before the change does not count"
mentions 'up{instance="node1:8081", job="shop"} is 0, below the minimum 1'
finish
