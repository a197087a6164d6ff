#!/usr/bin/env bash
# The HotDB examples of docs/guides/customising.md, each with an upgrade that fails and is rolled back.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/guide_example.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

FOLDER=/usr/local/hotdb/hotdb-server
mkdir own
export OPSHOST_SCRIPTS=$PWD/own${OPSHOST_SCRIPTS:+:$OPSHOST_SCRIPTS}
switch_on quick-start
"$LAB_COMMAND" break hotdb new-version-fails hotdb2 >/dev/null
on hotdb2 "mkdir -p /opt/site && echo ours >$FOLDER/conf/site.jks &&
  printf '#!/bin/sh\necho stop >>/opt/site/calls\nexec sh $FOLDER/bin/hotdb_server stop\n' >/opt/site/stop-hotdb && chmod +x /opt/site/*"
pair() { echo "$(holder) $(node hotdb1) $(node hotdb2) $(on hotdb2 "cat $FOLDER/conf/site.jks")"; }
before=$(pair)

fails_and_rolls_back() {
  procedure run upgrade.pair --nodes hotdb1,hotdb2 --package "$(package 2.5.4)"
  exits 2 "$1: the new version does not start"
  long resume last --rollback --yes
}

for example in site.jks "DBA agrees" stop-hotdb; do
  guide_example "$example" >own/site.lua
  fails_and_rolls_back "$example"
  exits 0 "its rollback"
  same "the pair" "$before" "$(pair)"
done
same "the site's own stops" stop "$(on hotdb2 'cat /opt/site/calls')"

sed -i 's/run = function(ctx, step)/replace = function(ctx, step) ctx:step("ours", { done = step.done, run = function()/
  s/end },/end }) &/' own/site.lua
fails_and_rolls_back "the same as a replace"
exits 7 "its rollback leaves the node down"
holds "it names the step" grep -qF 'the step "backup/stop the compute node on hotdb2": its' "$TMPDIR/stderr"
on hotdb2 'rm -r /opt/site'
finish
