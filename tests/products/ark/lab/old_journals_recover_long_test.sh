#!/usr/bin/env bash
# The journal of a recovery by the released scripts resumes and rolls back with today's, from each step.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/released.sh"

use_current
usual_answers
lasting_facts ark3 >before.txt
"$LAB_COMMAND" break ark zk-process-dead >/dev/null
cut_at_each_step recover run
same "the site" "$(cat before.txt)" "$(lasting_facts ark3)"
finish
