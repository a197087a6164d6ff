-- Writes the next command of a finding, for the prompt or for a shell. Names from servers stay text in both forms.
local inventory, list = require "ops.inventory", require "ops.list"

local commands = {}

--- How triage reaches a host. The next command takes the same way.
---@class triage.Way
---@field is_local boolean?  without ssh
---@field as_root boolean?  with sudo
---@field as_user string?  the user that it switches to
---@field mysql triage.MysqlSocket?  MySQL was reached through root's socket login
---@field login string?  the user of ssh, if the inventory or the name has one
---@field zk string?  ZooKeeper was reached at this address through ssh
---@field address string?  only for a host that is in no inventory, and so is no variable

---@param host triage.Host
---@return triage.Way
function commands.way_to(host)
  return { is_local = host.is_local, as_root = host.as_user == "root", as_user = host.as_user,
    address = not host.entry and host.address or nil, mysql = host.mysql_socket, zk = host.zk_tunnel,
    login = host.entry and host.entry.user or host.name:match("^(.*)@") }
end

--- One word for a POSIX shell.
---@param word string|number
---@return string
function commands.quote(word)
  local text = tostring(word)
  if text:find("^[%w_./:=@%%+,-]+$") then return text end
  if text:find("'", 1, true) and not text:find('["$`\\!]') then return '"' .. text .. '"' end
  return "'" .. text:gsub("'", "'\\''") .. "'"
end

---@param argv string[]
---@return string
local function line_of(argv) return table.concat(list.map(argv, commands.quote), " ") end

--- The same command for sudo, which writes its arguments to the host's log: a script moves to stdin.
---@param argv string[]
---@param stdin string?
---@return string[] argv
---@return string? stdin
function commands.through_stdin(argv, stdin)
  local has_secret = list.filter({ stdin or "", unpack(argv) }, function(word) return type(word) ~= "string" end)[1]
  if argv[1] ~= "sh" or has_secret then return argv, stdin end
  local feed = stdin and ("printf %%s %s |"):format(commands.quote(stdin)) or "exec </dev/null"
  return { "sh", "-s", "opshost-read" }, ("%s %s\n"):format(feed, line_of(argv))
end

--- The start of a command for a shell. Without triage's inventory, db1 could be a host of another site.
---@param command string  "hosts read"
---@return string
local function opshost(command)
  local options = line_of(inventory.arguments())
  return ("opshost %s %s"):format(command, options == "" and "" or options .. " ")
end

--- The Lua expression for a host. `host[...]` also works if a module or a variable has the host's name.
---@param name string
---@return string
local function variable(name)
  return name:find("^%a[%w_]*%d$") and name or ("host[%q]"):format(name)
end

---@param way triage.Way
---@return string?
local function user_of(way) return way.as_user or way.as_root and "root" or nil end

--- Whether the prompt finds root's socket login by itself. It does not read ssh's configuration for the login, and
--- takes the port in a name for that of MySQL.
---@param host string
---@param way triage.Way
---@return boolean
local function has_root_login(host, way)
  return not (way.address and host:find(":")) and (way.is_local or (user_of(way) or way.login) == "root")
end

--- The Lua expression for a field of a host's variable, such as `zk`.
---@param host string
---@param way triage.Way
---@param field string
---@return string
local function field_of(host, way, field)
  local place = ("ssh.connect(%q)"):format(host)
  if field == "zk" and way.zk then return ("zk.connect{hosts = %q, via = %s}"):format(way.zk, place) end
  if field == "mysql" and way.mysql and not has_root_login(host, way) then
    return ('mysql.connect{via = %s, socket_user = "root", socket = %q, user = "root"}'):format(place, way.mysql.path)
  end
  if not way.address then return variable(host) .. "." .. field end
  if field == "zk" or field == "mysql" and not way.mysql then return ("%s.connect(%q)"):format(field, way.address) end
  return ("host[%q].%s"):format(host, field)
end

---@param next triage.Next
---@param host string
---@param way triage.Way
---@return string?
local function for_prompt(next, host, way)
  local command, target = next.sh or next.change, host .. (user_of(way) and " -u " .. user_of(way) or "")
  if command then
    return (":sh%s %s %s"):format(next.change and "!" or "", target,
      type(command) == "table" and line_of(command) or command)
  end
  if next.sql then return (":sql %s%s %s"):format(host, way.mysql and " -u root" or "", next.sql) end
  -- :logs takes the name as it is, without a shell. Without -c it would prefer a unit with the container's name.
  if next.logs then return (":logs %s %s"):format(target, next.logs) end
  if next.container_logs then return (":logs %s -c %s"):format(target, next.container_logs) end
  local field, rest = (next.lua or ""):match("^HOST%.([%w_]+)(.*)")
  if field then return field_of(host, way, field) .. rest end
  return next.lua and (next.lua:gsub("^HOST%f[^%w_]", function() return variable(host) end))
end

---@param next triage.Next
---@param host string
---@param way triage.Way
---@return string?
local function for_shell(next, host, way)
  local command = next.sh or next.change or next.logs and { "journalctl", "-u", next.logs, "-n", "50" }
    or next.container_logs and { "docker", "logs", "--tail", "50", next.container_logs }
  local user = user_of(way)
  if command and way.is_local and user then
    local sudo = user == "root" and "sudo " or ("sudo -u %s "):format(commands.quote(user))
    return sudo .. line_of(type(command) == "table" and command or { "sh", "-c", command })
  end
  if command and way.is_local then return type(command) == "table" and line_of(command) or tostring(command) end
  if command then
    return ("%s%s%s -- %s"):format(opshost(next.change and "hosts run" or "hosts read"), commands.quote(host),
      user and " --as-user " .. commands.quote(user) or "",
      line_of(type(command) == "table" and command or { command }))
  end
  if next.sql then return opshost(way.mysql and "sql --sudo" or "sql") .. line_of { host, next.sql } end
  if not next.lua then return nil end
  local needs_root = way.mysql and next.lua:find("^HOST%.mysql") or next.lua:find("^HOST%.keepalived")
  return opshost(needs_root and user == "root" and "eval --sudo" or "eval")
    .. commands.quote(for_prompt(next, host, way) --[[@as string]])
end

--- A procedure as the prompt calls it: its flags become fields.
---@param words string[]
---@return string
local function call_of(words)
  local fields = {}
  for index, word in ipairs(words) do
    local name, value = word:match("^%-%-(.+)"), words[index + 1]
    if name then
      local is_switch = not value or value:find("^%-%-")
      fields[#fields + 1] = ("%s = %s"):format(name:gsub("-", "_"), is_switch and "true" or ("%q"):format(value))
    end
  end
  return words[1] .. (fields[1] and "{" .. table.concat(fields, ", ") .. "}" or "()")
end

--- The command as the user types it.
---@param next triage.Next
---@param host string  the host of the finding
---@param at_prompt boolean?
---@param ways table<string, triage.Way?>?  by host
---@return string?
function commands.text(next, host, at_prompt, ways)
  if next.run then return at_prompt and call_of(next.run) or opshost("run") .. line_of(next.run) end
  local name = next.host or host
  local way = ways and ways[name] or { is_local = name == "local" }
  if next.sql and way.mysql and not has_root_login(name, way) then
    local argv = { way.mysql.client, "-S", way.mysql.path, "-e", next.sql }
    next = next.sql:find("^KILL") and { change = argv } or { sh = argv }
  end
  return (at_prompt and for_prompt or for_shell)(next, name, way)
end

return commands
