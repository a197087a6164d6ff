-- The state of a group as data, and as a tree. At the prompt: require("mysql_ha.lib.report").show "@mysql"
local data, list, ops = require "data", require "ops.list", require "ops"
local decision, evidence = require "mysql_ha.lib.decision", require "mysql_ha.lib.evidence"
local groups, writes = require "mysql_ha.lib.group", require "mysql_ha.lib.writes"
local probe = require "mysql_ha.lib.evidence.probe"
local readers, settings = require "mysql_ha.lib.readers", require("mysql_ha.library").settings

local report = {}

---@class mysql_ha.ReadOptions  for a caller that has probed the servers, and has checks of its own
---@field max_lag integer?  instead of the setting
---@field without_ssh string[]?  servers whose hosts are not read
---@field frozen { name: string, message: string }?  a server that has timed out, so that nothing waits for it again
---@field skips_sessions boolean?  true: leave out blocked writers, `blockers` and `unlisted`

--- The status of a group, as mysql_ha.status prints it with --json.
---@param group mysql_ha.Group
---@param options mysql_ha.ReadOptions?
---@return table
function report.read(group, options)
  options = options or {}
  for _, name in ipairs(options.without_ssh or {}) do group:get(name).runner = nil end
  local frozen = options.frozen
  local survey = probe.survey(group, frozen and frozen.name)
  if frozen then survey.by_name[frozen.name].error = { code = "mysql.timeout", message = frozen.message } end
  local facts, by_name, without_ssh = evidence.read(group, nil, survey), {}, {}
  for _, member in ipairs(facts.members) do
    by_name[member.name] = member
    if options.skips_sessions then member.blocked = nil end
    without_ssh[#without_ssh + 1] = not group:get(member.name).runner and member.name or nil
  end
  local result = decision.decide(facts, setmetatable({ max_lag = options.max_lag }, { __index = settings }))
  local servers = list.map(ops.each(survey.members, { parallel = 128 }, function(member)
    local status, own = member.status or {}, by_name[member.name]
    local errant = own.errant or member.errant
    -- A server that cannot commit may keep its list of replicas locked.
    local is_fine = own.state == "up" and not (own.disk or own.stalled or member.error)
    local unlisted = is_fine and not options.skips_sessions and readers.unlisted(group, survey, member)
    return { name = member.name, reachable = member.reachable, error = member.error and member.error.message,
      state = own.state, disk = own.disk, version = member.version, writable = member.writable,
      source = own.replica and own.replica.source or member.source, io = status.io,
      applier = status.applier, lag = status.lag, executed = member.executed, semi_sync = member.semi_sync,
      errant = errant ~= "" and errant or nil, unlisted = unlisted and data.list(unlisted) or nil,
      has_errant = errant and errant ~= "", promotion = own.promotion, location = own.location,
      in_maintenance = own.in_maintenance,
      blockers = data.list(member.writable and own.state == "up" and not options.skips_sessions
        and ops.try(function() return writes.blockers(group:get(member.name)) end, { "mysql.*" }) or {}) }
  end), function(one) return one.value end)
  return { primary = result.primary, writable = data.list(survey.writable), healthy = #result.findings == 0,
    warnings = result.warnings[1] and data.list(result.warnings) or nil,
    servers = servers, findings = data.list(result.findings), unchecked = data.list { without_ssh[1]
      and ("the free disk space of %s, which needs ssh"):format(table.concat(without_ssh, ", ")) } }
end

---@param server table
---@return string
local function rules_of(server)
  return (server.location and (", at " .. server.location) or "")
    .. (server.promotion and (", promotion: " .. server.promotion) or "")
    .. (server.in_maintenance and ", in maintenance" or "")
end

---@param server table
---@return string
local function describe(server)
  if server.state == "down" or server.state == "hanging" then return server.state == "down" and "down" or "hangs" end
  if not server.reachable then return "cannot be queried" end
  local state, words = server.semi_sync or {}, { server.writable and "writable" or "read-only" }
  ---@param text string|false|nil
  local function add(text) words[#words + 1] = text or nil end
  add(server.version:match("^[%d.]+%-MariaDB") or server.version:match("^[%d.]+"))
  add(server.lag and ("lag %d s"):format(server.lag))
  add(server.io and server.io ~= "running" and "I/O thread " .. server.io)
  add(server.applier and server.applier ~= "running" and "applier " .. server.applier)
  add(state.primary_enabled and (state.primary_active
    and ("semi-sync: waits for %d of %d"):format(state.required, state.replicas) or "semi-sync: fallen back"))
  add(state.replica_active and server.io == "running" and "acknowledges")
  add(server.errant and "errant " .. server.errant)
  add(server.disk and "disk full")
  return table.concat(words, ", ")
end

--- A server's control characters must not reach the terminal.
---@param line string
---@return string
function report.printable(line) return (line:gsub("%c", " "):gsub("\194[\128-\159]", " ")) end

---@param servers table[]  as in the result of report.read
---@param primary string?  the top of a ring
---@return string
function report.tree(servers, primary)
  local lines, is_drawn, is_known = {}, {}, {}
  ---@param server table
  ---@param branch string  before its name
  ---@param indent string  before the lines below it
  local function draw(server, branch, indent)
    is_drawn[server] = true
    lines[#lines + 1] = ("%s%s  %s%s%s"):format(branch, server.name, describe(server), rules_of(server),
      branch == "" and server.source and ", replicates from " .. server.source or "")
    local below = list.filter(servers, function(one) return one.source == server.name and not is_drawn[one] end)
    local unlisted = server.unlisted or {}
    local count = #below + #unlisted
    for _, session in ipairs(server.blockers or {}) do
      lines[#lines + 1] = ("%s%s  session %s of %s has been writing for %s s: %s"):format(indent,
        count > 0 and "│" or " ", session.id, session.user, session.seconds, session.statement or "idle")
    end
    for i, one in ipairs(below) do
      draw(one, indent .. (i < count and "├─ " or "└─ "), indent .. (i < count and "│  " or "   "))
    end
    for i, reader in ipairs(unlisted) do
      lines[#lines + 1] = ("%s%s%s  not listed"):format(indent, i < #unlisted and "├─ " or "└─ ", readers.name(reader))
    end
  end
  for _, server in ipairs(servers) do is_known[server.name] = true end
  for _, server in ipairs(servers) do
    local is_top = not is_known[server.source or ""] or server.name == primary
    if is_top and not is_drawn[server] then draw(server, "", "") end
  end
  for _, server in ipairs(servers) do  -- the members of a ring
    if not is_drawn[server] then draw(server, "", "") end
  end
  return table.concat(list.map(lines, report.printable), "\n")
end

---@param state table  of report.read
---@return string
function report.text(state)
  local lines = { "", state.healthy and "Healthy." or nil }
  for _, finding in ipairs(state.findings) do lines[#lines + 1] = "- " .. decision.sentence(finding) end
  for _, warning in ipairs(state.warnings or {}) do lines[#lines + 1] = ("Warning: %s."):format(warning.text) end
  for _, server in ipairs(state.servers) do
    for _, reader in ipairs(server.unlisted or {}) do
      lines[#lines + 1] = ("Not listed: %s replicates from %s. No procedure checks or moves it; add it to the "
        .. "servers of the inventory."):format(readers.name(reader), server.name)
    end
  end
  for _, what in ipairs(state.unchecked or {}) do lines[#lines + 1] = ("Not checked: %s."):format(what) end
  local backups = state.backups
  lines[#lines + 1] = backups and (backups.error and ("Backups: %s."):format(backups.error)
    or backups.is_outdated and "Backups: recoverable only until the upgrade."
    or backups.archive and os.date("!Backups: recoverable until %Y-%m-%dT%H:%M:%SZ.", backups.archive)
    or backups.backup and os.date("!Backups: the newest is of %Y-%m-%dT%H:%M:%SZ, without logs.", backups.backup)
    or "Backups: none yet. `opshost run mysql_ha.backup` takes one.")
  if backups and backups.backup and not backups.restore_test then
    lines[#lines + 1] = "Warning: no kept backup has passed a restore test. mysql_ha.restore_test runs one."
  end
  return report.tree(state.servers, state.primary) .. "\n" .. table.concat(list.map(lines, report.printable), "\n")
end

---@param selection string?  hosts of the inventory; default: "@mysql"
function report.show(selection)
  print(report.text(report.read(groups.of_arguments(selection and { "--servers", selection } or {}))))
end

return report
