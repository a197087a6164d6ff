#!/usr/bin/env bash
# A pasted short command of several lines runs as a whole.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/screen.sh"
export OPSHOST_STATE=$PWD/state
echo 'here ansible_connection=local' >shop.ini
chmod go-w shop.ini
printf '%s\n' ":sh here echo one \\" two ':sql missing DELETE FROM t' 'WHERE id = 1' >lines.txt

open_screen 100 30 repl -i shop.ini --incident paste
prompts
pastes lines.txt
sees 'WHERE id = 1'
keys Enter
sees 'here: one two'
sees 'there is no host "missing"'
holds "the statement has its WHERE" grep -qrF 'DELETE FROM t\nWHERE id = 1' state/incidents

# This terminal does not mark pasted text, so each line ends with Enter.
TERM=dumb on_terminal repl -i shop.ini --incident unmarked <lines.txt
holds "the shell line is whole" grep -qF 'here: one two' "$TMPDIR/stdout"
holds "the statement is whole" grep -qrF 'DELETE FROM t\nWHERE id = 1' state/incidents/unmarked

# Without a line editor, a statement ends with a semicolon.
sed '$s/$/;/' lines.txt | script -qec "$(printf '%q' "$OPSHOST") repl -i shop.ini --incident plain 2>errors" /dev/null >/dev/null
holds "also without an editor" grep -qrF 'DELETE FROM t\nWHERE id = 1;' state/incidents/plain
finish
