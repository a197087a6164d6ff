# shellcheck shell=bash
# Sourced after screen.sh: a shell at a terminal of a given size, for what opshost leaves there when it ends or is stopped.
#
#   open_shell 80 24      opens it; `opshost` is the binary to test
#   is_back               the shell waits for a line again, after `enters`

open_shell() { open_terminal "$1" "$2" 'PS1=$ ' "PATH=$(dirname "$OPSHOST"):$PATH" bash --norc --noprofile -i; }

is_back() { [[ $(cursor_row) == '$' ]]; }
