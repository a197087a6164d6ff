-- The Lua part of `local`.
local native = ...

local declare = native.internal("declare")
local edit = native.internal("edit")
local waiting = native.internal("waiting")

local module = declare.module("local", "Processes and files of this machine")

-- Tells a resume whether an interrupted program still runs. Its exit code is lost.
local function runs(note)
  local file = "/proc/" .. note.pid .. "/stat"
  local text = waiting.try(function() return module.exports.read_file(file) end, { "local.*" })
  if not text then return false end
  -- proc(5): field 3 is the state, field 22 the start time. The name before them may contain any character.
  local state, rest = text:match("^.*%) (%S) (.*)$")
  local fields = {}
  for field in (rest or ""):gmatch("%S+") do fields[#fields + 1] = field end
  return state ~= "Z" and state ~= "X" and tonumber(fields[19]) == note.started
end

native.internal("command_stores")["local"] = {
  ask = function(note, timeout)
    if not runs(note) then return { state = "unknown", reason = "it has ended, and its exit code is lost" } end
    if not waiting.until_true(timeout, 0.2, function() return not runs(note) end) then
      error(native.new_error("wait.timeout", ("waited %s for process %d (%s), which still runs; wait until it has "
        .. "ended, or end it, then resume the run"):format(
        native.duration_text(timeout), note.pid, note.name)), 0)
    end
    return { state = "unknown", reason = "it was still running, has ended now, and its exit code is lost" }
  end,
  locate = function(note) return ("process %d on this machine; to stop it: kill -- -%d"):format(note.pid, note.pid) end,
  forget = function() end,
  records_before_sending = {},
}

module.fn(edit.declaration(module, {
  touches = "this machine",
  raises = {
    "local.not_found", "local.permission", "local.wrong_type", "local.read_only", "local.no_space", "local.system",
  },
  example = [[
local machine = require "local"
local path = machine.temp({ type = "file" })
machine.write_file(path, "port = 1\n")
machine.edit(path, function(text) return (text:gsub("port = %d+", "port = 2")) end)
print(machine.read_file(path))]],
  run = function(path, change, options)
    return edit.apply(module.exports, path, change, options)
  end,
}))

if native.is_plan() then
  native.internal("plan/write_preview").add_to_module(module.exports)
else
  local read_file = module.exports.read_file
  function module.exports.read_file(...)
    local text = read_file(...)
    native.internal("inputs/rendered_files").note_read((...), text)
    return text
  end
end

local line_blocks = module.exports.lines
function module.exports.lines(...) return native.internal("local/lines")(line_blocks(...), (...)) end

for _, name in ipairs { "read_stdin", "stdin_lines" } do
  local read = module.exports[name]
  module.exports[name] = function(...)
    native.internal("inputs/stdin").note_read()
    return read(...)
  end
end

local ask_port = native.hidden("local").ask_port

module.fn { "port_answers",
  params = {
    { "host", "string", "name or address" },
    { "port", "integer", "its number" },
    { "options", "PortOptions?", "timeout and origin of the connection" },
  },
  returns = "boolean",
  returns_doc = "false: refused, no route, or no answer. The second result is the reason; a step's `done` and "
    .. "ops.wait_until accept both results",
  waits = true,
  timeout = "60s",
  raises = { "local.unreachable" },
  doc = "Check whether something listens on a TCP port: is it open, is the service up",
  run = function(host, port, options)
    local answer = ask_port(host, port, options)
    return answer.answers, answer.seen
  end,
}

return module.seal()
