-- The attempts of a step to run an SQL file. Facts record what each attempt sends and where it stops, so that the next
-- attempt, or the next run (`unfinished_sql`), sends only the rest.
local mysql = require "mysql"
local ops = require "ops"
local site = require "hotdb.site"
local sql_effects = require "hotdb.lib.sql_effects"
local sql_progress = require "hotdb.lib.sql.progress"

local M = {}

--- Names of facts, by the file's name and the number of the attempt.
M.SENT, M.STOP, M.WHOLE = "statements of %s, attempt %d", "stop of %s, attempt %d", "all of %s has run"
local SKIPPED = "skip of %s before attempt %d"

---@class hotdb.SqlFile
---@field name string
---@field path string
---@field sql string what is left to run
---@field whole string? the file's text, if `sql` is only a part of it
---@field ran string[]? the digests of the statements that an earlier run has applied
---@field revision string? set if the file was edited since the run began

--- Options of `mysql.dump` and `mysql.restore`, with the site's folder of the clients.
---@param options table?
---@return table?
function M.client_options(options)
  if (site.mysql_bin or "") == "" then return options end
  options = options or {}
  options.client_folder = site.mysql_bin
  return options
end

local PLAIN_TABLES = "SELECT table_name FROM information_schema.tables WHERE table_schema = ? AND engine <> 'InnoDB'"

--- `sql_progress.count` for the target's database.
---@param target any
---@param sent hotdb.SentSql
---@param stop hotdb.SqlStop
---@return {least: integer, most: integer, why: string?}
function M.count(target, sent, stop)
  return sql_progress.count(sent, stop, function()
    return #target.db.servers[target.name]:query(PLAIN_TABLES, { target.database }) > 0
  end)
end

--- The digests of the statements that have run. Asks the operator if the client's error does not show them.
---@param ctx any
---@param question string
---@param name string of the file
---@param statements hotdb.Statement[]
---@param count {least: integer, most: integer, why: string?}
---@param is_now boolean? the statements are those of the file now, not those that were sent
---@return string[]
function M.decide(ctx, question, name, statements, count, is_now)
  if not count.why then return sql_progress.digests(statements, count.least) end
  local choices, counts, in_line = {}, {}, 0
  for i = 1, count.most + 1 do
    local one = statements[i]
    in_line = one and i > 1 and statements[i - 1].line == one.line and in_line + 1 or 1
    local label = not one and "end" or in_line > 1 and ("%d.%d"):format(one.line, in_line) or tostring(one.line)
    if i > count.least then choices[#choices + 1], counts[label] = label, i - 1 end
  end
  return sql_progress.digests(statements, counts[ctx:choose(question, { choices = choices, assume = choices[1],
    text = ("It is unknown how much of %s has run, because %s. Check the database. Which line of the file, as it %s, "
      .. "has the first statement that has NOT taken effect? (7.2: the second statement in line 7; end: all have "
      .. "run)"):format(name, count.why, is_now and "is now" or "was then") })])
end

---@param text any the error output of the mysql client
---@return hotdb.SqlStop
local function stop_in(text)
  local errno, line = ("\n" .. tostring(text)):match(".*\nERROR (%d+) %(%w+%) at line (%d+)")
  return { errno = tonumber(errno), line = tonumber(line) }
end

-- The mysql client on the program's host runs a file: so its result is known even if this machine fails meanwhile.
-- `mysql.restore` takes files with this end only.
local LAST_LINE = "\n-- Dump completed: this line was added to the vendor's file\n"

---@class hotdb.SqlAttempts
---@field ctx any
---@field step string its name
---@field target any from `config_checks.find`
---@field file hotdb.SqlFile
---@field dump {path: string}
---@field review fun(rest: hotdb.SqlFile) checks what is left of an edited file
---@field read_again fun(file: hotdb.SqlFile): hotdb.SqlFile
---@field known table<string, any> facts and answers; a plan does not record them, and their names are for one use
---@field has_tried boolean?
local Attempts = {}
Attempts.__index = Attempts

---@param fields table those of the class, up to `read_again`
---@return hotdb.SqlAttempts
function M.new(fields)
  fields.known = {}
  return setmetatable(fields, Attempts)
end

--- A fact of the step, for its `run`.
---@param pattern string
---@param attempt integer?
---@param read (fun(): any)? nil: the fact is false, unless it is recorded
---@param prefix string?
---@return any
function Attempts:fact(pattern, attempt, read, prefix)
  local name = pattern:format(self.file.name, attempt)
  if self.known[name] == nil then
    self.known[name] = self.ctx:fact((prefix or "") .. name, read or function() return false end,
      { if_unrecorded = false })
  end
  return self.known[name]
end

--- The same fact outside of `run`, where a path does not begin with the step's name by itself.
---@param pattern string
---@param attempt integer?
---@param read (fun(): any)?
---@return any
function Attempts:outer_fact(pattern, attempt, read) return self:fact(pattern, attempt, read, self.step .. "/") end

---@return string
function Attempts:copy_on_host() return site.work_folder .. "/" .. self.file.name end

--- The step's `may_continue`.
---@param failure table?
---@param attempt integer
---@return true
function Attempts:note_stop(failure, attempt)
  local is_known = true
  -- An attempt that has ended before it sent anything lacks this fact.
  self:outer_fact(M.SENT, attempt, function()
    local copy = self.target.db.program.machine:text(self:copy_on_host())
    is_known = copy ~= nil or not self.file.revision
    return { statements = sql_progress.statements(copy or self.file.sql), skipped = 0 }
  end)
  self:outer_fact(M.STOP, attempt, function()
    return stop_in(is_known and failure and failure.detail and failure.detail.stderr)
  end)
  return true
end

--- After `skip`, which may mean the failed statement or the whole file. The operator may have run a corrected file.
---@param attempt integer the last one that has sent something, or 0
---@param certain string[] the digests of what has surely run
---@return string[]
function Attempts:ran_by_hand(attempt, certain)
  local file, least = self.file, 0
  local statements = sql_progress.statements(file.whole or file.sql)
  while least + 1 < #statements and statements[least + 1].digest == certain[least + 1] do least = least + 1 end
  local question = ("rest of %s after attempt %d%s"):format(file.name, attempt,
    file.revision and (" (%s)"):format(file.revision) or "")
  self.known[question] = self.known[question] or M.decide(self.ctx, question, file.name, statements,
    { least = least, most = #statements,
      why = statements[1] and "`skip` does not say whether you have also run the statements after the failed one" },
    true)
  return self.known[question]
end

--- The digests of the statements that have run before this attempt.
---@param attempt integer
---@return string[]
---@return boolean? is_by_hand
function Attempts:ran_before(attempt)
  local is_skipped = false
  for earlier = attempt - 1, 1, -1 do
    is_skipped = is_skipped or self:fact(SKIPPED, earlier + 1)
    local stop = self:fact(M.STOP, earlier)
    if stop and is_skipped then
      local sent = self:fact(M.SENT, earlier)
      local certain = sql_progress.digests(sent.statements, M.count(self.target, sent, stop).least)
      return self:ran_by_hand(earlier, certain), true
    end
    if stop then
      local sent, question = self:fact(M.SENT, earlier), ("where attempt %d of %s stopped"):format(earlier,
        self.file.name)
      self.known[question] = self.known[question]
        or M.decide(self.ctx, question, self.file.name, sent.statements, M.count(self.target, sent, stop))
      return self.known[question]
    end
  end
  if is_skipped then return self:ran_by_hand(0, self.file.ran or {}), true end
  return self.file.ran or {}
end

---@param sql string
---@param attempt integer
function Attempts:send(sql, attempt)
  local target, path = self.target, self:copy_on_host()
  target.db.program.machine.ssh:write_file(path, sql .. LAST_LINE, { mode = "0600" })
  -- The operator has allowed such a statement by its line.
  local lower = sql:lower()
  local keeps = lower:find("sql_log_bin", 1, true) or lower:find("gtid_purged", 1, true)
  local _, failure = ops.try(function()
    return mysql.restore(target.db.servers[target.name], path, M.client_options(keeps and { position = "keep" }))
  end, { "mysql.restore", "mysql.incompatible_dump", "mysql.incomplete_dump", "mysql.no_client" })
  if not failure then return end
  local has_begun = failure.code == "mysql.restore" and failure.maybe_applied
  self:fact(M.STOP, attempt, function()
    return has_begun and { line = failure.detail.line, errno = failure.detail.errno } or { has_not_begun = true }
  end)
  if failure.code ~= "mysql.restore" then error(failure, 0) end
  self.ctx:fail(("%s failed in %s, and the statements after it were not run: %s. Correct %s from that statement on, "
    .. "or remove the cause. A resume continues there, so do not restore the dump %s by hand. After a rollback, run "
    .. "the upgrade again"):format(self.file.name, target.db:shown(target.name), failure.detail.message,
    self.file.path, self.dump.path))
end

--- The step's `run`.
---@param attempt integer
---@param is_skipped boolean? the operator has answered `skip`
function Attempts:run(attempt, is_skipped)
  if is_skipped then self:fact(SKIPPED, attempt, function() return true end) end
  -- At a terminal, the operator corrects the file while the run waits.
  if self.has_tried then self.file = self.read_again(self.file) end
  self.has_tried = true
  local file, ran, is_by_hand = self.file, self:ran_before(attempt)
  local whole = file.whole or file.sql
  local rest, problem = sql_progress.rest(file.name, whole, ran)
  if not rest then self.ctx:refuse(problem) end
  ---@cast rest string
  if #ran > 0 then
    local head = { name = file.name, sql = sql_progress.head(whole, #ran) }
    local is_there, seen = sql_effects.are_there(head, self.target.db, self.target.name)
    if not is_there and is_by_hand then
      self.ctx:refuse(("the database lacks changes that you have skipped. Make them by hand, and resume. After any edit"
        .. " of %s, a resume asks for the line again"):format(file.path), seen)
    elseif not is_there then
      self.ctx:refuse("the database lacks changes of the failed attempt, so it was restored or changed since. Roll "
        .. "this run back or abandon it, then run the upgrade again", seen)
    end
  end
  if file.revision then self.review { name = file.name, path = file.path, sql = rest, revision = file.revision } end
  self:fact(M.SENT, attempt, function() return { statements = sql_progress.statements(whole), skipped = #ran } end)
  self:send(rest, attempt)
end

---@param digests string[]|false
---@return boolean
function Attempts:has_run_as_it_is(digests)
  local statements = sql_progress.statements(self.file.whole or self.file.sql)
  return digests and table.concat(digests) == table.concat(sql_progress.digests(statements, #statements))
end

--- The step's `verify`.
---@param attempt integer
---@return boolean
---@return string seen
function Attempts:verify(attempt)
  local sent = self:outer_fact(M.SENT, attempt)
  local digests = sent and sql_progress.digests(sent.statements, #sent.statements)
  local is_there, seen = true, "the file was edited after it had run"
  if not self.file.revision or self:has_run_as_it_is(digests) then
    local file = { name = self.file.name, sql = self.file.whole or self.file.sql }
    is_there, seen = sql_effects.are_there(file, self.target.db, self.target.name)
  end
  if is_there then self:outer_fact(M.WHOLE, nil, function() return digests end) end
  return is_there, seen
end

--- Refuses a resume, but no rollback, if the file was edited after its step: that edit would never be applied.
function Attempts:require_unchanged()
  local file = self.file
  if not file.revision or self.has_tried then return end
  local digests = self:outer_fact(M.WHOLE)
  self.ctx:require(("%s has run as it is now (%s)"):format(file.name, file.revision), function()
    if self:has_run_as_it_is(digests) then return true end
    return false, file.path .. " was edited after all of it had run; put it back, and run further statements by hand"
  end)
end

return M
