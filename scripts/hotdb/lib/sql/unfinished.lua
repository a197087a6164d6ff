-- SQL that an earlier run has applied only in part, before that run was abandoned, or rolled back without a restore.
-- The history shows only the latest run, so each run passes on what it has found.
local ops = require "ops"
local procedure = require "ops.procedure"
local sql_attempts = require "hotdb.lib.sql.attempts"
local sql_effects = require "hotdb.lib.sql_effects"
local sql_progress = require "hotdb.lib.sql.progress"

local M = {}

local FOUND, BEGUN = "unfinished SQL", "SQL to run"
local PROCEDURES = { node = { "node", "pair", "cluster", "rooms", "config_db" }, platform = { "platform" } }

--- A file that is whole has `is_whole`, and `ran` if that is known. One that has stopped has `sent` and `stop`.
---@alias hotdb.FileProgress {name: string, is_whole: boolean?, ran: string[]?, sent: any, stop: any, count: any}
---@alias hotdb.UnfinishedSql {run: string, server: string, database: string, files: hotdb.FileProgress[]}

--- Records which files the run is about to send.
---@param ctx any
---@param target any
---@param files hotdb.SqlFile[]
---@param keep boolean? a rollback leaves their changes
function M.note_begin(ctx, target, files, keep)
  ctx:fact(BEGUN, function()
    local list = {}
    for i, file in ipairs(files) do list[i] = { name = file.name, ran = file.ran } end
    return { server = target.name, database = target.database, keep = keep or false, files = list }
  end, { if_unrecorded = false })
end

---@param facts table<string, any> by their names without groups
---@param name string
---@return any sent of the last attempt that may have sent something
---@return hotdb.SqlStop?
local function last_attempt(facts, name)
  local sent, stop, latest = nil, nil, 0
  for path, value in pairs(facts) do
    local attempt = tonumber(path:match("%d+$"))
    if attempt and attempt > latest and value and path == sql_attempts.SENT:format(name, attempt) then
      local its_stop = facts[sql_attempts.STOP:format(name, attempt)]
      if its_stop ~= false then sent, stop, latest = value, its_stop or {}, attempt end
    end
  end
  return sent, stop
end

---@param last {run: string, state: string}
---@param facts table<string, any>
---@return hotdb.UnfinishedSql|false
local function left_by(last, facts)
  local begun, inherited = facts[BEGUN], facts[FOUND] or false
  if last.state == "done" then return false end
  if not begun or last.state == "rolled_back" and not begun.keep then return inherited end
  local files, has_sent = {}, false
  for i = #begun.files, 1, -1 do
    local name = begun.files[i].name
    local whole, sent, stop = facts[sql_attempts.WHOLE:format(name)], last_attempt(facts, name)
    if whole or has_sent then
      files[i] = { name = name, is_whole = true, ran = whole or nil }
    else
      files[i] = { name = name, sent = sent, stop = stop, ran = not sent and begun.files[i].ran or nil }
    end
    has_sent = has_sent or files[i].is_whole or sent ~= nil
  end
  if not has_sent then return inherited end
  return not files[#files].is_whole
    and { run = last.run, server = begun.server, database = begun.database, files = files }
end

--- The latest run on these hosts that has checked SQL files, and its facts.
---@param kind string of the program
---@param hosts string[]
---@return any last
---@return table<string, any>
local function latest_run(kind, hosts)
  local latest, its_facts = nil, {}
  for _, name in ipairs(PROCEDURES[kind]) do
    for _, host in ipairs(hosts) do
      local last, facts = procedure.last("hotdb.upgrade." .. name, { target = host }), {}
      for path, value in pairs(last and last.facts or {}) do facts[path:match("[^/]*$")] = value end
      if facts[FOUND] ~= nil and (not latest or last.run > latest.run) then latest, its_facts = last, facts end
    end
  end
  return latest, its_facts
end

---@param target any
---@return hotdb.UnfinishedSql|false
local function find(target)
  local last, facts = latest_run(target.db.program.kind, target.hosts or { target.db.program.name })
  local left = last and left_by(last, facts)
  if not left or left.database ~= target.database or not ops.list.contains(target.db.names, left.server) then
    return false
  end
  for _, one in ipairs(left.files) do one.count = one.sent and sql_attempts.count(target, one.sent, one.stop) end
  return left
end

--- What the tables and columns show: "continue" if they are as the earlier run left them, "ignore" if the database was
--- restored, and false if the statements that have run add none.
---@param target any
---@param left hotdb.UnfinishedSql
---@param by_name table<string, hotdb.SqlFile>
---@return string|false
local function evident_answer(target, left, by_name)
  local heads = {}
  for _, one in ipairs(left.files) do
    local file, count = by_name[one.name], one.is_whole and math.huge or one.count and one.count.least
    if file and count then heads[#heads + 1] = sql_progress.head(file.sql, count) end
  end
  local head = { name = "", sql = table.concat(heads, "\n;\nDELIMITER ;\n") }
  local is_there = sql_effects.are_there(head, target.db, target.name)
  if is_there ~= sql_effects.are_new({ head }, target.db, target.name) then
    return is_there and "continue" or "ignore"
  end
  return false
end

---@param ctx any
---@param target any
---@param left hotdb.UnfinishedSql
---@param by_name table<string, hotdb.SqlFile>
---@return boolean continues
local function ask(ctx, target, left, by_name)
  local open, lacks = {}, false
  for _, one in ipairs(left.files) do
    if not one.is_whole then open[#open + 1], lacks = one.name, lacks or not by_name[one.name] end
  end
  local names = table.concat(open, ", ")
  local text = ("The run %s has applied only a part of its SQL to %s; it has not finished %s. "):format(left.run,
    target.db:shown(left.server), names)
  local ignore = "If you have restored the database, or run the rest by hand, answer ignore."
  local answer = ctx:choose(FOUND, lacks and { choices = { "stop", "ignore" }, assume = "stop",
    text = text .. "--sql lacks what is left, so the new version would run with a part of its schema. " .. ignore,
  } or { choices = { "continue", "ignore", "stop" }, assume = "continue",
    default = ctx:fact("state of the unfinished SQL", function() return evident_answer(target, left, by_name) end)
      or nil,
    text = text .. "To send only the statements that have not run, answer continue. " .. ignore })
  if answer == "stop" then
    ctx:refuse(("the SQL of the run %s is unfinished; run the upgrade with the corrected %s in --sql"):format(left.run,
      names))
  end
  return answer == "continue"
end

--- Takes the statements that an earlier run has applied out of `files`. `target.hosts`: the names of the hosts whose
--- runs count; default is the program's host.
---@param ctx any
---@param target any from `config_checks.find`
---@param files hotdb.SqlFile[]
function M.take_over(ctx, target, files)
  local left, by_name = ctx:fact(FOUND, function() return find(target) end, { if_unrecorded = false }), {}
  for _, file in ipairs(files) do by_name[file.name] = file end
  if not left or not ask(ctx, target, left, by_name) then return end
  for _, one in ipairs(left.files) do
    local file = by_name[one.name]
    if file then
      local own = sql_progress.statements(file.sql)
      file.ran = one.sent and sql_attempts.decide(ctx, ("where %s stopped"):format(file.name), file.name,
        one.sent.statements, one.count) or one.ran or sql_progress.digests(own, one.is_whole and #own or 0)
      local rest, problem = sql_progress.rest(file.name, file.sql, file.ran)
      -- A rollback skips a precondition that the journal lacks.
      if not rest then ctx:require(file.name .. " can be continued", function() return false, problem end) end
      file.whole, file.sql = file.sql, rest or ""
    end
  end
end

return M
