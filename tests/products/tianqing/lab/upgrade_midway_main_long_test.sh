#!/usr/bin/env bash
# opshost is killed while the installer of an upgrade works: the installer goes on, and a resume takes its end. The check of
# the platform is left out, because es fails and nobody needs it.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/upgrade.sh"

lab() { "$LAB_COMMAND" "$1" tianqing "$2" >/dev/null; }
lab break es-fails
lab break installer-waits
"$OPSHOST" run --inventory "$LAB_TIANQING_INVENTORY" --yes --answers answers.json tianqing.upgrade --target tianqing \
  "${upgrade[@]}" >killed.txt 2>&1 &
pid=$!
wait_for_installer
holds "the installer works" installs
{ kill -KILL "$pid" && wait "$pid"; } 2>/dev/null || true
# The installer ends only once the resume has begun.
is_resumed() { grep -q '"k":"session"' "$OPSHOST_STATE/runs/$(last_run)/journal.jsonl"; }
(wait_until is_resumed && lab mend installer-waits) &
long resume --yes --answers answers.json last
exits 0 "a resume"
same "the images" "$new_images" "$(images)"
same "installations" 1 "$(installations)"
same "lines without the check" 1 "$(on app1 'grep -c -- "execute.type=k8s --paas.check=false --template" /qaxdata/cli/10.7.0.2800/tq_paas/skylar/skylar_linuxserver_client/plan_client/update.sh')"
finish
