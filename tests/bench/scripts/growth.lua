-- Measures whether parsers and text functions take linear time. Each row is the CPU time per unit of a large input,
-- divided by that of a small input: 1 is linear, and FACTOR is quadratic. Needs --unsafe-lua.
local data = require "data"
local forms = require "cli.secrets.forms"
local inventory = require "ops.inventory"
local machine = require "local"
local secret = require "ops.secret"
local text = require "ops.text"

local FACTOR = 16
-- Above 1, because a large input does not fit into the processor's caches.
local TARGET = 3
local TOLERANCE = 1.3
-- Long enough to include garbage collections, and many ticks of a coarse clock.
local SAMPLE_SECONDS = 0.3

local function seconds_per_call(call, input)
  collectgarbage()
  local began, calls = os.clock(), 0
  repeat
    call(input)
    calls = calls + 1
  until os.clock() - began >= SAMPLE_SECONDS
  return (os.clock() - began) / calls
end

local missed = {}

local function row(name, size, make_input, call)
  local small = seconds_per_call(call, make_input(size))
  local large = seconds_per_call(call, make_input(size * FACTOR))
  local ratio = large / small / FACTOR
  print(("%9.3f ms %9.3f ms %6.2f x  %s"):format(small * 1000, large * 1000, ratio, name))
  if ratio > TOLERANCE * TARGET then missed[#missed + 1] = name end
end

-- `count` copies of the template, each with its number in place of "#".
local function numbered(template, count)
  local copies = {}
  for i = 1, count do copies[i] = template:gsub("#", i) end
  return table.concat(copies)
end

local function repeated(part) return function(bytes) return part:rep(bytes / #part) .. "@" end end
local function blanks(count) return "a" .. (" "):rep(count) .. "b" end

-- Scripts cannot call the filter that all output passes through.
local function output_filter()
  for i = 1, math.huge do
    local name, value = assert(rawget(debug, "getupvalue")(require, i))
    if name == "native" then return value.redact end
  end
end

print(("%12s %12s %8s  target %g x"):format("small input", FACTOR .. " times", "per unit", TARGET))
row("hosts of an inventory", 20, function(racks) return numbered("[rack#]\nnode#-[1-100] user=ops\n", racks) end,
  function(ini) inventory.parse(ini, { format = "ini" }):names("node1*,!node1-*") end)
row("merged YAML maps", 3000, function(count)
  return "a: &a\n" .. numbered("  k#: #\n", count) .. "b:\n  <<: *a\n" .. numbered("  j#: #\n", count)
end, data.from_yaml)
row("text.lines", 10000, repeated "x", text.lines)
row("text.trim", 10000, blanks, text.trim)
row("text.fields", 10000, blanks, function(line) text.fields(line, { most = 1 }) end)
row("text.columns", 100, function(count) return ("a  "):rep(count) .. "\n" .. ("b  "):rep(count) .. "\n" end,
  text.columns)
row("text.diff of a long line", 10000, repeated "x", function(line) text.diff(line, line .. "y") end)
row("text.diff without a common line", 5000,
  function(count) return { numbered("a#\n", count), numbered("b#\n", count) } end,
  function(texts) text.diff(texts[1], texts[2]) end)
row("local.edit of a long line", 10000, repeated "x", function(line)
  machine.write_file("edited", line)
  machine.edit("edited", function(before) return before .. "y" end)
end)

-- The rows have numbers, because the output would mask these texts.
for i, part in ipairs(forms.unfinished) do
  row("secret.mask, text " .. i, 1000, repeated(part), secret.mask)
end
for i, part in ipairs { "identifiedwith", "identified by ", "identified with x", "password=", "IDENTIFIED/*",
  "set password ", "password='", "identified \n", "password=\\'", "\"psk='", "\\", '"password":"', "password=env:" } do
  row("output filter, text " .. i, 65536, repeated(part), output_filter())
end

if missed[1] then error(("more than %g times the target: %s"):format(TOLERANCE, table.concat(missed, "; ")), 0) end
