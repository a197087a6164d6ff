-- The script behind `opshost hosts read` and `opshost hosts run`.
local data = require "data"
local inventory = require "ops.inventory"
local ops = require "ops"
local ssh = require "ssh"
local peers = require "shared.lib.peers"

local options_json, verb, selection = ...
if verb ~= "read" and verb ~= "run" then error("use `opshost hosts read` or `opshost hosts run`", 0) end
local options, command = data.from_json(options_json), { select(4, ...) }

--- The hosts of the inventory. Without one, or with "USER@HOST" or "HOST:PORT", the names as ssh.connect takes them.
---@return table[]
local function chosen_hosts()
  local is_selection = ("," .. selection):find(",[@!&]") or selection:find("[*?]") or selection:find("[^,@]%[")
  if is_selection then return inventory.hosts(selection) end
  local has_login = selection:find("@") or (selection .. ","):find(":%d+,")
  local hosts = not has_login and ops.try(function() return inventory.hosts(selection) end, { "inventory.not_chosen" })
  if hosts then return hosts end
  hosts = {}
  local seen = {}
  for name in selection:gmatch("[^,]+") do
    if not seen[name] then hosts[#hosts + 1] = { name = name, host = name } end
    seen[name] = true
  end
  return hosts
end

---@return table[] for each host {host, exit_code, stdout, stderr} or {host, error}
local function collect()
  local parallel = tonumber((options.parallel or "50"):match("^[1-9]%d?%d?%d?$") or "")
    or error("--parallel takes a number from 1 to 9999, got " .. options.parallel, 0)
  local targets, entries = {}, {}
  for index, host in ipairs(chosen_hosts()) do
    targets[index] = host.vars and { name = host.name, host = host } or host
    targets[index].known_hosts, targets[index].as_user = options.known_hosts, host.vars and options.as_user
  end
  if not targets[1] then error(("%q selects no host"):format(selection), 0) end
  local line = #command == 1 and command[1]:find("[^%w_./-]") and ops.shell(command[1])
  local results = ssh.hosts(targets, { parallel = parallel, on_error = "collect" }):each(function(host)
    -- With accept = "any", a line that ends early would have the exit code 125, and not that of its failed statement.
    local how = { accept = not line and "any" or nil, as_user = options.as_user, timeout = options.timeout }
    local result, failure = ops.try(function() return host[verb](host, line or command, how) end,
      { "ssh.exit", "ssh.signal" })
    return result or failure.detail
  end)
  for index, result in ipairs(results) do
    local value, failure = result.value or {}, result.error
    if failure and (failure.code:find("^usage%.") or failure.code == "gate.not_confirmed") then
      error(failure, 0)
    end
    entries[index] = { host = result.item, exit_code = value.exit_code, stderr = value.stderr_tail or value.stderr,
      stdout = value.stdout_tail or value.stdout,
      truncated = (value.stdout_tail or value.stderr_tail) and true,
      error = failure and { code = failure.code, message = failure.message, maybe_applied = failure.maybe_applied } }
  end
  return entries
end

---@param entries table[]
---@return string
local function folded(entries)
  local rows, differences = {}, options.diff and peers.differences(entries) or {}
  for index, entry in ipairs(entries) do
    rows[index] = { item = entry.host, ok = true, value = differences[index] or peers.output(entry) }
  end
  return ssh.folded(rows)
end

if options.json and options.diff then error("--diff is for text output; leave out --json or --diff", 0) end
local entries, exit_code = collect(), 0
io.write(options.json and data.to_json(entries, { bytes = "raw" }) .. "\n" or folded(entries))
for _, entry in ipairs(entries) do
  if entry.exit_code ~= 0 or entry.truncated and verb == "read" then
    exit_code = exit_code ~= 2 and entry.error and entry.error.code == "ssh.unreachable" and 4 or 2
  end
end
if exit_code ~= 0 then os.exit(exit_code) end
