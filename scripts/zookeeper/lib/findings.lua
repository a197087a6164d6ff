-- The state of an ensemble for zookeeper.status: its members, and each problem with the command that helps.
local list, ops, tables = require "ops.list", require "ops", require "ops.table"
local files, health = require "zookeeper.lib.files", require "zookeeper.lib.health"
local layout = require "zookeeper.lib.layout"
local settings = require("zookeeper.library").settings

---@alias zookeeper.Finding { server: string?, text: string, command: string? }

local findings = {}

-- These settings normally differ between members. layout.lua compares the server.N lines.
local OWN = { "^server%.", "^dataDir$", "^dataLogDir$", "^dynamicConfigFile$", "^peerType$", "^version$",
  "[cC]lientPort", "Address$", "^ssl%..*[sS]tore%.", "^admin%.serverPort$", "^metricsProvider%.http" }

--- The settings that differ between members. Values are left out, because some are passwords.
---@param configs table<string, zookeeper.Config>
---@return string[]
function findings.differences(configs)
  local hosts, names, texts = tables.keys(configs), {}, {}
  for _, host in ipairs(hosts) do names = tables.merge(names, configs[host]) end
  for _, name in ipairs(tables.keys(names)) do
    local others = list.filter(hosts, function(host) return configs[host][name] ~= configs[hosts[1]][name] end)
    if others[1] and not list.filter(OWN, function(pattern) return name:find(pattern) end)[1] then
      texts[#texts + 1] = ("%s differs between %s and %s"):format(name, hosts[1], table.concat(others, ","))
    end
  end
  return texts
end

---@param member zookeeper.Member
---@param state zookeeper.State
---@return table
local function row_of(member, state)
  local row = { name = member.name, id = member.layout.id, voter = member.layout.is_voter, mode = state.mode,
    version = state.version, zxid = state.zxid and health.zxid_text(state.zxid), lag = state.lag, nodes = state.nodes,
    in_sync = not state.problem, error = member.layout.error }
  if not row.error then
    local _, failure = ops.try(function()
      row.free, row.has_data = files.free(member), files.has_log(member)
      row.is_down = not state.zxid and member:is_down()
    end, { "ssh.*", "service.*" })
    row.error = failure and failure.message
  end
  -- Since 3.6 a follower compares the digest of its tree with the leader's at each transaction.
  local metrics = state.zxid and member:ask("mntr")
  row.digest_mismatches = metrics and tonumber(metrics:match("digest_mismatches_count%s+(%d+)"))
  return row
end

---@param group zookeeper.Group
---@param row table
---@param state zookeeper.State
---@param has_quorum boolean
---@return zookeeper.Finding?
local function member_finding(group, row, state, has_quorum)
  local function finding(text, procedure)
    return { server = row.name, text = text,
      command = procedure and group:command(procedure .. " --target " .. row.name) }
  end
  local repair = has_quorum and "rebuild" or nil
  if row.error then
    return finding((state.problem and state.problem .. ", and " or "") .. "cannot be read: " .. row.error)
  end
  if state.differs then return finding("its data differs: it " .. state.problem, repair) end
  if state.has_other_digest then return finding("its data differs: its digest is not that of the majority", repair) end
  if row.is_down and not row.has_data then return finding("is down, and has no transaction log", repair) end
  if row.is_down then
    return finding("is down. If its log shows damaged data, it needs zookeeper.rebuild instead of a start", "restart")
  end
  if state.problem then return finding(state.problem, has_quorum and state.mode ~= "refused" and "restart" or nil) end
end

--- Followers count mismatches with the leader. If a majority does, the leader is the damaged member.
---@param group zookeeper.Group
---@param survey zookeeper.Survey
---@param rows table[]
local function compare_digests(group, survey, rows)
  local counting = list.filter(rows, function(row) return (row.digest_mismatches or 0) > 0 end)
  if survey.leader and #list.filter(counting, function(row) return row.voter end) >= health.majority(group) then
    counting = { { name = survey.leader } }
  end
  for _, row in ipairs(counting) do survey.by_name[row.name].has_other_digest = true end
end

---@param group zookeeper.Group
---@return table  the JSON of zookeeper.status
function findings.read(group)
  local read, configs = layout.read(group)
  layout.apply(group, read)
  local survey, rows, found = health.survey(group), {}, {}
  ops.each(group.members, {}, function(member, i) rows[i] = row_of(member, survey.by_name[member.name]) end)
  compare_digests(group, survey, rows)
  local votes, majority = health.votes(group, survey), health.majority(group)
  local has_quorum = not read.problem and votes >= majority
  local with_data = #list.filter(rows, function(row) return row.has_data and row.voter end)

  if read.problem then
    found[1] = { text = read.problem }
  elseif not has_quorum and not survey.leader then
    found[1] = { text = ("no quorum is visible: %d of %d voters are in sync. "):format(votes, group.voters)
      .. (with_data >= majority and "Bring back the members that have data"
        or "Too few voters are known to have data; if the others are lost, restore a backup"),
      command = with_data < majority and group:command("restore --from BACKUP") or nil }
  end
  local versions = {}
  for _, row in ipairs(rows) do
    found[#found + 1] = member_finding(group, row, survey.by_name[row.name], has_quorum)
    if row.free and row.free < settings.min_free then
      found[#found + 1] = { server = row.name, text = ("has only %d MiB free for its data. Delete old snapshots with"
        .. " zkCleanup.sh, or set autopurge.purgeInterval"):format(row.free / 2 ^ 20) }
    end
    if row.version then versions[row.version] = true end
  end
  if #tables.keys(versions) > 1 then
    found[#found + 1] = { text = ("the members run the versions %s. Finish the upgrade with zookeeper.upgrade"):format(
      table.concat(tables.keys(versions), " and ")) }
  end
  for _, text in ipairs(findings.differences(configs)) do
    found[#found + 1] = { text = text, command = group:command("restart --set " .. text:match("^%S+") .. "=VALUE") }
  end
  return { leader = survey.leader, voters = group.voters, in_sync = votes,
    survives = has_quorum and votes - majority or nil, healthy = found[1] == nil, servers = rows, findings = found }
end

return findings
