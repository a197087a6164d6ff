-- opshost plan mysql_ha.prepare
-- Brings a working cluster into the shape that the other procedures need. lib/prepare/decision.lua has the rules.
local list, procedure, secret = require "ops.list", require "ops.procedure", require "ops.secret"
local decide, facts = require "mysql_ha.lib.prepare.decision", require "mysql_ha.lib.prepare.facts"
local findings, groups = require "mysql_ha.lib.findings", require "mysql_ha.lib.group"
local gtids, new_job = require "mysql_ha.lib.prepare.gtids", require "mysql_ha.lib.prepare.job"
local member, restarts = require "mysql_ha.lib.member", require "mysql_ha.lib.prepare.restarts"
local prepare_timeouts, timeouts = require "mysql_ha.lib.prepare.timeouts", require "mysql_ha.lib.checks.timeouts"
local merge = require("ops.table").merge
local param, settings = procedure.param, require("mysql_ha.library").settings

--- Whether the answers about one state of the servers are also valid for another one.
---@param one mysql_ha.Site
---@param other mysql_ha.Site
---@param request mysql_ha.Preparation
---@return boolean
local function same_questions(one, other, request)
  local texts = list.map({ one, other }, function(site)
    local questions = decide(site, settings, merge(request, { answers = {} })).questions
    return table.concat(list.map(questions, function(question) return question.text end))
  end)
  return texts[1] == texts[2]
end

--- Reads the servers, asks all questions, and decides. An answer determines which questions follow.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param request mysql_ha.Preparation
---@return { site: mysql_ha.Site, changes: mysql_ha.Changes }
local function agree(ctx, group, request)
  local is_fresh = false
  local site = ctx:fact("site", function()
    local found = facts.read(group, request)
    local changes = decide(found, settings, request)
    is_fresh = true
    return changes.primary and found or ctx:refuse(changes.refusal)
  end)
  local question = decide(site, settings, request).questions[1]
  while question do
    request.answers[question.name] = ctx:choose(question.name, { text = question.text, choices = question.choices,
      assume = question.choices[1] })
    question = decide(site, settings, request).questions[1]
  end
  return ctx:fact("decision", function()
    -- A resume may bring the answers days later.
    local now = is_fresh and site or facts.read(group, request)
    local changes = decide(now, settings, request)
    if changes.refusal then ctx:refuse(changes.refusal) end
    if request.replica_timeout and not changes.timeouts then
      ctx:refuse("your copy of lib/prepare/decision.lua lacks --replica-timeout; see `opshost scripts diff`")
    end
    if changes.questions[1] or now ~= site and not same_questions(now, site, request) then
      ctx:refuse(("the servers have changed since the questions; run `%s`"):format(group:command "prepare"))
    end
    return { site = now, changes = changes }
  end)
end

---@param changes mysql_ha.Changes
---@return string
local function about_the_primary(changes)
  if changes.primary_restart == "switch over" then
    return ("The primary %s has to restart. A switchover comes first."):format(changes.primary)
  end
  local restarts_now = changes.primary_restart or list.contains(changes.unfilter, changes.primary)
  return (restarts_now and "The primary %s has to restart in place." or "The primary %s does not restart in this run.")
    :format(changes.primary)
end

--- Reports what is left, with its commands.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param changes mysql_ha.Changes
local function report(ctx, group, changes)
  for _, name in ipairs(changes.rebuilds) do
    ctx:log(("%s lacks what the filters have dropped, and is not promoted until its rebuild."):format(name))
  end
  local found = changes.rebuilds[1] and not ctx.planning and ctx:fact("findings", function()
    return findings.of(group, group:survey())
  end) or {}
  for _, finding in ipairs(found) do ctx:found(findings.sentence(finding)) end
  for _, text in ipairs(changes.remaining) do ctx:found(text) end
  if not (changes.rebuilds[1] or changes.remaining[1]) then ctx:log(("Next: `%s`"):format(group:command "doctor")) end
end

return procedure.define {
  summary = "Give a working cluster the GTIDs, options and accounts that a switchover needs",
  command_timeout = "60s",
  forbid_skips = "a server that misses a step could not replicate",
  params = {
    servers = groups.PARAM,
    account = param.string { optional = true,
      doc = "also create this account for opshost, as USER@HOST; its password is in MYSQL_OPSHOST_PASSWORD" },
    to = param.string { optional = true, doc = "the next primary, if the present one has to restart" },
    replica_timeout = param.duration { optional = true,
      doc = "also set the time after which a replica notices a dead primary, such as 8s, with a matching heartbeat" },
    allow_stall = member.ALLOW_STALL,
  },
  uses = groups.USES,
  run = function(ctx, p)
    local group = groups.open(p.servers)
    if p.to then group:get(p.to) end
    if p.account and not p.account:find("^.+@[^@]+$") then
      ctx:refuse(("--account is %q; write it as USER@HOST, such as opshost@10.0.0.%%"):format(p.account))
    end
    if p.replica_timeout and (p.replica_timeout % 1 ~= 0 or p.replica_timeout < 2 or p.replica_timeout > 3600) then
      ctx:refuse(("--replica-timeout is %g s; use whole seconds from 2s to 1h, such as 8s"):format(p.replica_timeout))
    end
    local password = p.account and secret.from "env:MYSQL_OPSHOST_PASSWORD"
    local request = { account = p.account, to = p.to, allow_stall = p.allow_stall,
      replica_timeout = p.replica_timeout, answers = {} }
    local decided = agree(ctx, group, request)
    local site, changes = decided.site, decided.changes
    ctx:log(about_the_primary(changes))

    local job = new_job(ctx, group, site, changes, p.allow_stall)
    job:with_these_roles(function()
      job:send_statements(password)
      job:close_replicas()
      for _, one in ipairs(changes.resets) do job:reset_persisted(group:get(one.server), one.name) end
      job:stop_preemption()
    end)
    restarts.replicas(job)
    job:with_these_roles(function()
      gtids.switch_on(job)
      gtids.use_for_positions(job)
      prepare_timeouts.apply(job)
      job:set_variables()
    end)
    local primary = restarts.rest(job, p.servers, site.successor)

    if p.account then
      ctx:log(("To use %s, set mysql_user and mysql_password in the inventory. On MariaDB, first add both accounts "
        .. "to settings.mysql_ha.administrators, because they can write in spite of read_only."):format(p.account))
    end
    local offer = not p.replica_timeout and timeouts.offer(group, list.map(site.servers, function(setup)
      return { name = setup.name, timeout = tonumber(setup.variables[timeouts.VARIABLE]) }
    end))
    if offer then ctx:log(offer) end
    report(ctx, group, changes)
    return { primary = primary, rebuilds = changes.rebuilds }
  end,
}
