-- The SQL mode: each line is SQL for the same sessions, so USE, SET and BEGIN last.
local native = ...

local is_exit = native.internal("prompt/sql/is_exit")
local session = native.internal("prompt/session")
local text = native.internal("front/text")

local mode = { has_session = true }

---@type { hosts: string, sessions: sql.Sessions, database: string? }?
local current

---@return string
function mode.label() return "sql:" .. assert(current).hosts end

---@param typed string
---@return boolean
function mode.is_unfinished(typed) return native.internal("prompt/sql/is_unfinished")(typed) end

local function leave()
  if current then current.sessions:close() end
  current, session.mode = nil, nil
end

---@param hosts string
---@param sessions sql.Sessions
---@return prompt.Done
function mode.enter(hosts, sessions)
  if not sessions:connect() then
    sessions:close()
    return { failed = true }
  end
  leave()
  current = { hosts = hosts, sessions = sessions }
  session.mode = mode --[[@as prompt.Mode]]
  native.say("End a statement with ; or \\G. Ctrl-D or \\q returns to Lua, and rolls back an open transaction.\n")
  return {}
end

--- Completion has its own connection, and needs to know the result of USE.
---@param sessions sql.Sessions
---@return string?
local function database_of(sessions)
  return sessions:each({ sessions.hosts[1] }, function(connection)
    return connection:one("SELECT DATABASE() AS name").name
  end)[1].value
end

--- Tab offers the names of the first server.
---@param line string
---@return string[] names
---@return string typed
function mode.complete(line)
  local sessions = assert(current).sessions
  local db = sessions.servers[sessions.hosts[1]].handle
  local server = { key = tostring(db), database = assert(current).database, connect = function() return db end }
  return native.internal("prompt/live/sql")(server, line)
end

---@param line string
---@return prompt.Done
function mode.run(line)
  if not current or is_exit(line) then
    leave()
    return {}
  end
  local sessions = current.sessions
  local statements = sessions.statements(line)
  local ok, failures = native.pcall(sessions.run, sessions, statements)
  local has_ended = ok
    and (text.find(failures, "mysql.session_ended", "code") or text.find(failures, "mysql.lost", "code"))
  -- With a new session, the rest of a transaction would be committed statement by statement.
  if has_ended or sessions.is_lost then
    native.say((ok and "" or "\n")
      .. "The session is lost, with its variables and its open transaction. The SQL mode has ended.\n")
    leave()
  end
  if not ok then error(failures, 0) end
  local has_use = text.map(statements, function(statement) return statement.text:lower():find("^use[%s`]") end)[1]
  if current and has_use then current.database = database_of(sessions) end
  local script = "-- in the SQL mode: " .. line:gsub("\n", "\n-- ")
  if not failures[1] and text.map(statements, sessions.outlasts_session)[1] then
    script = script .. "\n" .. native.internal("prompt/stop_line")
  end
  return { failed = failures[1] ~= nil, script = script }
end

return mode
