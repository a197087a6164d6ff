# shellcheck shell=bash
# Sourced after cli.sh: opshost at a terminal of a given size, and what a person sees there.
#
#   open_screen 80 24 repl          runs opshost in a terminal of 80 columns and 24 rows
#   enters 'x = 1'                  waits for a prompt or a question, and types the line and Enter
#   prompts                         waits for a prompt or a question with nothing typed behind it
#   types 'x = 1'                   types the text, without waiting
#   keys Enter C-r                  presses keys, by their names for tmux
#   pastes FILE                     pastes the file's text, marked as terminals do
#   resizes 40 24
#   shows 'what' <<'END' ... END    waits for this whole screen, without blanks at the ends of rows and empty rows below
#   shows_kept NAME                 the same for the screen in tests/cli/screens/NAME; SCREENS=write makes that file again
#   sees 'text'                     waits until the text is on the screen
#   completes 'text'                presses Tab for names that a server knows, and waits until the text is on the screen
#
# Call `prompts` between Enter or Ctrl-C and the next key. Earlier keys count as pasted, are edited by the terminal
# itself, or end with the cancelled line. `sees` is no such wait: typed and older text satisfy it, too.
command -v tmux >/dev/null || {
  echo "skipped: tmux is missing"
  exit 77
}

# For sed: what differs from run to run in a picture, its recap and the messages around it.
# shellcheck disable=SC2034  # for the tests
readonly SAME_EACH_TIME='s/ +([0-9]+m)?[0-9.]+s$/ TIME/; s/[0-9]{8}-[0-9]{6}-[0-9]{3}/RUN/g; s/^[0-9:]{8} /HH:MM:SS /
s/  failed +time$/  failed  time/'

screens=0
in_tmux() { tmux -S "$TMPDIR/screen$screens" -f /dev/null "$@"; }
# kill_session ID: succeeds once no process of that session runs.
kill_session() { ! pkill -KILL --session "$1" --runstates R,S,D,T,t; }
# kill-server only hangs up. The programs would go on to write their history and journal while the folder is removed.
close_screen() {
  local session
  session=$(in_tmux display-message -p '#{pane_pid}' 2>/dev/null) || return 0
  [[ -z $session ]] || wait_until kill_session "$session"
  in_tmux kill-server 2>/dev/null || true
}
trap close_screen EXIT

# open_terminal COLUMNS ROWS COMMAND...: without a status line, so that the command has this size from its start.
open_terminal() {
  local line
  close_screen
  screens=$((screens + 1))
  printf -v line '%q ' exec env TERM=screen-256color "${@:3}"
  in_tmux set -g status off ';' new-session -d -x "$1" -y "$2" "$line"
}
open_screen() { open_terminal "$1" "$2" "$OPSHOST" "${@:3}"; }

# awaits COMMAND...: as wait_until; a failure shows the screen.
awaits() {
  wait_until "$@" && return
  screen
  return 1
}

types() { in_tmux send-keys -l -- "$1"; }
keys() { in_tmux send-keys "$@"; }
pastes() { in_tmux load-buffer "$1" ';' paste-buffer -p -r; }

# tmux wraps its rows anew at once, and tells the program later.
has_size() { [[ $(stty -F "$(in_tmux display-message -p '#{pane_tty}')" size) == "$2 $1" ]]; }
resizes() {
  in_tmux resize-window -x "$1" -y "$2"
  awaits has_size "$1" "$2"
}

without_blanks() { sed 's/ *$//' | awk '{ rows[NR] = $0; if ($0 != "") last = NR } END { for (i = 1; i <= last; ++i) print rows[i] }'; }
# Drops the warning that only says how slow this build is, however many rows it takes.
without_slow_warning() {
  awk '{ rows[NR] = $0 }
    END {
      for (i = 1; i <= NR; ++i) {
        text = ""
        for (j = i; j <= NR && j < i + 8; ++j) {
          text = text rows[j]
          gsub(/ /, "", text)
          if (text ~ /^[0-9:]+warning:[^:]*:?[0-9]*hasrunfor100mswithoutwaiting;nootherfibercanrunmeanwhile$/) break
        }
        if (j <= NR && j < i + 8 && rows[i] != "") i = j; else print rows[i]
      }
    }'
}
# captured [FLAG...]: the rows of the terminal; the flags are those of capture-pane.
# shellcheck disable=SC2120  # tests have flags
captured() { in_tmux capture-pane -p "$@" | without_slow_warning | without_blanks; }
screen() { captured; }
# With the sequences for colours.
coloured_screen() { in_tmux capture-pane -p -e | without_blanks; }

# No pipe: under pipefail it fails if grep ends before the screen is written.
has() { [[ $(screen) == *"$1"* ]]; }
sees() { holds "the screen has: $1" awaits has "$1"; }

cursor_row() {
  in_tmux display-message -p '#{cursor_y}' ';' capture-pane -p | awk 'NR == 1 { row = $0 + 2 } NR == row { sub(/ +$/, ""); print }'
}
# Of the shell, of the prompt, of a further line there, and of questions.
readonly PROMPT_ROW='^(\$|[^ ]*>|[^ ]+ repair>| *>>|.*\[y/N\]|.*/.*\?)$'
is_prompting() { [[ $(cursor_row) =~ $PROMPT_ROW ]]; }
# Not the cursor's row, which is empty behind a text that ends in the last column.
is_typing() {
  local row
  row=$(captured | tail -n 1)
  [[ -n $row && ! $row =~ $PROMPT_ROW ]]
}
prompts() { awaits is_prompting; }

# Enter is pressed when the text is shown. So the next empty prompt is a new one.
enters() {
  prompts
  types "$1"
  awaits is_typing
  keys Enter
}

row_ends_with() { [[ $(cursor_row) == *"$1" ]]; }
row_ends_without() { ! row_ends_with "$1"; }
# Returns when Tab has done its work. One key may wait behind a Tab; with more it counts as pasted.
tabs() {
  keys Tab '~'
  awaits row_ends_with '~'
  keys BSpace
  awaits row_ends_without '~'
}
# Tab completes nothing if the server takes more than a moment, as on a busy machine. A person presses it again, too.
is_completed() { tabs && has "$1"; }
completes() { holds "Tab leads to: $1" awaits is_completed "$1"; }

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
