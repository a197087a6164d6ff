# shellcheck shell=bash
# Sourced by tests/cli after cli.sh: procedures in p.lua, and what is said of their runs.

hide_ids() { sed -Ei "s/[0-9]{8}-[0-9]{6}-[0-9]{3}/RUN/g; s|$PWD|/PWD|g; s|pid [0-9]+|pid 1|g" "$TMPDIR/stdout" "$TMPDIR/stderr"; }

# procedure BODY [FIELDS]: p.lua, whose `run` is that; further fields of its definition. Tests write one
# procedure after another to that file, so an unfinished run does not lock the next one, unless it has hosts.
procedure() {
  local last=', replaceable = true'
  [[ ${2:-} != *param.host* ]] || last=''
  printf '%s\n' 'local machine, ops = require "local", require "ops"' \
    "return require(\"ops.procedure\").define { summary = \"x\", uses = { [\"local\"] = \"destroy\" }, ${2:-}" \
    'run = function(ctx)' "$1" "return machine ~= nil and ops ~= nil end$last }" >p.lua
}

first_line() {
  hide_ids
  alike "stderr's first line" "$1" "$(grep -v -m 1 " other runs are not finished: " "$TMPDIR/stderr")"
}

# procedure_2 BODY [FIELDS]: the same with its lock, and a new state. Its function sh(NAME) runs a command that appends
# NAME to the file `log`, or fails while the file fail-NAME exists, or kills opshost once if kill-NAME does.
procedure_2() {
  rm -rf "$OPSHOST_STATE" log fail-* kill-*
  : >log
  # shellcheck disable=SC2016  # the variables are for the shell of a step
  procedure 'local function sh(name, options)
  return machine.run({ "sh", "-c", [[! test -e "fail-$0" && echo "$0" >>log && echo "$0 is done" &&
    { ! rm "kill-$0" 2>/dev/null || kill -s KILL $PPID; }]], name }, options)
end
'"$1" "${2:-}"
  sed -i '$s/, replaceable = true//' p.lua
}

# logged WORDS: the content of that log.
logged() { same "the log" "$1" "$(xargs <log)"; }
mentions() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }

# fails_at NAME: a run in which that command fails, after which it would work.
fails_at() {
  touch "fail-$1"
  run run p.lua
  exits 2 "the command $1 fails"
  rm "fail-$1"
}
asks() {
  run resume last "${@:2}"
  exits 3 "the resume asks"
  mentions "$1"
}

# all_commands: the last report, and what `show` prints if the report refers to it.
all_commands() {
  local id
  cat "$TMPDIR/stderr"
  id=$(sed -nE 's/.*opshost show ([^ ]+). has more commands.*/\1/p' "$TMPDIR/stderr" | tail -n 1)
  [[ -z $id ]] || "$OPSHOST" show "$id"
}

# answers WORD: runs the first printed command that ends with this answer.
answers() {
  local line
  line=$(all_commands | grep -oE "opshost (resume|cleanup) [0-9].*[= ]$1'?\$" | head -n 1) || true
  holds "it offers $1" test -n "$line"
  eval "run ${line#opshost }"
}
