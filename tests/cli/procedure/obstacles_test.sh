#!/usr/bin/env bash
# A rollback finds its obstacles before its first change, and one answer covers all of them.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/procedure/obstacles.sh"

# Another tool has rewritten a file on all hosts.
deployed ""
rewrite
run plan --rollback --page last
exits 10 "the plan with obstacles"
same "the obstacles in the plan" 3 "$(grep -c '! obstacle: ' "$TMPDIR/stdout")"
run resume last --rollback --json
exits 2 "a rollback without an answer"
same "the error" 'ensure.changed c/conf b/conf a/conf' \
  "$(jq -r '[.error.code, .error.detail.obstacles[].what] | join(" ")' "$TMPDIR/stdout")"
untouched
state "done"
run plan --rollback --obstacles keep --page last
same "what the plan keeps" 3 "$(grep -c 'keeps ./conf: it has changed since the step' "$TMPDIR/stdout")"
run resume last --rollback --obstacles keep
exits 7 "a rollback that keeps them"
versions "1 1 1"
confs "foreign-a foreign-b foreign-c"
logged "restart-c restart-b restart-a"
state rolled_back
shown .unfinished false

deployed ""
rewrite
rm b/conf
run resume last --rollback --obstacles restore
exits 0 "a rollback that restores them"
confs "old old old"
saved conf "foreign-a foreign-c"

# Housekeeping has deleted the previous release. No answer removes the running one.
deployed ""
rm -r b/releases/1
run resume last --rollback
exits 2 "a link without its previous target"
said "b/current: its previous target releases/1 no longer exists"
said "b/releases/2: the link b/current points there"
untouched
run resume last --rollback --obstacles restore
exits 7 "restore with a missing release"
versions "1 2 1"
releases "a/releases/1 b/releases/2 c/releases/1"

# An automatic rollback asks nothing.
options=(--on-failure rollback)
deploy "$(fails_after 'echo foreign >b/conf')"
exits 2 "an automatic rollback with a rewritten file"
versions "1 1 1"
confs "old foreign old"
said "cannot restore b/conf: it has changed since the step"
: >log
run resume last --rollback --obstacles restore
exits 0 "the decision afterwards"
confs "old old old"
logged "restart-b"

finish
