-- The SQL mode: each line is SQL for the same sessions, so USE, SET and BEGIN last.
local native = ...

local mode = {}

---@type { hosts: string, sessions: sql.Sessions }?
local current

---@return string? hosts nil: lines are Lua
function mode.hosts() return current and current.hosts end

---@param line string
---@return boolean
function mode.is_exit(line)
  local word = line:lower():gsub(";$", "")
  return word == "\\q" or word == "exit" or word == "quit"
end

local function leave()
  if current then current.sessions:close() end
  current = nil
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
  native.say("End a statement with ; or \\G. Ctrl-D or \\q returns to Lua, and rolls back an open transaction.\n")
  return {}
end

---@param statement sql.Statement
---@return boolean
local function outlasts_session(statement)
  local sql = statement.text:lower()
  local is_setting = sql:find("^set%s+names%s") or sql:find("^set%s+[@%w_]+%s*=[^,(]*$") and not sql:find("password")
    or sql:find("^set%s+session%s[^,(]*$")
  local is_control = sql:find("^use%s") or sql:find("^start%s+transaction") or sql == "begin" or sql == "commit"
    or sql == "rollback"
  return not (statement.only_reads or is_setting or is_control)
end

---@param line string
---@return prompt.Done
function mode.run(line)
  if not current or mode.is_exit(line) then
    leave()
    return {}
  end
  local statements = native.internal("prompt/sql/sessions").statements(line)
  local failures = current.sessions:run(statements)
  for _, failure in ipairs(failures) do
    -- With a new session, the rest of a transaction would be committed statement by statement.
    if current and (failure.code == "mysql.session_ended" or failure.code == "mysql.lost") then
      native.say("The session is lost, with its variables and its open transaction. The SQL mode has ended.\n")
      leave()
    end
  end
  local script = "-- in the SQL mode: " .. line:gsub("\n", "\n-- ")
  if not failures[1] and native.internal("front/text").map(statements, outlasts_session)[1] then
    script = script .. "\n" .. native.internal("prompt/stop_line")
  end
  return { failed = failures[1] ~= nil, script = script }
end

return mode
