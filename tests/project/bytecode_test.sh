#!/usr/bin/env bash
# The bytecode of the built-in Lua behaves as its source does, and never takes the place of a user's file.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

cat >compare.lua <<'LUA'
local compile = dofile(os.getenv "OPSHOST_SOURCE" .. "/tools/embed/bytecode.lua")
local ITEMS = { "1", "'s'", "nil", "x", "none", "a = x", "b = nil", "c = none", "d = false", "[9] = 1", "..." }

local function describe(result)
  local fields = {}
  for key, value in pairs(result) do table.insert(fields, key .. "=" .. tostring(value)) end
  table.sort(fields)
  return ("length %d: %s"):format(#result, table.concat(fields, " "))
end

math.randomseed(1)
for _ = 1, 3000 do
  local items = {}
  for index = 1, math.random(12) do items[index] = ITEMS[math.random(#ITEMS)] end
  local source = ("return (function(x, none, ...) return { %s } end)(7, nil, 8, 9)"):format(table.concat(items, ", "))
  local parsed = describe(load(source)())
  local loaded = describe(load(compile(source, "=case"), "=case", "b")())
  if parsed ~= loaded then error(("%s gives %s, and its bytecode %s"):format(source, parsed, loaded)) end
end
print(select(2, pcall(load(compile("local count\n\nreturn count + 1", "@a.lua")))))
print(select(2, compile("\nreturn +", "@b.lua")))
LUA
same "table constructors, line numbers and names" \
  "a.lua:3: attempt to perform arithmetic on local 'count' (a nil value)
b.lua:2: unexpected symbol near '+'" "$(luajit compare.lua)"

mkdir -p scripts/triage/lib
echo 'print "our own"' >scripts/triage/lib/format.lua
run run scripts/triage/lib/format.lua
prints "our own"
echo 'require "triage.lib.format"' >main.lua
run run --scripts scripts main.lua
prints "our own"

luajit -b -t raw -e 'print "bytecode"' scripts/triage/lib/format.lua
run run --scripts scripts main.lua
holds "a user's bytecode is refused" test "$status" != 0
same "its output" "" "$(cat "$TMPDIR/stdout")"
finish
