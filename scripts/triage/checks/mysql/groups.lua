-- Finds the replication groups among the MySQL servers of a site. mysql_ha judges one primary with its replicas, and
-- would advise a rejoin for a server that has nothing to do with them.
local list = require "ops.list"
local server = require "triage.checks.mysql.server"

---@class triage.MysqlMember
---@field name string
---@field host triage.Host
---@field seen triage.MysqlServer
---@field channels mysql.ReplicaStatus[]  empty if it has no source, or cannot be queried
---@field source triage.MysqlMember?  of its first channel; nil: that is none of the checked servers
---@field group triage.MysqlMember[]

local groups = {}

---@param member triage.MysqlMember
---@param all triage.MysqlMember[]
---@return triage.MysqlMember?
local function source_of(member, all)
  local channel = member.channels[1]
  if not channel then return nil end
  local by_address = list.filter(all, function(other)
    local vars = other.host.vars
    local port = tonumber(vars.mysql_replication_port or server.port(other.host))
    return other ~= member and channel.primary_port == port
      and (list.contains({ other.name, other.host.address, vars.mysql_replication_address }, channel.primary_host)
        or other.host.reachable and list.contains(other.host.survey.lines.address, channel.primary_host)
          and not channel.primary_host:find("^127%."))
  end)
  -- Separate groups often use the same ids, so an id counts only if it is unique.
  local by_id = list.filter(all, function(other)
    return other ~= member and other.seen.values.server_id == tostring(channel.primary_server_id)
  end)
  return by_address[1] or #by_id == 1 and by_id[1] or nil
end

---@param one triage.MysqlMember
---@param other triage.MysqlMember
local function join(one, other)
  local group = one.group
  for _, member in ipairs(group ~= other.group and other.group or {}) do
    group[#group + 1], member.group = member, group
  end
end

--- Galera and Group Replication share transactions without a channel.
---@param member triage.MysqlMember
---@return boolean
local function may_be_detached(member)
  local values = member.seen.values
  return member.host:in_group "mysql" and values.wsrep_on ~= "ON" and (values.group_replication_group_name or "") == ""
end

--- Whether two servers have transactions of the same origin, so that one has been a replica.
---@param one table<string, string>
---@param other table<string, string>
---@return boolean
local function share_history(one, other)
  local others = "," .. (other.gtid_current_pos or other.gtid_executed or ""):gsub("%s", "")
  for part in (one.gtid_current_pos or one.gtid_executed or ""):gmatch("[^,%s]+") do
    local origin = part:match("^[^:]+:") or part:match("^%d+%-%d+%-")
    if origin and others:find("," .. origin, 1, true) then return one.server_id ~= other.server_id end
  end
  return false
end

---@param members triage.MysqlMember[]
---@return triage.MysqlMember[][]
local function distinct(members)
  return list.map(list.filter(members, function(member) return member.group[1] == member end),
    function(member) return member.group end)
end

---@param members triage.MysqlMember[]
---@return triage.MysqlMember[][]  a lone server is a group of one
function groups.of(members)
  for _, member in ipairs(members) do member.group, member.source = { member }, source_of(member, members) end
  for _, member in ipairs(members) do join(member.source or member, member) end
  local candidates = list.filter(members, may_be_detached)
  for _, member in ipairs(candidates) do
    for _, other in ipairs(#member.group == 1 and not member.channels[1] and candidates or {}) do
      if #member.group == 1 and share_history(member.seen.values, other.seen.values) then join(other, member) end
    end
  end
  -- A replica that is down or empty shows no link. It is assigned only if there is exactly one group: in the wrong
  -- group, the advice would be to rejoin it to the wrong primary.
  local linked = list.filter(distinct(candidates), function(group) return #group > 1 end)
  for _, member in ipairs(#linked == 1 and candidates or {}) do
    local is_unlinked = #member.group == 1 and not member.channels[1]
    if is_unlinked and member.seen.values.read_only ~= "OFF" then join(linked[1][1], member) end
  end
  -- In the order of the inventory, the advice needs no --servers.
  return list.map(distinct(members), function(group)
    return list.filter(members, function(member) return member.group == group end)
  end)
end

--- Whether mysql_ha supports a group: GTIDs, and one channel for each replica. A ring, or a source outside of the
--- group, may be another topology, unless the site has declared a pair.
---@param group triage.MysqlMember[]
---@return boolean
function groups.suits_mysql_ha(group)
  local is_ring, has_other_source = true, false
  for _, member in ipairs(group) do
    if member.channels[2] or (member.seen.values.gtid_mode or "ON") ~= "ON" then return false end
    is_ring = is_ring and member.channels[1] ~= nil
    has_other_source = has_other_source or member.channels[1] ~= nil and not member.source
  end
  local declared = require("mysql_ha.library").settings.two_way
  local is_pair = #list.filter(group, function(member) return list.contains(declared, member.name) end) == 2
  return #group > 1 and (not is_ring and not has_other_source or is_pair)
end

return groups
