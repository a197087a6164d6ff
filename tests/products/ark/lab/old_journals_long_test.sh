#!/usr/bin/env bash
# The journal of a stop by the released scripts resumes and rolls back with today's, from each step.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/released.sh"

use_current
usual_answers
lasting_facts ark3 >before.txt
cut_at_each_step procedure run stop ark1 --writable-side outage
procedure run start ark1
exits 0 "today's start after the released stop"
same "the site" "$(cat before.txt)" "$(lasting_facts ark3)"
finish
