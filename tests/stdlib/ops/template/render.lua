-- Renders the cases of the file ops.args[1], and writes the text or the error of each to results.json.
local data, machine, ops = require "data", require "local", require "ops"

local results = {}
for i, case in ipairs(data.from_json(machine.read_file(ops.args[1]))) do
  local text
  local _, failure = ops.try(function() text = ops.template.render(case.text, case.vars, case.options) end,
    { "template.*" })
  results[i] = text and { text = text } or { code = failure.code, message = failure.message }
end
machine.write_file("results.json", data.to_json(results))
