# shellcheck shell=bash
# Sourced after site.sh: runs that the scripts of commit 8b391838 begin, and the present ones continue. The test defines
# `upgrade` (a procedure with its parameters), `state` (prints that of the site), and `reset` (after a finished upgrade).
# CUT_STEPS="3 17" selects some steps, to repeat a failure. RELEASED_OPSHOST names a binary of that commit to begin with.
source "$OPSHOST_SOURCE/tests/support/released_plan.sh"
mkdir old
if ! git -c safe.directory='*' -C "$OPSHOST_SOURCE" archive 8b391838:scripts hotdb shared | tar -xC old; then
  echo "skipped: this clone lacks the commit 8b391838"
  exit 77
fi
cp "${BASH_SOURCE[0]%/*}/cut.lua" old
sed -i 's/^  run = run,/  run = require("cut")(run),/' old/hotdb/{upgrade,pair}/*.lua
echo '{ "backup tasks": "none" }' >answers.json
# The old scripts work only with these behaviours.
switch_on quick-start ignores-address starts-in-folder
upgrade=()

# begin_old NUMBER: a run of the old scripts that is killed in this step. Fails if the run has fewer steps.
# shellcheck disable=SC2154  # status and failures are those of cli.sh
begin_old() {
  rm -rf state
  # shellcheck disable=SC2016  # for the inner shell
  local command=(-c 'OWN_PID=$$ exec "$@"' bash "${RELEASED_OPSHOST:-$OPSHOST}" run --scripts old
    --inventory "$LAB_HOTDB_INVENTORY")
  { CUT=$1 OPSHOST=bash long "${command[@]}" --yes --answers answers.json "${upgrade[@]}"; } 2>/dev/null
  ((status != 0 || $1 == 1)) || return 1
  exits 137 "step $1, $(grep '^cut in' "$TMPDIR/stdout")"
  ((failures == 0))
}
resume_new() { long resume --scripts "$OPSHOST_SOURCE/scripts" --edited --yes --answers answers.json last "$@"; }

# resumes STATE [FIRST STRIDE]: a run that was cut in each step ends in this state. The site stays upgraded.
resumes() {
  local number needs_reset=
  for number in ${CUT_STEPS:-$(seq "${2:-${TEST_PART:-1}}" "${3:-${TEST_PARTS:-1}}" 99)}; do
    [[ -z $needs_reset ]] || reset
    needs_reset=1
    begin_old "$number" || break
    resume_new
    exits 0 "resumed"
    same "the site" "$1" "$(state)"
  done
}

# rolls_back: the rollback of a run that was cut in each step restores the state. The test may define
# `before_rollback`, `after_rollback` and LAST_STEP.
before_rollback() { :; }
after_rollback() { :; }
rolls_back() {
  local number before
  before=$(state)
  for number in ${CUT_STEPS:-$(seq "${TEST_PART:-1}" "${TEST_PARTS:-1}" "${LAST_STEP:-99}")}; do
    begin_old "$number" || break
    before_rollback
    resume_new --rollback
    exits 0 "rolled back"
    after_rollback
    same "the site" "$before" "$(state)"
  done
}

# follows_old_plan STATE
follows_old_plan() {
  rm -rf state plan.json
  OPSHOST=${RELEASED_OPSHOST:-$OPSHOST} long plan --scripts old \
    --inventory "$LAB_HOTDB_INVENTORY" --answers answers.json --save plan.json "${upgrade[@]}"
  exits 10 "a plan of the old scripts"
  remove_inputs_from_plan plan.json
  long run --inventory "$LAB_HOTDB_INVENTORY" --yes --answers answers.json --as-planned plan.json "${upgrade[@]}"
  exits 0 "the present scripts follow it"
  same "the site" "$1" "$(state)"
}

# For compute nodes.
schema() { config_sql hotdb1 'SELECT MAX(version) FROM hotdb_schema_version'; }
reset_schema() {
  config_sql hotdb1 'DELETE FROM hotdb_schema_version WHERE version = "2.5.4"; ALTER TABLE hotdb_config_info DROP IF EXISTS changed_at'
}
# stop_new HOST...: a rollback of the config database is refused while the new version serves.
stop_new() {
  local host
  for host; do
    on "$host" '! grep -qs 2.5.4 /usr/local/hotdb/hotdb-server/release || /opt/lab/hotdb/component hotdb-server stop' >/dev/null
  done
}
# undo_finished: a `reset` by the rollback of the finished run.
undo_finished() {
  before_rollback
  resume_new --rollback
  exits 0 "rolled back after its end"
}
