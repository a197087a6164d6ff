#!/usr/bin/env bash
# A secret of fewer than 6 characters is masked where people read it. It refuses nothing, and no resume or undo gets a
# masked value.
# shellcheck disable=SC2016  # for shells of the runs
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state SHORT=Zq7x1 LONG=hunter2-example
unset CI
nowhere() { ! grep -rF -- "$1" state "$TMPDIR/stdout" "$TMPDIR/stderr"; }
readonly SECRETS='local _, _ = ops.secret.env "SHORT", ops.secret.env "LONG"'

on_terminal eval "$SECRETS"' print "Zq7x1 (Zq7x1) aZq7x1 Zq7x12 Zq7x1_" io.write "Zq7x1" io.write "b\n"'
exits 0 "whole words at a terminal"
prints $'*** (***) aZq7x1 Zq7x12 Zq7x1_\nZq7x1b'
run eval "$SECRETS"' print "Zq7x1" ops.print_stderr "Zq7x1"'
exits 0 "data in a file"
prints Zq7x1
says <<<'***'

rm -rf state
echo 'local machine, ops = require "local", require "ops" '"$SECRETS"'
  machine.run { "printenv", "SHORT" } machine.run { "sh", "-c", "echo bad: $SHORT >&2; exit 1" }' >s.lua
run run --json s.lua
exits 2 "a script's command fails"
holds "its error, JSON and journal" nowhere Zq7x1

procedure_2 "$SECRETS"' ctx:log("the word " .. os.getenv "SHORT")
  ctx:step("s", { run = function() machine.run { "sh", "-c", "echo $SHORT; echo bad: $SHORT >&2; exit 1" } end })'
mkdir state
run plan p.lua
holds "a plan" nowhere Zq7x1
run run --json --verbose --events "$PWD/events" --log "$PWD/log.json" p.lua
exits 2 "a step fails"
mv events log.json state
holds "its report, JSON, events, log and journal" nowhere Zq7x1

procedure_2 "$SECRETS"'
  local user = ctx:fact("user", function() return "Zq7x1" end)
  local _, failure = ctx:try("try", function() machine.read { "sh", "-c", "echo $SHORT; exit 1" } end, { "local.exit" })
  ctx:step("write", {
    run = function()
      local _, caught = pcall(machine.run, { "sh", "-c", "echo $SHORT; exit 1" })
      local result = machine.run { "echo", user }
      sh "first"
      sh(user .. "+" .. failure.detail.stdout:sub(1, -2) .. "+" .. caught.detail.stdout:sub(1, -2) .. "+" .. result.stdout:sub(1, -2))
      return user
    end,
    undo = function() sh("undo-" .. user) end })
  ctx:step("last", { run = function() sh "last" end, needs_no_undo = true })'
fails_at first
run resume last --answer write=retry
exits 0 "a resume gets facts, results and caught errors with the word"
run resume last --rollback --yes
exits 0 "and so does an undo"
logged "first Zq7x1+Zq7x1+Zq7x1+Zq7x1 last undo-Zq7x1"

for use in 'failure.detail.stdout:1' 'failure.detail.stderr .. failure.detail.exit_code:0'; do
  procedure_2 "$SECRETS"'
    local _, failure = ctx:try("try", function() machine.read { "sh", "-c", "echo $LONG; printf %s \"***\" >&2; exit 1" } end, { "local.exit" })
    ctx:step("first", { run = function() sh "first" end, repeatable = true })
    ctx:step("write", { run = function() machine.write_file("written", '"${use%:*}"') end })'
  fails_at first
  run resume last
  exits "${use##*:}" "a resume reads ${use%:*} of an error with a long secret"
  [[ $status == 0 ]] && continue
  holds "nothing was written" test ! -e written
  mentions 'the script uses detail.stdout of a recorded error, which the journal has only with *** in place of a secret. Use the error'"'s"' code or message, or read that value again, then resume with --edited [procedure.no_value]'
done
same "the exact fields" '***1' "$(cat written)"
finish
