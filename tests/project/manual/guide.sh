# shellcheck shell=bash
# Sourced after cli.sh by the tests that run the command lines of the guides.
source "$OPSHOST_SOURCE/tests/cli/commands/help_examples.sh"
export OPSHOST_STATE=$PWD/state

# guide [PLACEHOLDER VALUE]...: runs the lines of stdin. Each is an exit code, and a command exactly as a guide has it.
guide() {
  local code line i pairs=("$@")
  while read -r code line; do
    for ((i = 0; i < $#; i += 2)); do line=${line//"${pairs[i]}"/${pairs[i + 1]}}; done
    OPSHOST=bash run -c "$line" </dev/null
    exits "$code" "$line"
  done
}
