#!/usr/bin/env bash
# Plans that earlier versions have saved still hold their runs, and allow their rollbacks: version 1 is of commit
# 8b391838. Never save these files again.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state OPSHOST_SCRIPTS=$OPSHOST_SOURCE/tests/cli/plan/plans_of_version_1

# A plan has its folder and absolute paths, so the procedure runs in / and reaches this folder by a descriptor.
work=$PWD
exec 9<.
cd /

run run --as-planned "$OPSHOST_SCRIPTS/files.json" files --workers 9
exits 5 "other content"
holds "is not written" test ! -e "$work/a"
run run --as-planned "$OPSHOST_SCRIPTS/files.json" files --workers 8
exits 0 "the planned run"
same "its files" $'workers = 8\nworkers = 8' "$(cat "$work/a" "$work/b")"
run resume last --rollback --yes
exits 0 "its rollback"
holds "deletes them" test ! -e "$work/a" -a ! -e "$work/b"
run show "$OPSHOST_SCRIPTS/files.json"
exits 0 "its page"
holds "has its calls" grep -q '^The [0-9]* calls that it may send$' "$TMPDIR/stdout"
run run --as-planned "$OPSHOST_SCRIPTS/files.json"
exits 1 "it needs its procedure"
holds "and says so" grep -q 'the plan files.json does not store its command line; give the procedure' "$TMPDIR/stderr"

cp -r "$OPSHOST_SOURCE/tests/cli/plan/plans_of_version_2" "$work/checkout"
cd "$work/checkout"
unset OPSHOST_SCRIPTS
printf 'workers = 4\n' >shop.ini
chmod 644 shop.ini
run show plan.json
holds "version 2 has its diff" grep -qx '      + workers = 8' "$TMPDIR/stdout"
run run --as-planned plan.json
exits 0 "and runs in another checkout"
same "its file" "workers = 8" "$(cat shop.ini)"

# Of commit f468e618: its diffs have no context, a certificate as base64, and the passwords of accounts.
cp "$OPSHOST_SOURCE/tests/cli/plan/certificates/new.crt" .
cp "$OPSHOST_SOURCE/tests/cli/plan/certificates/old.crt" site.crt
printf 'if true; then\n  id bob\n  echo bob:stale | chpasswd\nfi\n' >setup.sh
printf 'a\nb\nusermod -p stale bob\nc\n' >users.sh
chmod 644 site.crt setup.sh users.sh
run run --as-planned accounts.json
exits 0 "a plan with the diffs and masks of format 2"
holds "has made its changes" cmp new.crt site.crt
finish
