-- How a server's settings would change the service if it became the primary, and whether it has skipped replication
-- errors. A pure function of the facts. A fact that is missing gives no result.
local list, preference = require "ops.list", require "mysql_ha.lib.decision.preference"
local topology = require "mysql_ha.lib.decision.topology"

local drift = {}

---@class mysql_ha.Drift
---@field damage string?  a clause: it has skipped errors, so equal GTIDs do not prove equal rows
---@field differences string[]  clauses, the most serious one first
---@field weight integer  of the differences; 0: there are none, or none that shows this server to be the worse one

---@class mysql_ha.DriftRule
---@field name string  of the variable
---@field weight integer
---@field quality (fun(value: string): number)?  higher is better; without it, no value is better than another
---@field is_durability boolean?
---@field is_versioned boolean?  its default differs between release series
---@field compared string?  the fact that is compared in its place, if the server has reported that

--- More than all rules together: such a server can lose rows at any time, and not every skip is counted.
local SKIPS_ERRORS = 100

---@param value string
---@return number
local function size(value) return tonumber(value) or 0 end

---@type mysql_ha.DriftRule[]
local RULES = {
  { name = "time_zone", weight = 4, compared = "utc_offsets" },
  { name = "sql_mode", weight = 4, is_versioned = true },
  { name = "collation_server", weight = 4, is_versioned = true },  -- it implies the character set
  { name = "transaction_isolation", weight = 4 },
  { name = "autocommit", weight = 4 },
  { name = "lower_case_table_names", weight = 4 },
  { name = "explicit_defaults_for_timestamp", weight = 4, is_versioned = true },
  { name = "sync_binlog", weight = 3, is_durability = true,
    quality = function(value) return value == "0" and -math.huge or -size(value) end },
  { name = "innodb_flush_log_at_trx_commit", weight = 3, is_durability = true,
    quality = function(value) return value == "0" and 0 or value == "2" and 1 or 2 end },
  { name = "max_connections", weight = 2, quality = size },
  { name = "max_allowed_packet", weight = 2, quality = size },
  { name = "wait_timeout", weight = 1, quality = size },
}

--- The settings with which the applier continues after an error, as an option file has them.
---@param member mysql_ha.Member
---@return string?
local function skipping(member)
  local variables, found = member.variables or {}, {}
  for _, prefix in ipairs { "slave", "replica" } do
    local errors, mode = variables[prefix .. "_skip_errors"] or "", variables[prefix .. "_exec_mode"]
    if errors ~= "" and errors ~= "OFF" then found[#found + 1] = ("%s_skip_errors=%s"):format(prefix, errors) end
    if mode == "IDEMPOTENT" then found[#found + 1] = prefix .. "_exec_mode=IDEMPOTENT" end
  end
  return found[1] and table.concat(found, ", ")
end

---@param rule mysql_ha.DriftRule
---@param one mysql_ha.Member
---@param other mysql_ha.Member
---@return boolean
local function agree(rule, one, other)
  local name = one.variables[rule.compared] and other.variables[rule.compared] and rule.compared or rule.name
  return one.variables[name] == other.variables[name]
end

--- The server with the best value, if that is better than the member's.
---@param rule mysql_ha.DriftRule
---@param member mysql_ha.Member
---@param others mysql_ha.Member[]
---@return mysql_ha.Member?
local function better(rule, member, others)
  local best = topology.best({ member, unpack(others) }, function(one)
    return { rule.quality(one.variables[rule.name]) }
  end)
  return best ~= member and best or nil
end

--- A server with the most common other value, unless the member's own value is more common.
---@param rule mysql_ha.DriftRule
---@param member mysql_ha.Member
---@param others mysql_ha.Member[]
---@return mysql_ha.Member?
---@return boolean is_tie
local function more_usual(rule, member, others)
  ---@param one mysql_ha.Member
  ---@return integer
  local function votes(one)
    return #list.filter({ member, unpack(others) }, function(other) return agree(rule, one, other) end)
  end
  local rival = topology.best(list.filter(others, function(other) return not agree(rule, member, other) end),
    function(other) return { votes(other) } end)
  if not rival or votes(rival) < votes(member) then return nil, false end
  return rival, votes(rival) == votes(member)
end

--- The server from which a member differs in one variable.
---@param view mysql_ha.View
---@param rule mysql_ha.DriftRule
---@param member mysql_ha.Member
---@param old mysql_ha.Member?
---@return mysql_ha.Member?
---@return boolean counts  false: nothing shows which of the two values the clients expect
local function reference(view, rule, member, old)
  local others = list.filter(view:others(member), function(other) return (other.variables or {})[rule.name] ~= nil end)
  if old and old.state ~= "up" and (old.variables or {})[rule.name] then table.insert(others, old) end
  -- A lossless site needs durable commits, even if its present primary lacks them.
  local follows_old = old ~= nil and list.contains(others, old) and not (rule.is_durability and view.settings.lossless)
  if rule.quality then return better(rule, member, follows_old and { old } or others), true end
  local other, is_tie = more_usual(rule, member, follows_old and { old } or others)
  if not other then return nil, false end
  -- In a rolling upgrade, a new default is no mistake of this server.
  local is_new_default = rule.is_versioned and topology.series(member) ~= topology.series(other)
  return other, (follows_old or not is_tie) and not is_new_default
end

---@param modes string  separated by commas
---@param others string
---@return string  those that `others` lacks
local function modes_beyond(modes, others)
  local found = {}
  for mode in modes:gmatch("[^,]+") do
    if not ("," .. others .. ","):find("," .. mode .. ",", 1, true) then found[#found + 1] = mode end
  end
  return table.concat(found, ",")
end

---@param name string  of a variable
---@param member mysql_ha.Member
---@param other mysql_ha.Member
---@return string
local function clause(name, member, other)
  local own, expected = member.variables[name], other.variables[name]
  if name ~= "sql_mode" then
    return ("%s has %s=%s (%s has %s)"):format(member.name, name, own, other.name, expected)
  end
  local added, lacking = modes_beyond(own, expected), modes_beyond(expected, own)
  return ("%s has another sql_mode than %s (%s%s%s)"):format(member.name, other.name,
    added ~= "" and "with " .. added or "", added ~= "" and lacking ~= "" and "; " or "",
    lacking ~= "" and "without " .. lacking or "")
end

--- Whether a server has skipped replication errors, or is set to.
---@param member mysql_ha.Member
---@return boolean
function drift.may_lack_rows(member) return (member.skipped_errors or 0) > 0 or skipping(member) ~= nil end

--- Evidence that a server has skipped replication errors since its start.
---@param member mysql_ha.Member
---@return string?  a clause
function drift.damage(member)
  local count, cause = member.skipped_errors or 0, skipping(member)
  return count > 0 and ("%s has skipped %d error%s%s, so its rows may differ"):format(member.name, count,
    count == 1 and "" or "s", cause and " (" .. cause .. ")" or "") or nil
end

--- Compares a member with the old primary, or with the watcher's last poll of it. If its variables are unknown, the
--- other servers replace it: their most common value counts, their safest durability, and their largest limit.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@param old mysql_ha.Member?
---@return mysql_ha.Drift
function drift.of(view, member, old)
  local found = { damage = drift.damage(member), differences = {}, weight = 0 }
  if not member.variables then return found end
  old = old and old.last_poll --[[@as mysql_ha.Member]] or old
  local cause = skipping(member)
  if cause then
    found.weight = SKIPS_ERRORS
    -- The clause of the damage names the setting already.
    found.differences[1] = not found.damage and ("%s ignores replication errors (%s)"):format(member.name, cause) or nil
  end
  for _, rule in ipairs(RULES) do
    local other, counts
    if member.variables[rule.name] then other, counts = reference(view, rule, member, old) end
    if other then
      table.insert(found.differences, clause(rule.name, member, other))
      found.weight = found.weight + (counts and rule.weight or 0)
    end
  end
  return found
end

--- The finding about a replica that has skipped errors. It stops no procedure, because other replicas may be intact.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@return mysql_ha.Finding?
function drift.finding(view, member)
  local damage = view.roles.primary and member ~= view.roles.primary and drift.damage(member)
  if not damage then return nil end
  local command = view:command "verify"
  return { server = member.name, command = command, is_warning = true, text = drift.with_cure(damage, command) }
end

---@param damage string
---@param command string  that of `verify`
---@return string
function drift.with_cure(damage, command)
  return ("%s. Compare them with `%s`. Then remove that setting and restart the server, which resets the count")
    :format(damage, command)
end

--- The differences of the replicas that may become the primary. They are no findings: the cluster works.
---@param view mysql_ha.View
---@return { server: string, text: string }[]
function drift.warnings(view)
  local found, primary = {}, view.roles.primary
  for _, member in ipairs(primary and view:others(primary) or {}) do
    local may_be_promoted = not preference.objection(member) and not (member.replica and member.replica.delay > 0)
    for _, text in ipairs(may_be_promoted and drift.of(view, member, primary).differences or {}) do
      found[#found + 1] = { server = member.name, text = text }
    end
  end
  return found
end

return drift
