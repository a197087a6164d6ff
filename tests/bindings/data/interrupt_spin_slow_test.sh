#!/usr/bin/env bash
# A deadline or a signal stops each parser in the middle of a text.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

# Each text is long and ends with a mistake. A parser that gets there raises its own error, before any stop can be raised.
cat >parse.lua <<'LUA'
local data, inventory, machine, ops = require "data", require "ops.inventory", require "local", require "ops"
local READERS = {
  json = { data.from_json, "[", "[],[],[],[],[],[],[],[],[],[],", "?" },
  yaml = { data.from_yaml, "", "- some words that make a line\n", "]" },
  edit_yaml = { data.edit_yaml_all, "", "- some words that make a line\n", "]" },
  xml = { data.edit_xml, "<a>", "<b c='1'>" .. ("&lt;"):rep(12) .. "</b>", "</c>" },
  properties = { data.edit_properties, "", ("name."):rep(6) .. "=" .. ("\\u00e4"):rep(5) .. "\n", "\\u" },
  shell = { data.edit_assignments, "", "# A='\n", "fi" },
  ini = { data.edit_ini, "", "a=1\n", "[" },
  csv = { data.from_csv, "a,b\n", "1,2\n", '"' },
  template = { ops.template.render, "", "{# a #}\n", "{#" },
  inventory = { inventory.parse, "", "host a=1 b=2 c=3 d=4\n", "[" },
}
local read, head, line, mistake = unpack(READERS[ops.args[1]])
local text = head .. line:rep(990000) .. mistake
if ops.args[2] == "deadline" then return ops.deadline("1ms", read, text) end
machine.write_file("begun", "")
read(text)
LUA

for reader in json yaml edit_yaml xml properties shell ini csv template inventory; do
  run run parse.lua "$reader" deadline
  holds "a deadline stops $reader" grep -qF '[deadline.exceeded]' "$TMPDIR/stderr"
done

for signal in INT:130 TERM:143; do
  rm -f begun
  "${WITH_SIGINT[@]}" "$OPSHOST" run parse.lua shell >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" &
  wait_until test -e begun
  kill -s "${signal%:*}" $!
  status=0
  wait $! || status=$?
  exits "${signal#*:}" "SIG${signal%:*} stops a parser"
  holds "  before the end of its text" grep -qF '[interrupted]' "$TMPDIR/stderr"
done

finish
