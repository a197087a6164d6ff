-- :sh HOSTS [LINE], :sh! HOSTS [LINE] and :ssh HOST
local native = ...

local hosts = native.internal("prompt/hosts")
local only_reads = native.internal("prompt/commands/sh/only_reads")
local output = native.internal("prompt/output")
local sending = native.internal("prompt/commands/sh/sending")
local text = native.internal("front/text")

--- Each host's difference from the most common output.
---@param results prompt.Result[]
---@return string
local function differences(results)
  local answers = text.map(results, function(result) return result.value end)
  local outputs = text.map(answers, function(answer)
    return { stdout = answer.stdout_tail or answer.stdout, stderr = answer.stderr_tail or answer.stderr,
      exit_code = answer.exit_code, truncated = (answer.stdout_tail or answer.stderr_tail) ~= nil }
  end)
  local shown = {}
  local peers = native.globals.require("shared.lib.peers")
  for i, difference in ipairs(peers.differences(outputs)) do shown[answers[i]] = difference end
  return output.grouped(results, function(answer) return native.safe_lines(shown[answer], 0).text end)
end

--- Opens the login shell of one host, or starts the shell mode for several.
---@param request prompt.Request
---@param selected prompt.Host[]
---@return prompt.Done
local function open(request, selected)
  if native.internal("prompt/session").is_watching then request.usage("Name a shell line") end
  if request.options["--diff"] then request.usage("--diff needs a shell line") end
  if selected[2] then
    if request.name == ":ssh" then request.usage(("%s selects %d hosts"):format(request.hosts, #selected)) end
    return native.internal("prompt/commands/sh/mode").enter(request, selected)
  end
  if request.options["-t"] then request.usage("-t needs a shell line, or several hosts") end
  return native.internal("prompt/commands/sh/login")(selected[1], request.options["-u"] --[[@as string?]])
end

---@param request prompt.Request
---@return prompt.Done
return function(request)
  local selection, user = request.hosts --[[@as string]], request.options["-u"] --[[@as string?]]
  if not selection then request.usage("Name the hosts") end
  local selected = hosts.select(selection)
  if request.rest == "" then return open(request, selected) end
  if request.name == ":ssh" then request.usage("Name one host; :sh runs a single line") end
  if request.options["--diff"] and not selected[2] then request.usage("--diff needs two or more hosts") end
  local verb = request.name == ":sh" and only_reads(request.rest) and "read" or "run"
  if verb == "run" then sending.confirm(request.rest, selected, user) end
  ---@type prompt.ShellLine
  local line = { selection = selection, hosts = selected, user = user, verb = verb,
    has_pipe = request.rest:find("|") ~= nil, needs_all = request.options["--diff"] ~= nil,
    timeout = request.options["-t"] --[[@as string?]], command_for = function() return request.rest end }
  local results = sending.run(line, request.options["--diff"] and differences or nil)
  return { failed = sending.has_failed(results), script = sending.script_of(line, results),
    typed = ("%s %s %s"):format(request.name, selection, request.rest) }
end
