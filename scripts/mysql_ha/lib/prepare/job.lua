-- One run of mysql_ha.prepare, and its steps that change a running server. Each has an undo.
local keepalived, list, ops = require "keepalived", require "ops.list", require "ops"
local data = require "mysql_ha.lib.seed.data"
local facts, login = require "mysql_ha.lib.prepare.facts", require "mysql_ha.lib.login"
local member, option_files = require "mysql_ha.lib.member", require "mysql_ha.lib.prepare.option_files"
local options, promotion = require "mysql_ha.lib.prepare.options", require "mysql_ha.lib.promotion"
local semi_sync, times = require "mysql_ha.lib.semi_sync", require("mysql_ha.library").settings.times

local SOURCE_ENABLED = "rpl_semi_sync_source_enabled"

---@class mysql_ha.Job
---@field ctx ops.procedure.Context
---@field group mysql_ha.Group
---@field changes mysql_ha.Changes
---@field setups table<string, mysql_ha.Setup>  as they were before the run, but with the variables that it has set
---@field members table<string, mysql_ha.Member>
---@field primary mysql_ha.Server  at the start
---@field allow_stall boolean
local Job = {}
Job.__index = Job

--- Runs steps that are right only for the roles that the decision has seen. A resume may come after a promotion, and
--- would then make the new primary read-only, or switch its semi-sync off.
---@param body function
function Job:with_these_roles(body)
  self.ctx:guard(self.primary.name .. " is still the primary", function()
    if self.primary:is_writable() then return true, "it is writable" end
    return false, promotion.way_out(self.group, "it is read-only")
  end, body, { in_rollback = false })
end

--- Calls fn(server) for each name, in a group of steps.
---@param title string
---@param names string[]
---@param fn fun(server: mysql_ha.Server)
function Job:each(title, names, fn)
  if not names[1] then return end
  self.ctx:group(title, function()
    for _, name in ipairs(names) do
      self.ctx:group(name, function() fn(self.group:get(name)) end)
    end
  end)
end

-- The errors of statements that have taken effect before: the plugin exists, or does not; there is no such grant.
local DONE_BEFORE = { [1125] = true, [1305] = true, [1141] = true }

--- Sends statements without the binary log, so that a replica gets no transaction of its own.
---@param server mysql_ha.Server
---@param statements string[]
---@param password any
---@param was_locked boolean  super_read_only was on before the run. An interrupted attempt may have left it off
local function send_unlogged(server, statements, password, was_locked)
  local is_locked = was_locked or server.db:variables("super_read_only").super_read_only == "ON"
  if is_locked then server.db:set_global("super_read_only", "OFF") end
  local _, failure = ops.try(function()
    return server.db:session(function(session)
      session:execute("SET SESSION sql_log_bin = 0")
      for _, sql in ipairs(statements) do
        local _, refused = ops.try(function()
          return session:execute(sql, sql:find(" IDENTIFIED BY ?", 1, true) and { password } or nil)
        end, { "mysql.statement" })
        if refused and not DONE_BEFORE[refused.detail.errno] then error(refused, 0) end
      end
    end)
  end, { "mysql.*" })
  if is_locked then server.db:set_global("super_read_only", "ON") end
  if failure then error(failure, 0) end
end

---@param account_password any
function Job:send_statements(account_password)
  for _, one in ipairs(self.changes.statements) do
    local server, was_locked = self.group:get(one.server), self.setups[one.server].variables.super_read_only == "ON"
    local password = one.whose == "replication" and login.account().password or account_password
    self.ctx:step(("%s on %s"):format(one.title, one.server), { title = one.title, repeatable = true,
      run = function() send_unlogged(server, one.run, password, was_locked) end,
      undo = function() send_unlogged(server, one.undo, nil, was_locked) end })
  end
end

function Job:close_replicas()
  self:each("read-only", self.changes.close, function(server)
    self.ctx:step("stop writes", { title = "make it read-only", repeatable = true,
      impact = "writes to " .. server.name .. " fail",
      trust_done = true,
      done = function() return not server:is_writable() end,
      run = function() server.db:set_read_only(true) end,
      undo = function() server.db:set_read_only(false) end })
  end)
end

--- A step that removes what SET PERSIST has stored for a variable, if anything.
---@param server mysql_ha.Server
---@param name string
function Job:reset_persisted(server, name)
  local setup = self.setups[server.name]
  local stored, spelling = (setup.persisted or {})[name], options.spelling(setup, name)
  if not stored then return end
  setup.persisted[name] = nil
  self.ctx:step(("reset %s on %s"):format(spelling, server.name), { repeatable = true,
    title = ("RESET PERSIST %s, which overrides the option files"):format(spelling),
    run = function() server.db:execute("RESET PERSIST IF EXISTS " .. spelling) end,
    undo = function()
      server.db:execute(("SET PERSIST_ONLY %s = ?"):format(spelling), { tonumber(stored) or stored })
    end })
end

--- Steps that store options for a server's next start.
---@param server mysql_ha.Server
---@param wanted table<string, string>
---@param removes_filters boolean?
function Job:store(server, wanted, removes_filters)
  local setup = self.setups[server.name]
  if not setup.files or setup.files.obstacle then return end
  option_files.write(self.ctx, server, setup.files, options.for_file(setup, wanted, self.setups[self.primary.name]),
    removes_filters)
end

--- A step that sets a global variable. The facts then have the new value, for later steps.
---@param server mysql_ha.Server
---@param name string  as option_files.canonical has it
---@param value string
---@param persist boolean?
function Job:set(server, name, value, persist)
  local setup = self.setups[server.name]
  local before, spelling = options.value(setup, name), options.spelling(setup, name)
  local title = ("SET %s %s = %s"):format(persist and "PERSIST" or "GLOBAL", spelling, value)
  self.ctx:step(("%s on %s"):format(title, server.name), { title = title, repeatable = true,
    run = function() server.db:set_global(spelling, value, { persist = persist }) end,
    undo = function() server.db:set_global(spelling, before, { persist = persist }) end })
  setup.variables[name] = value
end

---@param source string
---@return string[]  those that replicated from it at the start
function Job:replicas_of(source)
  return list.filter(self.changes.order, function(name) return self.changes.sources[name] == source end)
end

--- A replica announces semi-sync only when it connects.
---@param name string
function Job:reconnect(name)
  local db = self.group:get(name).db
  db:stop_replica { thread = "io", timeout = times.attach }
  db:start_replica { thread = "io", timeout = times.attach }
end

--- Switches semi-sync on once the primary has its replicas. In the other order, a commit on MariaDB can hang forever.
function Job:wait_for_replicas()
  if not self.ctx.planning then
    ops.wait_until(function() return semi_sync.has_replicas(self.primary) end,
      { timeout = times.attach, every = "20ms" })
  end
  self.primary.db:set_global(options.spelling(self.setups[self.primary.name], SOURCE_ENABLED), "ON")
end

--- The primary comes last. With its long semi-sync timeout, commits would hang while no replica acknowledges.
function Job:set_variables()
  local primary, setup = self.primary, self.setups[self.primary.name]
  ---@param is_of_primary boolean
  local function set_all(is_of_primary)
    for _, one in ipairs(self.changes.variables) do
      if (one.server == primary.name) == is_of_primary then
        self:set(self.group:get(one.server), one.name, one.value)
      end
    end
  end
  set_all(false)
  if self.changes.acknowledge then
    local before = options.value(setup, SOURCE_ENABLED)
    self.ctx:step("switch semi-sync on", { title = "switch semi-sync on", repeatable = true,
      impact = "commits wait for a replica, without a timeout",
      run = function()
        for _, name in ipairs(self:replicas_of(primary.name)) do
          if not (self.members[name].semi_sync or {}).replica_active then self:reconnect(name) end
        end
        self:wait_for_replicas()
      end,
      undo = function() primary.db:set_global(options.spelling(setup, SOURCE_ENABLED), before) end })
    setup.variables[SOURCE_ENABLED] = "ON"
  end
  set_all(true)
end

---@param server mysql_ha.Server
---@param instances { name: string, is_primary: boolean, preempts: boolean }[]
---@param restores boolean?
local function edit_keepalived(server, instances, restores)
  local node = keepalived.node(server:host())
  node:edit(function(text)
    for _, instance in ipairs(instances) do
      local block = "vrrp_instance " .. instance.name
      text:set({ block, "state" }, restores and instance.is_primary and "MASTER" or "BACKUP")
      if restores and instance.preempts then
        text:delete { block, "nopreempt" }
      else
        text:set({ block, "nopreempt" }, true)
      end
    end
  end)
  if node:status().running then node:reload() end
end

--- A reload keeps the address where it is.
function Job:stop_preemption()
  self:each("keepalived", self.changes.keepalived, function(server)
    local instances = self.setups[server.name].preempting
    self.ctx:step("nopreempt", { repeatable = true,
      title = ("give %s `state BACKUP` and `nopreempt`, and reload keepalived"):format(table.concat(
        list.map(instances, function(instance) return instance.name end), ", ")),
      done = function() return #facts.preempting(server) == 0 end,
      run = function() edit_keepalived(server, instances) end,
      undo = function() edit_keepalived(server, instances, true) end })
  end)
end

--- Marks the replicas that lack what a filter has dropped. No procedure promotes them until their rebuild.
function Job:mark()
  self:each("mark", self.changes.rebuilds, function(server)
    member.as_administrator(self.ctx, server, "incomplete", function()
      self.ctx:step("mark", { title = "mark its data as incomplete", repeatable = true,
        run = function() member.run_unlogged(server, data.MARK_AS_FILTERED) end })
    end)
  end)
end

---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param site mysql_ha.Site
---@param changes mysql_ha.Changes
---@param allow_stall boolean
---@return mysql_ha.Job
return function(ctx, group, site, changes, allow_stall)
  local job = { ctx = ctx, group = group, changes = changes, primary = group:get(changes.primary), setups = {},
    members = {}, allow_stall = allow_stall }
  for i, setup in ipairs(site.servers) do
    job.setups[setup.name], job.members[setup.name] = setup, site.cluster.members[i]
  end
  return setmetatable(job, Job)
end
