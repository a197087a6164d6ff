-- opshost run zookeeper.backup --to backups/monday
local data, list, machine = require "data", require "ops.list", require "local"
local procedure = require "ops.procedure"
local files, format = require "zookeeper.lib.files", require "zookeeper.lib.format"
local group, health = require "zookeeper.lib.group", require "zookeeper.lib.health"
local decision, layout = require "zookeeper.lib.decision", require "zookeeper.lib.layout"
local survey = require "zookeeper.lib.survey"
local param = procedure.param

-- Reads lines "LENGTH NAME". It cuts off the preallocated or torn end of each log, and deletes unused copies.
local TRIM = [[
set -eu
while read -r length name; do
  if [ "$length" = 0 ]; then rm -f -- "$name"; else truncate -s "$length" -- "$name" && sync -- "$name"; fi
done]]

--- Why a member cannot be the source; nil: it can.
---@param facts zookeeper.Facts
---@param member zookeeper.Member
---@param wanted string?  --from
---@return string?
local function objection(facts, member, wanted)
  local verdict = decision.decide(facts, { action = "backup", target = member.name, from = wanted })
  return verdict.seen or verdict.refusal
end

--- Chooses among the members that the rules allow. A follower is preferred, to keep the load off the leader.
---@param ctx ops.procedure.Context
---@param ensemble zookeeper.Group
---@param wanted string?
---@return string
local function choose_source(ctx, ensemble, wanted)
  local candidates = wanted and { ensemble:named(ctx, wanted) } or ensemble.members
  local facts, seen, best, best_rank = survey.read(ensemble), {}, nil, 0
  for _, member in ipairs(candidates) do
    local reason = objection(facts, member, wanted)
    if not reason then
      local rank = (files.list(member, "snapshot")[1] and 3 or 1) + (member.name == facts.leader and 0 or 1)
      if rank > best_rank then best, best_rank = member.name, rank end
    elseif reason ~= seen[#seen] then
      seen[#seen + 1] = reason
    end
  end
  if not best then
    ctx:refuse(("a backup needs a voter that is in sync with a quorum, and has intact data. See `%s`"):format(
      ensemble:command("status")), table.concat(seen, "; "))
  end
  return assert(best)
end

--- The transaction that the files of a server must reach. The zxid at the beginning of an epoch names none, so the
--- last one before it is taken from the members that are in sync.
---@param facts zookeeper.Facts
---@param zxid string  as the server reports it
---@return string
local function last_applied(facts, zxid)
  if not health.begins_epoch(zxid) then return zxid end
  local last = health.zxid("0")
  for _, own in ipairs(facts.members) do
    for _, other in ipairs(not own.problem and { own.zxid, own.disk and own.disk.zxid } or {}) do
      if other > last and other < zxid and not health.begins_epoch(other) then last = other end
    end
  end
  return last
end

--- Copies the newest complete snapshot and the logs after it, and verifies them.
---@param ctx ops.procedure.Context
---@param ensemble zookeeper.Group
---@param member zookeeper.Member
---@param p { to: string, from: string? }
---@param taken integer  the time at which the backup began
---@return { lengths: string, manifest: string }
local function copy(ctx, ensemble, member, p, taken)
  local directory = p.to
  local function fail(problem)
    local advice = problem:find("snappy") and "Set snapshot.compression.method=gz on the servers"
      or ("If a resume fails again, back up another member with --from and a new directory, and see `%s`")
        :format(ensemble:command("status"))
    ctx:fail(("the files of %s are not a complete backup: %s. %s"):format(member.name, problem, advice))
  end
  local function fetch(file)
    local path = directory .. "/" .. file.name
    -- The server keeps writing, so a checksum of the transfer could fail. The checksums inside the file are verified.
    local size = member.host:get(file.path, path, { mode = "0600", checksum = false }).size
    return { name = file.name, path = path, size = size }
  end
  local snapshots, start, kept = files.list(member, "snapshot"), health.zxid("0"), {}
  for i = #snapshots, 1, -1 do
    local copied = fetch(snapshots[i])
    local problem = format.snapshot_problem(copied.path)
    if not problem then
      start, kept[1] = snapshots[i].zxid, { name = copied.name, size = copied.size }
      break
    end
    -- The server may be writing the newest one.
    if i < #snapshots or i == 1 then fail(copied.name .. " " .. problem) end
  end

  -- A resume can come long after the choice of the source.
  local facts = survey.read(ensemble)
  local reason = objection(facts, member, p.from)
  if reason then fail(reason) end

  -- A snapshot also has parts of later transactions, so the logs must reach beyond its end.
  local state, logs = health.state_of(member), {}
  if state.problem then fail("it " .. state.problem) end
  for _, log in ipairs(files.list(member, "log")) do
    -- The last log that begins at or before the snapshot is needed too: it can contain later transactions.
    if log.zxid <= start then logs = {} end
    logs[#logs + 1] = log
  end
  if not kept[1] and not (logs[1] and list.contains({ "log.1", "log.100000001" }, logs[1].name)) then
    fail("it has no snapshot, and its logs do not begin with the first transaction")
  end
  logs = list.map(logs, fetch)
  local last, lengths, problem = format.check_logs(logs, start, health.begins_epoch(state.zxid))
  if problem then fail(problem) end
  local applied = last_applied(facts, state.zxid)
  if last < applied then
    fail(("they end at %s, but the ensemble has applied %s"):format(health.zxid_text(last), health.zxid_text(applied)))
  end

  for _, log in ipairs(logs) do
    if lengths[log.name] > 0 then kept[#kept + 1] = { name = log.name, size = lengths[log.name] } end
  end
  for _, file in ipairs(kept) do lengths[file.name] = file.size end
  local copies = list.filter(machine.list(directory), function(file) return file.name:find("^%l+%.%x+[.%l]*$") end)
  local lines = list.map(copies, function(file) return ("%d %s\n"):format(lengths[file.name] or 0, file.name) end)
  return {
    lengths = table.concat(lines),
    manifest = data.to_json { format = 1, taken = taken, servers = group.names(ensemble.members), from = member.name,
      version = state.version, start = start, zxid = last, files = kept },
  }
end

return procedure.define {
  summary = "Copy a snapshot and its logs to this machine, and verify them",
  command_timeout = "60s", replaceable = true,
  params = {
    -- A backup only reads the members. With locks, one that fails would block their repair and the next backup.
    servers = param.hosts { default = { "@zookeeper" }, lock = false, doc = "all members, also observers" },
    to = param.path { doc = "a new or empty directory of this machine" },
    from = param.string { optional = true, doc = "the member to copy; default: a follower" },
  },
  uses = { ssh = "observe", zk = "observe", ["local"] = "change" },
  run = function(ctx, p)
    -- TRIM deletes all other snapshots and logs in the directory, which would destroy an earlier backup.
    ctx:require("the directory is new or empty", function()
      return not machine.exists(p.to) or #machine.list(p.to) == 0, p.to
    end)
    local ensemble = layout.require(ctx, group.open(p.servers), { controls = {} })
    local member = ensemble:named(ctx, ctx:fact("source", function() return choose_source(ctx, ensemble, p.from) end))
    local taken = ctx:fact("time", function() return os.time() end)

    ctx:step("copy", { repeatable = true,
      title = ("copy the newest snapshot and the logs of %s to %s, and verify them"):format(member.name, p.to),
      run = function()
        local made = machine.run { "install", "-d", "-m", "0700", "--", p.to }
        -- A plan downloads nothing. The result of a planned command is unknown, as these two values are then.
        local copied = ctx.planning and { lengths = made.stdout, manifest = made.stdout }
          or copy(ctx, ensemble, member, p, taken)
        machine.run({ "sh", "-c", TRIM }, { cwd = p.to, stdin = copied.lengths, timeout = "1h" })
        -- backup.json is written last, so that a restore refuses an interrupted backup.
        machine.write_file(p.to .. "/backup.json", copied.manifest, { mode = "0600" })
      end })
    ctx:log(("The backup of %s is in %s, and its checksums are verified."):format(member.name, p.to))
  end,
}
