-- :sql HOSTS [STATEMENT]
local native = ...

local Sessions = native.internal("prompt/sql/sessions")
local hosts = native.internal("prompt/hosts")
local text = native.internal("front/text")

---@param sessions sql.Sessions
---@param statements sql.Statement[]
---@return string
local function script_of(sessions, statements)
  local calls = table.concat(text.map(statements, function(statement)
    return ('  require("ops").print(session:%s(%s))\n'):format(statement.only_reads and "query" or "execute",
      native.lua_string(statement.text))
  end))
  return table.concat(text.map(sessions.hosts, function(host)
    local name = type(host.entry) == "string" and host.entry or host.name
    local source = (sessions.servers[host] or {}).source
      or ('require("mysql").connect(%s)'):format(native.lua_string(name))
    return ("%s:session(function(session)\n%send)"):format(source, calls)
  end), "\n")
end

---@param request prompt.Request
---@return prompt.Done
return function(request)
  if not request.hosts then request.usage("Name the hosts") end
  local max_rows = Sessions.row_count(request.options["-n"] --[[@as string?]])
  if max_rows == false then request.usage("-n takes a number from 1 on") end
  local selected = hosts.select(request.hosts --[[@as string]])
  local diff = request.options["--diff"] ~= nil
  if diff and not selected[2] then request.usage("--diff needs two or more hosts") end
  local user = request.options["-u"]
  if user and user ~= "root" then request.usage("-u takes only root, for its login through the server's socket") end
  local sessions = Sessions.new(selected,
    { max_rows = max_rows or nil, timeout = request.options["-t"], flag = "-n", diff = diff, as_root = user ~= nil })
  if request.rest == "" then
    if native.internal("prompt/session").is_watching then request.usage("Name a statement") end
    return native.internal("prompt/sql/mode").enter(request.hosts, sessions)
  end
  local statements = Sessions.statements(request.rest)
  local failures = sessions:run_once(statements)
  return { failed = failures[1] ~= nil, script = script_of(sessions, statements) }
end
