# shellcheck shell=bash
# Sourced by the tests that change roles under a writing client.
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/checks.sh"

# begin_writing: the application inserts into app.written on whichever server takes it, and notes each success.
begin_writing() {
  replicated 'CREATE TABLE app.written (id INT PRIMARY KEY)'
  echo -n >acknowledged
  resume_writing
}
resume_writing() {
  rm -f stop_writing
  (
    id=$(($(tail -n 1 acknowledged) + 1000)) host=1
    while [[ ! -e stop_writing ]] && kill -0 $$ 2>/dev/null; do
      id=$((id + 1))
      if as_app "db$host" -e "INSERT INTO written VALUES ($id)" 2>/dev/null; then echo "$id" >>acknowledged; else host=$((host % 3 + 1)); fi
      sleep 0.2
    done
  ) &
  writer=$!
  has_written
}
has_lines() { (($(wc -l <acknowledged) >= $1)); }
# has_written: waits for a further acknowledged write.
has_written() { wait_until has_lines $(($(wc -l <acknowledged) + 2)); }
lacks_no_write() { [[ -z $(comm -23 <(sort acknowledged) <(q "$1" 'SELECT id FROM app.written' | sort)) ]]; }
# end_writing HOST...: these have every acknowledged write.
end_writing() {
  has_written
  touch stop_writing
  wait "$writer"
  for host; do holds "$host has every acknowledged write" wait_until lacks_no_write "$host"; done
}
# is_healthy WHAT
is_healthy() {
  wait_until has_no_finding || true
  exits 0 "healthy $1"
}
has_no_finding() { ha status && [[ $status == 0 ]]; }
source_of() { replica_status "$1" '(Master|Source)_Host' | sed 's/^10.93.0.1/db/'; }

# killed_everywhere PREPARE CHECK PROCEDURE [ARGUMENT...]: kills the run at points from its start to its end, and resumes.
killed_everywhere() {
  local points point
  "$1"
  rm -f points
  OPSHOST_KILL_LOG=$PWD/points ha "${@:3}" --yes
  "$2"
  points=$(wc -l <points)
  for point in $(seq $((points / 3)) $((points / ${KILLS:-9} + 1)) $((points - 2))); do
    "$1"
    OPSHOST_KILL_AT=$point ha "${@:3}" --yes 2>/dev/null
    [[ $status != 0 ]] || { "$2" && continue; }
    long resume last --yes
    accept_finished_run
    exits 0 "$3, killed at point $point of $points"
    "$2"
  done
}
