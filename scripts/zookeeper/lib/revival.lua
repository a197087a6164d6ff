-- The starts of zookeeper.recover: the newest data first, then just enough voters for a quorum, then the rest.
local list, machine, service = require "ops.list", require "local", require "shared.service"
local outdated = require "zookeeper.lib.recovery.outdated"
local helpers, preference = require "zookeeper.lib.recovery.helpers", require "zookeeper.lib.recovery.preference"
local backups, format = require "zookeeper.lib.backups", require "zookeeper.lib.format"
local decision, files = require "zookeeper.lib.decision", require "zookeeper.lib.files"
local health, survey = require "zookeeper.lib.health", require "zookeeper.lib.survey"
local merge, times = require("ops.table").merge, require("zookeeper.library").settings.times

local revival = {}

-- Arguments: dataDir, the snapshot as a format of printf.
local WRITE_SNAPSHOT = [[
set -eu
cd "$1/version-2"
for file in snapshot.*; do [ ! -e "$file" ] || exit 0; done
printf "$2" >empty.opshost
chown "$(stat -Lc %u:%g .)" empty.opshost
sync empty.opshost
mv empty.opshost snapshot.0]]

---@class zookeeper.Revival
---@field group zookeeper.Group
---@field plan zookeeper.Diagnosis
---@field leader zookeeper.Member
---@field has_quorum boolean?  this run has seen its quorum
---@field old string?  the directory for the files of members that start empty

---@param ctx ops.procedure.Context
---@param job zookeeper.Revival
---@param member zookeeper.Member
---@param has_started (fun(): boolean)?
local function copy_logs(ctx, job, member, has_started)
  files.copy_logs(ctx, member, job.plan.members[member.name].disk, ("%d"):format(job.plan.epoch), has_started)
end

--- Gives the leader the files of an observer, through this machine.
---@param ctx ops.procedure.Context
---@param job zookeeper.Revival
local function hand_over(ctx, job)
  local source, leader = assert(job.group:get(job.plan.source)), job.leader
  local own, incoming = assert(job.plan.members[source.name].disk), "/" .. job.old .. ".incoming/"
  files.set_aside(ctx, leader, job.old, true)
  ctx:step("take over", { title = "copy the snapshot and the logs of " .. source.name, repeatable = true,
    impact = "none", run = function()
      local folder = machine.temp()
      for _, directory in ipairs(files.directories(leader)) do leader.host:mkdir(directory .. incoming) end
      for _, name in ipairs { own.snapshot or false, unpack(own.logs) } do
        local kind = name and name:find("^log") and "log_dir" or "data_dir"
        if name then
          source.host:get(source.layout[kind] .. "/version-2/" .. name, folder .. "/" .. name, { mode = "0600" })
          leader.host:put(folder .. "/" .. name, leader.layout[kind] .. incoming .. name, { mode = "0600" })
        end
      end
      files.install(leader, job.old)
    end })
end

--- A server answers once it has loaded its files, and then takes part in the election.
---@param member zookeeper.Member
---@return boolean
---@return string seen
local function answers(member)
  local state = health.state_of(member)
  return state.mode ~= "unreachable" and state.mode ~= "refused",
    state.problem and state.problem .. "; see ZooKeeper's log there" or state.mode
end

---@param ctx ops.procedure.Context
---@param member zookeeper.Member
---@param test { rivals: zookeeper.Member[] }?  it only tests the start, and is left out if one of them runs
local function start(ctx, member, test)
  local watch = member:watch(ctx)
  ctx:step(test and "test its start" or "start", { repeatable = true, timeout = times.start, every = 0.5,
    run = function() watch:start(times.start) end,
    trust_done = true,
    done = watch:checking(function()
      local rival = test and list.filter(test.rivals, answers)[1]
      if rival then return true, rival.name .. " runs" end
      return answers(member)
    end) })
end

--- True if nothing has happened that the plan does not know. Between an interruption and its resume, members can boot,
--- form a quorum and acknowledge writes.
---@param job zookeeper.Revival
---@param p { from: string?, accept_loss: boolean }
---@return boolean
---@return string seen
local function is_current(job, p)
  local change = outdated.new_layout(job.group)
  if change then return false, change end
  local facts = survey.read(job.group)
  for _, own in ipairs(facts.members) do
    local before = job.plan.members[own.name].disk
    local is_replaced = own.name == job.plan.leader and own.name ~= job.plan.source
    if own.state == "serving" then
      change = own.name .. " serves"
    elseif own.disk and own.disk.state ~= "empty" and not is_replaced and own.disk.zxid ~= (before or {}).zxid then
      change = ("the files of %s now end at %s"):format(own.name, health.zxid_text(own.disk.zxid))
    end
  end
  change = change or decision.decide(facts, { action = "recover", from = p.from, accept_loss = true }).refusal
  return not change, change and ("%s. See `%s`"):format(change, job.group:command("status")) or "no member has changed"
end

--- True if the member can be stopped, emptied or started without an election that the leader's data could lose.
---@param job zookeeper.Revival
---@param member zookeeper.Member
---@return boolean
---@return string seen
local function is_led(job, member)
  local change = outdated.new_layout(job.group) or outdated.new_writes(job)
  if change then return false, change end
  local found = health.survey(job.group)
  local led, own = found.by_name[job.leader.name], found.by_name[member.name]
  if own.zxid then
    local verdict = decision.decide(survey.read(job.group, member), { action = "stop", target = member.name })
    return not verdict.refusal, verdict.seen
  end
  local holds = led.zxid ~= nil or led.mode == "not_serving" and not found.leader
    or found.leader ~= nil and job.has_quorum == true and job.plan.needs_epoch == false
  return holds, ("%s %s"):format(job.leader.name, led.problem or "serves")
end

--- With zookeeper.db.autocreate=false a member without a snapshot does not vote, so the quorum would never form. This
--- writes the snapshot that other servers write themselves. ZooKeeper's marker file `initialize` would do the same, but
--- a server fails if it may not delete that file, and one before 3.6 leaves it behind.
---@param ctx ops.procedure.Context
---@param member zookeeper.Member
---@param has_started fun(): boolean
local function allow_vote(ctx, member, has_started)
  ctx:step("allow its vote", { title = "write an empty snapshot, so that it votes", repeatable = true, impact = "none",
    run = function()
      if has_started() then return end
      member.host:run({ "sh", "-c", WRITE_SNAPSHOT, "sh", member.layout.data_dir,
        format.escaped(backups.empty_snapshot()) }, { timeout = times.start })
    end })
end

--- Starts a member after the leader, from its own files or empty.
---@param ctx ops.procedure.Context
---@param job zookeeper.Revival
---@param other { name: string, keeps_files: boolean }
---@param has_quorum boolean  the member has to get in sync
local function join(ctx, job, other, has_quorum)
  local member = assert(job.group:get(other.name))
  -- After the clean-up that lowers the epoch, a resume repeats these steps. A member that still runs then joins the
  -- leader at once, and the guard allows no change of a member that the quorum needs.
  local function has_started()
    return not has_quorum and job.plan.needs_epoch == true and not ctx.planning and answers(member)
  end
  ctx:guard(job.leader.name .. " runs", function() return is_led(job, member) end, function()
    if other.keeps_files then
      copy_logs(ctx, job, member, has_started)
    else
      files.set_aside(ctx, member, job.old, true)
      if not has_quorum then allow_vote(ctx, member, has_started) end
    end
    start(ctx, member)
  end, { in_rollback = false })
  if not has_quorum then return end
  ctx:wait("in sync", function() return health.stay_in_sync(job.group, { member }) end,
    { timeout = times.start, every = 0.5, recheck = false })
end

--- The same, but a member that fails is only reported, so that it blocks neither the others nor its repair.
---@param ctx ops.procedure.Context
---@param job zookeeper.Revival
---@param other { name: string, keeps_files: boolean }
---@param has_quorum boolean
---@return boolean has_joined
local function try_join(ctx, job, other, has_quorum)
  local _, failure = ctx:try(other.name, function() join(ctx, job, other, has_quorum) end,
    { "procedure.goal", "procedure.failed", unpack(service.ERRORS) })
  if failure then
    ctx:found(("%s has not joined. See `%s`"):format(other.name, job.group:command("status")), failure.message)
  end
  return not failure
end

--- The members whose files are moved aside.
---@param group zookeeper.Group
---@param plan zookeeper.Recovery
---@return zookeeper.Member[]
function revival.emptied(group, plan)
  local emptied = list.map(list.filter(plan.others, function(other) return not other.keeps_files end),
    function(other) return group:get(other.name) end)
  if plan.source ~= plan.leader then emptied[#emptied + 1] = group:get(plan.leader) end
  return emptied
end

---@param ctx ops.procedure.Context
---@param job zookeeper.Revival
---@param p { from: string?, accept_loss: boolean }
---@param may_fail boolean  a start that fails is returned
---@return { message: string }? failure
local function start_leader(ctx, job, p, may_fail)
  local plan, leader = job.plan, job.leader
  -- A standalone server has no epochs.
  local raises = #job.group.members > 1 and plan.needs_epoch
  if raises then
    ctx:cleanup("lower the epoch", function()
      if not job.has_quorum then preference.withdraw(leader, plan.epoch, assert(plan.members[plan.source].disk)) end
    end, { timeout = 2 * times.start, title = "without a quorum, restore the epoch of " .. leader.name })
  end
  local function steps()
    ctx:guard("the members are as they were", function() return is_current(job, p) end, function()
      if plan.source == plan.leader then copy_logs(ctx, job, leader) else hand_over(ctx, job) end
      -- No clean-up runs at a kill, so a member that may lack writes is preferred only once it is known to start. In a
      -- resume other voters may run, and would hold an election against its low epoch.
      if raises and plan.risks[1] and plan.source == plan.leader and not plan.members[leader.name].disk.obstacle then
        start(ctx, leader, { rivals = list.filter(job.group.members, function(one)
          return one ~= leader and plan.members[one.name].is_voter and not plan.members[one.name].error
        end) })
      end
      if raises then preference.raise(ctx, leader, plan.epoch) end
      start(ctx, leader)
    end, { in_rollback = false })
  end
  if may_fail then return (select(2, ctx:try(leader.name, steps, { "procedure.failed", "ssh.exit" }))) end
  ctx:group(leader.name, steps)
  return nil
end

--- The voter that can start first in the leader's place: it has the same data and epochs, and a majority is left.
---@param plan zookeeper.Diagnosis
---@return string?
local function heir_of(plan)
  local voters, own = list.filter(plan.others, function(other) return other.is_voter end), plan.members[plan.leader]
  local heir = #voters > plan.helpers and list.filter(voters, function(other)
    return list.contains(plan.copies or {}, other.name) and plan.members[other.name].disk.accepted == own.disk.accepted
  end)[1]
  return heir and heir.name or nil
end

--- Starts the first member. If its server exits, `job` continues with a voter that has the same data.
---@param ctx ops.procedure.Context
---@param job zookeeper.Revival
---@param p { from: string?, accept_loss: boolean }
local function start_first(ctx, job, p)
  local heir = heir_of(job.plan)
  local failure = start_leader(ctx, job, p, heir ~= nil)
  if not (failure and heir) then return end
  ctx:found(("%s has not started, so %s starts first. See `%s`"):format(job.leader.name, heir,
    job.group:command("status")), failure.message)
  job.leader, job.plan = assert(job.group:get(heir)), merge(job.plan, { leader = heir, source = heir,
    others = list.filter(job.plan.others, function(other) return other.name ~= heir end) })
  start_first(ctx, job, p)
end

--- Starts voters until they have a quorum. Returns the members that are still to start.
---@param ctx ops.procedure.Context
---@param job zookeeper.Revival
---@return { name: string, keeps_files: boolean }[]
local function form_quorum(ctx, job)
  -- Exactly a majority starts first. With one more voter, stale or empty members could form a quorum of their own if
  -- the member with the newest data failed now.
  local group, plan = job.group, job.plan
  local quorum, rest, kept = { job.leader }, {}, {}
  local spare = #list.filter(plan.others, function(other) return other.is_voter end) - plan.helpers
  for _, other in ipairs(plan.others) do
    if #quorum > plan.helpers then
      rest[#rest + 1] = other
    elseif spare == 0 then
      ctx:group(other.name, function() join(ctx, job, other, false) end)
      quorum[#quorum + 1] = group:get(other.name)
    elseif not try_join(ctx, job, other, false) then
      spare = spare - 1
    else
      quorum[#quorum + 1] = group:get(other.name)
      if #quorum > plan.helpers then spare = spare - helpers.replace_idle(ctx, job, quorum, kept, spare) end
    end
  end
  ctx:wait("quorum", function() return helpers.have_quorum(job, quorum, kept) end,
    { timeout = times.start, every = 0.5, recheck = false })
  job.has_quorum = true
  if kept[1] then helpers.report(ctx, job, quorum, kept) end
  return rest
end

---@param ctx ops.procedure.Context
---@param group zookeeper.Group
---@param plan zookeeper.Diagnosis
---@param p { from: string?, accept_loss: boolean }
---@return zookeeper.Member  the one that has started first
function revival.run(ctx, group, plan, p)
  local emptied = revival.emptied(group, plan)
  local job = { group = group, plan = plan, leader = assert(group:get(plan.leader)),
    old = emptied[1] and files.name_for_old(ctx, emptied) }

  ctx:point_of_no_return("start", ("the ensemble then continues from the data of %s"):format(plan.source))
  start_first(ctx, job, p)
  for _, other in ipairs(form_quorum(ctx, job)) do try_join(ctx, job, other, true) end

  for _, name in ipairs(plan.left_out) do
    ctx:found(list.contains(plan.fence, name)
      and ("%s still has its old data. Before it starts, run `%s`"):format(name,
        group:command("rebuild --target " .. name))
      or ("%s was not started: %s. See `%s`"):format(name, plan.members[name].error
        or (plan.members[name].blocker or {}).text or "its disk is full", group:command("status")))
  end
  return job.leader
end

return revival
