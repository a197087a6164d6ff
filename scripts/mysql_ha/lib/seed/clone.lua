-- Seeds a replica with MySQL's clone plugin. The target fetches the files itself, so it has to run.
local files, member = require "mysql_ha.lib.seed.files", require "mysql_ha.lib.member"
local copy_methods, replication = require "mysql_ha.lib.seed.copy_methods", require "mysql_ha.lib.replication"
local times = require("mysql_ha.library").settings.times

local M = { is_physical = true, new_work = files.new_work }

---@param job mysql_ha.Rebuild
---@return string?
function M.obstacle(job)
  local obstacle = copy_methods.unavailable("clone", job.donor, job.version)
    or copy_methods.incomplete("clone", job.contents)
  if obstacle then return obstacle end
  if not job.target_version then return job.target.name .. " has to run, even if it is empty" end
  local user = replication.account().user
  local granted = job.donor.db:query("SELECT 1 FROM mysql.global_grants WHERE user = ? AND priv = 'BACKUP_ADMIN'",
    { user })
  return not granted[1] and ("the replication account %s lacks the privilege BACKUP_ADMIN"):format(user) or nil
end

--- A clone continues on the server when opshost is killed, in the directory that a resume or a rollback deletes.
---@param job mysql_ha.Rebuild
function M.cancel(job)
  if job.target:answers() then copy_methods.end_clone(job.target, "CLONE", { repeatable = true }) end
end

---@param job mysql_ha.Rebuild
---@param directory string
function M.copy(job, directory)
  local donor, account = job.donor, replication.account()
  job.target.db:set_global("clone_valid_donor_list", ("%s:%d"):format(donor.address, donor.port))
  job.target.db:execute("CLONE INSTANCE FROM ?@?:? IDENTIFIED BY ? DATA DIRECTORY = ?",
    { account.user, donor.address, donor.port, account.password, directory }, { timeout = times.copy })
end

---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
local function install_plugin(ctx, server)
  ---@return boolean
  local function is_installed() return copy_methods.has_clone(server) end
  if ctx:fact("clone plugin on " .. server.name, is_installed) then return end
  member.as_administrator(ctx, server, "plugin on " .. server.name, function()
    ctx:step("install", {
      title = "install the clone plugin on " .. server.name, trust_done = true, done = is_installed,
      needs_no_undo = true,
      run = function() server.db:execute("INSTALL PLUGIN clone SONAME 'mysql_clone.so'") end,
    })
  end)
end

---@param ctx ops.procedure.Context
---@param job mysql_ha.Rebuild
function M.seed(ctx, job)
  install_plugin(ctx, job.donor)
  install_plugin(ctx, job.target)
  files.stage(ctx, job, M)
  files.swap(ctx, job)
  -- A clone has the donor's replication settings but not its relay log, so replication may fail to start with them.
  ctx:step("forget the donor's source", {
    title = "remove the replication settings that came with the copy",
    run = function() job.target.db:reset_replica { discard_relay_log = true } end,
    undo = function() end,
  })
end

return M
