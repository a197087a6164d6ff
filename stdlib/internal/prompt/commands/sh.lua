-- :sh HOSTS [LINE] and :sh! HOSTS [LINE]
local native = ...

local hosts = native.internal("prompt/hosts")
local obvious_change = native.internal("prompt/commands/sh/obvious_change")
local output = native.internal("prompt/output")
local sending = native.internal("prompt/commands/sh/sending")
local text = native.internal("front/text")

--- Each host's difference from the most common output.
---@param results prompt.Result[]
---@return string
local function differences(results)
  local answers = text.map(results, function(result) return result.value end)
  local outputs = text.map(answers, function(answer)
    return { stdout = answer.stdout_tail or answer.stdout, stderr = answer.stderr, exit_code = answer.exit_code,
      truncated = answer.stdout_dropped + answer.stderr_dropped > 0 }
  end)
  local shown = {}
  local peers = native.globals.require("shared.lib.peers")
  for i, difference in ipairs(peers.differences(outputs)) do shown[answers[i]] = difference end
  return output.grouped(results, function(answer) return native.safe_lines(shown[answer], 0).text end)
end

---@param request prompt.Request
---@return prompt.Done
return function(request)
  local selection, user = request.hosts --[[@as string]], request.options["-u"] --[[@as string?]]
  if not selection then request.usage("Name the hosts") end
  if request.rest == "" then return native.internal("prompt/commands/sh/mode").enter(request) end
  local verb = request.name == ":sh!" and "run" or "read"
  local change = verb == "read" and obvious_change(request.rest)
  if change then
    text.fail("usage.command", "`%s` changes something, and :sh is for lines that only read; nothing was run. Use :sh!",
      change)
  end
  local selected = hosts.select(selection)
  if request.options["--diff"] and not selected[2] then request.usage("--diff needs two or more hosts") end
  ---@type prompt.ShellLine
  local line = { selection = selection, hosts = selected, user = user, verb = verb,
    timeout = request.options["-t"] --[[@as string?]], command_for = function() return request.rest end }
  local results = sending.run(line, request.options["--diff"] and differences or nil)
  return { failed = sending.has_failed(results), script = sending.script_of(line, results),
    typed = ("%s %s %s"):format(request.name, selection, request.rest) }
end
