# shellcheck shell=bash
# Sourced after cli.sh: opshost at a terminal of a given size, and what a person sees there.
#
#   open_screen 80 24 repl          runs opshost in a terminal of 80 columns and 24 rows
#   types 'x = 1'                   types the text
#   keys Enter C-r                  presses keys, by their names for tmux
#   pastes FILE                     pastes the file's text, marked as terminals do
#   resizes 40 24
#   shows 'what' <<'END' ... END    waits for this whole screen, without blanks at the ends of rows and empty rows below
#   shows_kept NAME                 the same for the screen in tests/cli/screens/NAME; SCREENS=write makes that file again
#   sees 'text'                     waits until the text is on the screen
command -v tmux >/dev/null || {
  echo "skipped: tmux is missing"
  exit 77
}

# For sed: what differs from run to run in a picture, its recap and the messages around it. The last rule is for a
# warning that only says how slow this machine is just now; it may take two rows.
# shellcheck disable=SC2034  # for the tests
readonly SAME_EACH_TIME='s/ +([0-9]+m)?[0-9.]+s$/ TIME/; s/[0-9]{8}-[0-9]{6}-[0-9]{3}/RUN/g; s/^[0-9:]{8} /HH:MM:SS /
/ has run for 100 ms/ { /meanwhile$/!N; d }'

screens=0
in_tmux() { tmux -S "$TMPDIR/screen$screens" -f /dev/null "$@"; }
close_screen() { in_tmux kill-server 2>/dev/null || true; }
trap close_screen EXIT

open_screen() {
  local line
  close_screen
  screens=$((screens + 1))
  printf -v line '%q ' exec "$OPSHOST" "${@:3}"
  in_tmux new-session -d -x "$1" -y "$2" "export TERM=screen-256color; $line" ';' set -g status off
  in_tmux resize-window -x "$1" -y "$2"
}

types() { in_tmux send-keys -l -- "$1"; }
keys() { in_tmux send-keys "$@"; }
pastes() { in_tmux load-buffer "$1" ';' paste-buffer -p -r; }
resizes() { in_tmux resize-window -x "$1" -y "$2"; }

without_blanks() { sed 's/ *$//' | awk '{ rows[NR] = $0; if ($0 != "") last = NR } END { for (i = 1; i <= last; ++i) print rows[i] }'; }
screen() { in_tmux capture-pane -p | without_blanks; }
# With the sequences for colours.
coloured_screen() { in_tmux capture-pane -p -e | without_blanks; }

has() { screen | grep -qF -- "$1"; }
sees() { holds "the screen has: $1" wait_until has "$1"; }

is_shown() { [[ $(screen) == "$1" ]]; }
shows() {
  local expected
  expected=$(cat)
  what=$1
  checks=$((checks + 1))
  if wait_until is_shown "$expected" >/dev/null; then
    printf 'ok      %s\n' "$what"
  else
    not_ok "another screen"
    diff -u --label expected --label seen <(printf '%s\n' "$expected") <(screen) || true
  fi
}

# With SCREENS=write the screen is taken as it is now, so wait for its last line first.
shows_kept() {
  local file=$OPSHOST_SOURCE/tests/cli/screens/$1
  [[ ${SCREENS:-} != write ]] || screen >"$file"
  shows "$1" <"$file"
}
