-- Makes the edits of the file ops.args[1] and prints what became of each. Texts are in hex, as they have any encoding.
local data, machine, ops = require "data", require "local", require "ops"

local function from_hex(hex) return (hex:gsub("..", function(byte) return string.char(tonumber(byte, 16)) end)) end
local function to_hex(text) return (text:gsub(".", function(byte) return ("%02x"):format(byte:byte()) end)) end

local results = {}
for i, case in ipairs(data.from_json(machine.read_file(ops.args[1]))) do
  local result, editor = {}, nil
  local _, failure = ops.try(function()
    editor = data[case.open](from_hex(case.text), case.options)
    if case.action == "read" then
      result.got, editor = editor, nil
      return
    end
    if case.action == "set" then editor:set(case.path, case.value) else editor:delete(case.path) end
    if case.action == "set" then result.got = editor:get(case.path) end
  end, { "data.*", "usage.argument" })
  result.text = editor and to_hex(editor:text())
  result.refused = failure and failure.code .. ": " .. failure.message
  results[i] = result
end
print(data.to_json(results))
