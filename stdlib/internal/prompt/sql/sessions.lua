-- Runs typed SQL on many servers, in one session each. A statement is a read only if `query` accepts it, and it calls
-- no function with an effect. All others are changes, and pass the gate as such.
local native = ...

local access = native.internal("prompt/access")
local calls_changing_function = native.internal("prompt/sql/calls_changing_function")
local hosts = native.internal("prompt/hosts")
local inventory_host = native.internal("inventory/connect_options")
local output = native.internal("prompt/output")
local own_login = native.internal("prompt/sql/own_login")
local root_login = native.internal("prompt/sql/root_login")
local rows_text = native.internal("prompt/sql/rows_text")
local services = native.internal("prompt/services")
local text = native.internal("front/text")

local USUAL_ROWS = 1000
--- Of the rows that are kept for one host.
local MOST_BYTES = 16 * 2 ^ 20

---@class sql.Statement
---@field text string
---@field only_reads boolean
---@field is_vertical boolean? it ended with \G

---@class sql.Options
---@field max_rows integer?
---@field timeout any
---@field flag string the option that sets `max_rows`, for the notice
---@field as_root boolean? use root's socket login, also for changes
---@field diff boolean? show only the rows that differ between the servers
---@field stream (fun(host: string, row: table))? gets each row, one host after the other, instead of a table

---@class sql.Answer
---@field results table[][] lists of rows
---@field is_cut boolean?
---@field change table? an ExecuteResult

---@class sql.Sessions
---@field hosts prompt.Host[]
---@field options sql.Options
---@field open table<prompt.Host, any>
---@field servers table<prompt.Host, prompt.Service?>
---@field is_lost boolean? a session has not survived Ctrl-C
---@field was_cut boolean? a result has had more rows than were shown
---@field redirects table<prompt.Host, mysql.Redirect?>
---@field uncommitted table<prompt.Host, boolean?> its open transaction has changes, after the last one that succeeded
local Sessions = {}
Sessions.__index = Sessions

---@param selected prompt.Host[]
---@param options sql.Options
---@return sql.Sessions
function Sessions.new(selected, options)
  return setmetatable({ hosts = selected, options = options, open = {}, redirects = {}, uncommitted = {},
    servers = {} }, Sessions)
end

---@param word string?
---@return integer|false|nil count false: it is no number of rows
function Sessions.row_count(word) return word and word:find("^[1-9]%d*$") ~= nil and math.floor(tonumber(word) or 0) end

--- Text that the parser does not know is one statement, and counts as a change. The server reports what is wrong in it.
---@param typed string
---@return sql.Statement[]
function Sessions.statements(typed)
  local sql, ending = typed:match("^(.*)\\([gG])[;%s]*$")
  local is_parsed, parsed = native.pcall(native.globals.require("mysql").parse, sql or typed)
  if not is_parsed and parsed.code ~= "mysql.parse" then error(parsed, 0) end
  return text.map(is_parsed and parsed or { { text = sql or typed, only_reads = false } }, function(statement)
    return { text = statement.text, only_reads = statement.only_reads and not calls_changing_function(statement.text),
      is_vertical = ending == "G" }
  end)
end

--- False for a read, and for what only sets up the session or ends its transaction.
---@param statement sql.Statement
---@return boolean
function Sessions.outlasts_session(statement)
  local sql = statement.text:lower()
  local is_setting = sql:find("^set%s+names%s[^,(]*$") or sql:find("^set%s+session%s[^,(]*$")
    or sql:find("^set%s+[@%w_]+%s*=[^,(]*$") and not sql:find("password")
  local is_control = sql:find("^use%s") or sql:find("^start%s+transaction") or sql == "begin" or sql == "commit"
    or sql == "rollback"
  return not (statement.only_reads or (is_setting or is_control) and not sql:find(";") and not sql:find("next%s+value"))
end

--- Logs in before any statement is sent, so a statement is never tried as two users.
---@param host prompt.Host
---@param db any  with the login of the inventory; true: root's login is chosen already
---@return any session
function Sessions:log_in(host, db)
  local open_session = native.hidden("mysql")["Database:open_session"]
  local server = services.borrowed(host.name, "mysql") or self.options.as_root and root_login.open(host)
  if not server then
    local session, denial = native.globals.require("ops").try(function()
      self.servers[host] = { handle = own_login(host.entry, db) }
      return open_session(self.servers[host].handle)
    end, root_login.DENIALS)
    if session then return session end
    server = services.mysql_after(host, denial) or error(denial, 0)
  end
  self.servers[host] = server
  return open_session(server.handle)
end

---@param selected prompt.Host[]
---@param use fun(session: any, host: prompt.Host): any
---@return prompt.Result[]
function Sessions:each(selected, use)
  local mysql = native.globals.require("mysql")
  local function connect(host)
    if self.open[host] or self.options.as_root or services.borrowed(host.name, "mysql") then return true end
    local db = mysql.connect(host.entry)
    self.redirects[host] = type(host.entry) == "table" and inventory_host.bindings.mysql.redirect_of(host.entry) or nil
    return db
  end
  local results = hosts.each(selected, connect, function(db, host)
    self.open[host] = self.open[host] or self:log_in(host, db)
    return use(self.open[host], host)
  end)
  for _, result in ipairs(results) do
    local redirect = self.redirects[result.host]
    if redirect then result.item = ("%s (for %s)"):format(redirect.server, result.item) end
  end
  return results
end

--- Shows the failures.
---@return boolean all_answer
function Sessions:connect()
  local failed = text.map(self:each(self.hosts, function(session) session:query("SELECT 1") end), function(result)
    return result.error and result
  end)
  native.write(output.grouped(failed, tostring))
  return failed[1] == nil
end

function Sessions:close()
  for _, session in pairs(self.open) do session:close() end
  self.open = {}
end

--- Holds only the rows that will be shown.
---@param session any
---@param sql string
---@param host prompt.Host
---@param is_last boolean false: the unread rows are skipped, because dropping them would end the session
---@return sql.Answer
function Sessions:query(session, sql, host, is_last)
  local stream, kept, count, bytes = self.options.stream, {}, 0, 0
  local most = self.options.max_rows or (stream or self.options.diff) and math.huge or USUAL_ROWS
  local answer, rows = { results = { kept } }, session:rows(sql, nil, { timeout = self.options.timeout })
  for row in rows do
    count = count + 1
    answer.is_cut = count > most or bytes > MOST_BYTES
    if answer.is_cut then
      if is_last then break end
    elseif stream then
      stream(host.name, row)
    else
      kept[count] = row
      for _, value in next, row do bytes = bytes + (type(value) == "string" and #value or 0) end
    end
  end
  rows:close()
  return answer
end

--- Without this note, the user would send the change again, with the option that the error names.
---@param failure any of writing the rows that a change has returned
---@return any
local function after_success(failure)
  if not native.is_error(failure) or native.is_stop(failure) then return failure end
  return native.new_error(failure.code, "the statement has succeeded, but " .. failure.message,
    { maybe_applied = true })
end

---@param session any
---@param sql string
---@param host prompt.Host
---@return sql.Answer
function Sessions:execute(session, sql, host)
  local ok, change = native.pcall(session.execute, session, sql, nil, { timeout = self.options.timeout })
  if not ok then
    -- A statement without an answer may have committed, and its error says so.
    if native.to_error(change).maybe_applied then self.uncommitted[host] = nil end
    error(change, 0)
  end
  -- The statement has succeeded, even if the session has ended with it.
  local is_alive, is_open = native.pcall(native.hidden("mysql")["Session:in_transaction"], session)
  self.uncommitted[host] = is_alive and is_open
    and (self.uncommitted[host] or Sessions.outlasts_session { text = sql, only_reads = false })
  local stream, answer = self.options.stream, { change = change }
  local most = self.options.max_rows or (stream or self.options.diff) and math.huge or USUAL_ROWS
  answer.results = text.map(change.results, function(rows)
    answer.is_cut = answer.is_cut or #rows > most
    local kept = text.append({}, rows, most --[[@as integer]])
    for _, row in ipairs(stream and kept or {}) do
      local is_written, failure = native.pcall(stream, host.name, row)
      if not is_written then error(after_success(failure), 0) end
    end
    return kept
  end)
  return answer
end

--- After a KILL nobody can find out whose session it was, and a wrong number is seen before the question.
---@param selected prompt.Host[]
---@param sql string
function Sessions:show_killed(selected, sql)
  local id = sql:lower():match("^kill%f[%s][%a%s]*%s(%d+)$")
  if not id or sql:lower():find("%sid%s") or self.options.stream then return end
  local found = text.map(self:each(selected, function(session)
    return session:query("SELECT USER, HOST, DB, COMMAND, TIME, INFO FROM information_schema.PROCESSLIST WHERE ID = "
      .. id)[1]
  end), function(result) return result.value and result end)
  native.write(output.grouped(found, function(row)
    local doing = row.INFO and "running " .. native.shorten(native.redact(row.INFO):gsub("%s+", " "), 200)
      or row.COMMAND == "Sleep" and "idle" or row.COMMAND
    return native.printable(("session %s is %s@%s%s, for %s s %s"):format(id, row.USER, row.HOST,
      row.DB and " in " .. row.DB or "", row.TIME, doing)) .. "\n"
  end))
end

---@param answer sql.Answer
---@return string
local function change_text(answer)
  local change = answer.change --[[@as table]]
  local warnings = text.map(change.warnings, function(warning)
    return native.safe_lines("warning: " .. tostring(warning.message), 0).text
  end)
  return ("OK, %s row%s affected\n"):format(native.value_text(change.affected), change.affected == 1 and "" or "s")
    .. table.concat(warnings)
end

---@param results prompt.Result[]
---@param statement sql.Statement
function Sessions:show(results, statement)
  local cut = text.map(results, function(result) return result.value and result.value.is_cut and result.item end)
  self.was_cut = self.was_cut or cut[1] ~= nil
  local others = text.map(results, function(result) return (result.error or result.value.change) and result end)
  local about = output.grouped(others, change_text) .. (cut[1] and output.note(native.printable(
    ("the result is cut on %s, which has more rows; add a WHERE or LIMIT, or raise %s"):format(table.concat(cut, ", "),
      self.options.flag))) or "")
  -- Streamed rows have the selected name, and the table of one host has none.
  for _, result in ipairs((self.options.stream or not results[2]) and not others[1] and results or {}) do
    local redirect = self.redirects[result.host]
    if redirect and not redirect.problem then
      about = about .. output.note(native.printable(("the server is %s, reached through %s"):format(redirect.server,
        redirect.through)))
    end
  end
  -- Programs read stdout.
  if self.options.stream then
    native.say(output.without_colors(about))
    return
  end
  local rows_of = self.options.diff and native.internal("prompt/sql/differences") or rows_text.of_results
  output.page(native.for_stdout(rows_of, results, statement.is_vertical) .. about)
end

---@param selected prompt.Host[]
---@param statement sql.Statement
---@param survives boolean the sessions continue after Ctrl-C
---@param is_last boolean see `query`
---@return prompt.Result[]
function Sessions:send(selected, statement, survives, is_last)
  local succeeded = {}
  local function use(session, host)
    local function send()
      if statement.only_reads then return self:query(session, statement.text, host, is_last) end
      return self:execute(session, statement.text, host)
    end
    local answer = survives and native.internal("prompt/sql/cancellable")(self, host, statement, send) or send()
    succeeded[#succeeded + 1] = host.name
    return answer
  end
  local ok, results = native.pcall(function()
    local is_agreed = self.options.as_root or not Sessions.outlasts_session(statement)
    return is_agreed and access.unguarded(self.each, self, selected, use) or self:each(selected, use)
  end)
  if ok then return results end
  -- Otherwise the user would send the change to these servers again.
  if succeeded[1] and not statement.only_reads then
    native.say(("\n%s: the statement has succeeded.\n"):format(native.printable(table.concat(succeeded, ", "))))
  end
  error(results, 0)
end

--- A host gets no further statement after one has failed on it.
---@param statements sql.Statement[]
---@param is_last boolean? the sessions are not needed after them
---@return table[] failures
function Sessions:run(statements, is_last)
  local selected, failures = self.hosts, {}
  for i, statement in ipairs(statements) do
    self:show_killed(selected, statement.text)
    local results = {}
    -- Streamed rows stay in the order of the hosts.
    local is_in_turn = self.options.stream and statement.only_reads
    for _, batch in ipairs(is_in_turn and text.map(selected, function(host) return { host } end) or { selected }) do
      text.append(results, self:send(batch, statement, not is_last, is_last == true and i == #statements))
    end
    self:show(results, statement)
    selected = text.map(results, function(result) return not result.error and result.host end)
    text.append(failures, text.map(results, function(result) return result.error end))
    if not selected[1] then break end
  end
  return failures
end

--- The hosts whose session still has uncommitted changes. The server decides, because DDL commits, even if it fails.
---@return string[]
function Sessions:hosts_in_transaction()
  local candidates = text.map(self.hosts, function(host) return self.uncommitted[host] and host end)
  return text.map(self:each(candidates, function(session)
    session:query("SELECT 1") -- an error has no status
    return native.hidden("mysql")["Session:in_transaction"](session)
  end), function(result)
    -- A session that has ended, as after a cut result, has lost its transaction too.
    return (result.value or result.error and result.error.code == "mysql.session_ended") and result.item
  end)
end

--- Changes that the statements leave uncommitted are rolled back, which is a failure.
---@param statements sql.Statement[]
---@return table[] failures
function Sessions:run_once(statements)
  if not statements[1] then text.fail("usage.argument", "the statement is empty") end
  local ok, failures, open = native.pcall(function() return self:run(statements, true), self:hosts_in_transaction() end)
  self:close()
  if not ok then error(failures, 0) end
  if open[1] then
    local message = ("there was no COMMIT, so the end of the session rolled back the open transaction on %s")
      :format(table.concat(open, ", "))
    native.say(native.printable(message .. (failures[1] and "" or "; end the SQL with COMMIT or ROLLBACK")) .. "\n")
    failures[#failures + 1] = native.new_error("mysql.session_ended", message)
  end
  return failures
end

return Sessions
