-- The area "redis": the Redis and Valkey servers of a host, read with their own client.
local datastores = require "triage.lib.datastores"
local format, servers = require "triage.lib.format", require "triage.checks.redis.servers"

--- The use of memory moves around its limit, because the buffers of clients come and go.
local FULL = 0.98
--- The buffer of a request counts too, so large writes are refused earlier. Redis does not say when it has refused one.
local FULL_FOR_LARGE_WRITES = 0.9

---@param server triage.RedisServer
---@param report triage.Report
local function saves(server, report)
  local info = assert(server.info)
  local has_lost_log = info.aof_last_write_status == "err"
  local has_lost_snapshot = info.rdb_last_bgsave_status == "err"
  local has_lost_rewrite = info.aof_enabled == "1" and info.aof_last_bgrewrite_status == "err"
  if not (has_lost_log or has_lost_snapshot or has_lost_rewrite) then return end
  local stops_writes = info["config:stop-writes-on-bgsave-error"] == "yes" and info["config:save"] ~= ""
  -- Where CONFIG is disabled, the count of refusals tells.
  if not info["config:stop-writes-on-bgsave-error"] then stops_writes = info.errorstat_MISCONF ~= nil end
  local refuses = has_lost_log or has_lost_snapshot and stops_writes
  local directory = info["config:dir"]
  report:problem { subjects = server.subjects, harms = refuses or nil,
    text = ("%s cannot %s%s%s"):format(server.name, has_lost_snapshot and "save" or "write its append-only file",
      directory and " in " .. directory or "", refuses and ", and refuses writes" or ""),
    needs = { directory and "file:" .. directory },
    evidence = { ("changes since its last save: %s"):format(info.rdb_changes_since_last_save or "unknown") },
    next = server.unit and { logs = server.unit } or servers.cli(server, "info", "persistence") }
end

--- A cache is always full, so that is a problem only if the server cannot evict.
---@param server triage.RedisServer
---@param report triage.Report
local function memory(server, report)
  local info = assert(server.info)
  local limit, policy = tonumber(info.maxmemory or "") or 0, info.maxmemory_policy or ""
  local used = (tonumber(info.used_memory or "") or 0) - (tonumber(info.mem_not_counted_for_evict or "") or 0)
  local refused = (info.errorstat_OOM or ""):match("count=(%d+)")
  -- A replica ignores the limit.
  if limit == 0 or used < limit * (refused and FULL_FOR_LARGE_WRITES or FULL) or info.role ~= "master" then return end
  local expiring = 0
  for name, value in pairs(info) do
    if name:find("^db%d+$") then expiring = expiring + (tonumber(value:match("expires=(%d+)") or "") or 0) end
  end
  if policy ~= "noeviction" and not (policy:find("^volatile") and expiring == 0) then return end
  report:problem { subjects = server.subjects, harms = true, next = servers.cli(server, "info", "memory"),
    text = ("%s refuses writes for lack of memory: it uses %s of %s"):format(server.name, format.size(used),
      format.size(limit)),
    evidence = { ("maxmemory-policy is %s%s"):format(policy, policy == "noeviction" and "" or ", and no key expires"),
      refused and ("it has refused %s since its start"):format(format.count(tonumber(refused) or 0, "command")) } }
end

---@param server triage.RedisServer
---@param report triage.Report
local function replication(server, report)
  local info, next = assert(server.info), servers.cli(server, "info", "replication")
  local good, wanted = tonumber(info.min_slaves_good_slaves or ""), tonumber(info["config:min-replicas-to-write"] or "")
  if info.role == "master" and good and good < (wanted or 1) then
    report:problem { text = server.name .. " refuses writes, because min-replicas-to-write finds too few replicas",
      subjects = server.subjects, harms = true, next = next }
  end
  if info.master_link_status ~= "down" then return end
  local primary = ("%s:%s"):format(info.master_host, info.master_port)
  if info.master_sync_in_progress == "1" then
    report:note(("%s is copying all data from its primary %s"):format(server.name, primary))
    return
  end
  local seconds = tonumber(info.master_link_down_since_seconds or "") or -1
  -- A stopped replication stays a problem at any age, so its start is only evidence.
  report:problem { text = ("%s is a replica, and its link to %s is down"):format(server.name, primary),
    subjects = { "redis:link", server.subjects[2] }, needs = { "address:" .. primary },
    evidence = { seconds >= 0 and ("it has been down for %s"):format(format.age(seconds)) or "it has never been up" },
    next = server.unit and { logs = server.unit } or next }
end

---@type triage.Area
return {
  name = "redis",
  applies = servers.run_on,
  checks = {
    { name = "redis.status", host = datastores.status(servers) },
    { name = "redis.saves", host = datastores.check(servers, saves) },
    { name = "redis.memory", host = datastores.check(servers, memory) },
    { name = "redis.replication", host = datastores.check(servers, replication) },
  },
}
