#!/usr/bin/env bash
# The installer of an upgrade ends in the middle: it is not started again unasked, and the message says what has changed.
# What an upgrade refuses before that.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/upgrade.sh"

long run --until 05:00 --inventory "$LAB_TIANQING_INVENTORY" tianqing.upgrade --target tianqing "${upgrade[@]}"
exits 5 "--until would end the installer"
LAB_TIANQING_PASSWORD='' procedure run upgrade "${upgrade[@]}"
exits 2 "no password"
cp "$LAB_TIANQING_PACKAGE" tianqing-server_10.7.0.2704.tar.gz
procedure run upgrade "${upgrade[@]:2}" --package tianqing-server_10.7.0.2704.tar.gz
refusal "another package" \
  'tianqing-server_10.7.0.2704.tar.gz <*>10.7.0.2800<*>target_version = "10.7.0.2704"<*> [procedure.refused]'
procedure run upgrade "${upgrade[@]:2}"
refusal "no package" "no package was given with --package, and /qaxdata/cli/10.7.0.2800 does not exist [procedure.refused]"
jq '. + {"way back": "nothing"}' answers.json >more.json && mv more.json answers.json
procedure run upgrade "${upgrade[@]}"
exits 3 "no way back"
holds "somebody has to type that" grep -qF 'Without snapshots and without a backup, a failed upgrade leaves the site down' "$TMPDIR/stderr"
jq '. + {"no way back": "no way back"}' answers.json >more.json && mv more.json answers.json

# Without the lab's hooks the run stops behind its checks, which are old when it is resumed. The resume adds site.lua.
OPSHOST_SCRIPTS=${OPSHOST_SCRIPTS/":$LAB_TIANQING_SCRIPTS"/} procedure run upgrade "${upgrade[@]}"
exits 3 "nobody has switched the clients' updates off"
kubectl cordon node2 >/dev/null
long resume --edited --yes --answers answers.json last
exits 5 "a node that takes no pods any more"
holds "it is the guard" grep -qF 'the guard "all nodes take pods" does not allow' "$TMPDIR/stderr"
holds "it says why" grep -qF 'node2: it takes no new pods (cordoned)' "$TMPDIR/stderr"
same "installations" 0 "$(installations)"
kubectl uncordon node2 >/dev/null

"$LAB_COMMAND" break tianqing installer-ends >/dev/null
long resume --yes --answers answers.json last
exits 2 "the installer ends"
holds "it says why" grep -qE 'the installer did not finish: .* ended with exit code 3; .*no space left on device' "$TMPDIR/stderr"
holds "it says what has changed" grep -qxF 'deployment/edge2 in default: image of edge2: tianqing/edge2:10.6.0.2600 -> tianqing/edge2:10.7.0.2800' "$TMPDIR/stderr"
"$LAB_COMMAND" mend tianqing installer-ends >/dev/null
long resume --yes --answers answers.json last
exits 3 "a resume asks before it would start it again"
long resume --yes --in-doubt retry last
exits 3 "the general answer is not enough"
holds "it is the library's question" grep -qF 'run the installer/retry 1=the vendor agrees' "$TMPDIR/stderr"
long resume last --rollback
exits 5 "a rollback does not make the old sabre again beside a new one"
holds "it says why" grep -qF 'passed the point of no return "installer": only snapshots or the vendor' "$TMPDIR/stderr"
long abandon last --reason "begun anew"
exits 0 "the run is given up"
for name in darwin-cdn edge2 proxy-pp; do kubectl rollout status "deployment/$name" --timeout 20s >/dev/null; done
# A resume uses the scripts of its run, so this run starts without the lab's hooks.
OPSHOST_SCRIPTS=${OPSHOST_SCRIPTS/":$LAB_TIANQING_SCRIPTS"/} procedure run upgrade "${upgrade[@]}" --current 10.6.0.2600
exits 3 "a new run asks, too"
holds "it says why" grep -qF 'The installer of 10.7.0.2800 has begun here before; its log is /qaxdata/cli/10.7.0.2800/tq_saas/install_saas.log on app1.' "$TMPDIR/stderr"

# It goes on, and stops right before the installer. The list of workloads of before the first attempt stays.
kept() { on app1 cat /qaxdata/cli/10.7.0.2800/workloads_before_upgrade.json; }
first_list=$(kept)
holds "the list is of before the first attempt" grep -qF 'tianqing/edge2:10.6.0.2600' <<<"$first_list"
jq '. + {"second installation": "the vendor agrees"}' answers.json >more.json && mv more.json answers.json
OPSHOST_SCRIPTS=${OPSHOST_SCRIPTS/":$LAB_TIANQING_SCRIPTS"/} long resume --yes --answers answers.json last
exits 3 "nobody has switched the clients' updates off"
kubectl cordon node2 >/dev/null
long resume --edited --yes --answers answers.json last
exits 5 "the guard right before the installer"
holds "it is the guard" grep -qF 'the guard "all nodes take pods" does not allow' "$TMPDIR/stderr"
same "the list of workloads" "$first_list" "$(kept)"
same "installations" 1 "$(installations)"
finish
