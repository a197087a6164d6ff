-- Runs a shell line on hosts, shows its output, and writes it as Lua for `:save`.
local native = ...

local hosts = native.internal("prompt/hosts")
local LiveOutput = native.internal("prompt/commands/sh/live_output")
local output = native.internal("prompt/output")
local place = native.internal("place")
local screen = native.internal("screen")
local text = native.internal("front/text")

local sending = {}

---@class prompt.ShellLine
---@field selection string
---@field hosts prompt.Host[]
---@field user string?  of -u
---@field verb "read"|"run"
---@field timeout string?  of -t
---@field has_no_timeout boolean?  without -t
---@field command_for fun(host: prompt.Host): string, any  for `sh -c`, and its stdin
---@field connect (fun(host: prompt.Host): any)?  default: sending.connect
---@field take_report (fun(host: prompt.Host, line: string): string?)?  gets each line; returns its part of the output

--- A timeout cannot be switched off.
local UNLIMITED = "365d"

---@param host prompt.Host
---@param user string?
---@return any place
function sending.connect(host, user)
  return user and native.internal("prompt/access").place(host, user) or hosts.place(host)
end

--- What commands had printed when a timeout, a lost connection or Ctrl-C ended them.
---@param selected prompt.Host[]
---@param live table<prompt.Host, prompt.LiveOutput?>  of those that have not ended by themselves
local function show_partial(selected, live)
  local partial = text.map(selected, function(host)
    return live[host] and live[host].count > 0 and { item = host.name, value = live[host] }
  end)
  native.write(output.grouped(partial, LiveOutput.text))
end

--- The output is on the screen already, so the message need not quote it.
---@param result prompt.Result
local function without_output(result)
  if not result.error or not result.error.code:find("%.timeout$") then return end
  result.error = { code = result.error.code, maybe_applied = result.error.maybe_applied,
    message = result.error.message:gsub("; std%a+: .*", "") .. "; -t TIMEOUT allows more time" }
end

--- A report may have secrets, and the journal would store it with the output. So the result then keeps one byte.
---@param line prompt.ShellLine
---@param at any
---@param host prompt.Host
---@param live prompt.LiveOutput
---@return table  CommandResult
local function send(line, at, host, live)
  local command, input = line.command_for(host)
  local function on_line(printed)
    local shown = printed
    if line.take_report then shown = line.take_report(host, printed) end
    if shown then live:add(shown) end
  end
  local answer = place.call(at, line.verb, { "sh", "-c", command }, { accept = "any", as_user = line.user,
    stdin = input, timeout = line.timeout or line.has_no_timeout and UNLIMITED or nil, on_line = on_line,
    max_output = line.take_report and 1 or LiveOutput.MOST_BYTES })
  if not line.take_report then return answer end
  return { stdout = live:text(), exit_code = answer.exit_code, signal = answer.signal }
end

---@param answer table  CommandResult
---@return string
local function answer_text(answer)
  local terminal = native.screen() or {}
  return screen.text(answer, { width = terminal.width, color = terminal.color, is_part = true })
end

--- Each different output once, under the names of its hosts.
---@param results prompt.Result[]
---@return string
function sending.grouped(results) return output.grouped(results, answer_text) end

--- How a command has ended, if that was not with 0.
---@param answer table  CommandResult
---@return string
function sending.ending(answer)
  if answer.signal then return output.note("ended by " .. answer.signal) end
  return answer.exit_code ~= 0 and output.note("exit code " .. answer.exit_code) or ""
end

---@param line prompt.ShellLine
---@param describe (fun(results: prompt.Result[]): string)?  for output that has not streamed; default: sending.grouped
---@return prompt.Result[]
function sending.run(line, describe)
  local live, has_streamed = {}, false
  local may_stream = not line.hosts[2] and not native.internal("prompt/session").is_watching
  local connect = line.connect or function(host) return sending.connect(host, line.user) end
  local ok, results = native.pcall(hosts.each, line.hosts, connect, function(at, host)
    local own = LiveOutput.new(host.name)
    local function send_own() return send(line, at, host, own) end
    live[host] = own
    local answer = may_stream and own:stream_if_slow(send_own) or send_own()
    live[host], has_streamed = nil, own.is_streaming == true
    return answer
  end)
  native.internal("process/frame").shielded(show_partial, line.hosts, live)
  if not ok then error(results, 0) end
  for _, result in ipairs(results) do without_output(result) end
  if has_streamed then
    native.write(sending.ending(results[1].value))
  else
    output.page((describe or sending.grouped)(results))
  end
  return results
end

---@param results prompt.Result[]
---@return boolean
function sending.has_failed(results)
  return text.map(results, function(result) return result.error or result.value.exit_code ~= 0 end)[1] ~= nil
end

--- Any failure stops the script, also that of a read: it may be the check before a change.
---@param line prompt.ShellLine
---@param results prompt.Result[]
---@param saved_for (fun(host: prompt.Host): string, string?)?  the command, and a further option as Lua source
---@return string
function sending.script_of(line, results, saved_for)
  local statements, calls, remote = {}, {}, {}
  ---@param host prompt.Host
  ---@param user string?
  ---@return string
  local function call_of(host, user)
    local command, option = (saved_for or line.command_for)(host)
    local options = text.join(", ", user and "as_user = " .. native.lua_string(user),
      line.timeout and "timeout = " .. native.lua_string(line.timeout), saved_for and option)
    return ('%s({ "sh", "-c", %s }%s)'):format(line.verb, native.lua_string(command),
      options == "" and "" or ", { " .. options .. " }")
  end
  for _, result in ipairs(results) do
    local host = result.host
    if host.is_local then
      -- The module `local` has no default user.
      local user = line.user or not result.error and hosts.local_user(host) or nil
      table.insert(statements, ('require("ops").print(require("local").%s)'):format(call_of(host, user)))
    else
      local call = call_of(host, line.user)
      if not remote[call] then table.insert(calls, call) end
      remote[call] = text.append(remote[call] or {}, { type(host.entry) == "string" and host.entry or host.name })
    end
  end
  for _, call in ipairs(calls) do
    local selection = #remote[call] == #results and line.selection or table.concat(remote[call], ",")
    table.insert(statements, ('require("ops").print(require("ssh").hosts(%s, { on_error = "stop" }):%s)')
      :format(native.lua_string(selection), call))
  end
  return table.concat(statements, "\n")
end

return sending
