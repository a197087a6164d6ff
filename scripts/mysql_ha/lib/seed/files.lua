-- Replaces the data directory of a server by a copy that is staged beside it. The old one is kept.
local data, member = require "mysql_ha.lib.seed.data", require "mysql_ha.lib.member"
local fence, progress = require "mysql_ha.lib.fence", require "mysql_ha.lib.seed.progress"
local swap = require "mysql_ha.lib.seed.swap"
local times = require("mysql_ha.library").settings.times

local M = {}

---@class mysql_ha.FileMethod
---@field copy fun(job: mysql_ha.Rebuild, directory: string, ctx: ops.procedure.Context)
---@field cancel fun(job: mysql_ha.Rebuild)

--- A directory beside the target's data that no earlier rebuild has left.
---@param job mysql_ha.Rebuild
---@return string
function M.new_work(job)
  local number = 1
  while job.target:host():exists(job.directory .. ".rebuild-" .. number) do number = number + 1 end
  return job.directory .. ".rebuild-" .. number
end

--- Copies the donor's files to a directory beside the target's data. The target's own data stays in use meanwhile.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Rebuild
---@param method mysql_ha.FileMethod
function M.stage(ctx, job, method)
  local host, new, mark = job.target:host(), job.work .. "/new", job.work .. "/complete"
  local owner = ctx:fact("owner", function()
    local model = host:exists(job.directory .. "/mysql") and job.target or job.donor
    local path = model == job.target and job.directory or data.layout(model).directory
    return { model:host():read({ "stat", "-c", "%U %G", path }).stdout:match("(%S+) (%S+)") }
  end)
  ctx:step("copy", {
    title = ("copy %s to %s on %s, by %s"):format(job.donor.name, new, job.target.name, job.method), repeatable = true,
    trust_done = true,
    done = function() return host:exists(mark) ~= nil, mark end,
    run = function()
      method.cancel(job)
      host:run({ "rm", "-rf", new }, { timeout = times.copy })
      host:mkdir(job.work, { mode = "0700", owner = owner[1], group = owner[2] })
      progress(ctx, function()
        return ("copied %s of about %s"):format(data.text(data.size(job.target, { job.work })), data.text(job.size))
      end, function() method.copy(job, new, ctx) end)
      -- Written last, so that a resume does not start the server on a partial copy.
      host:write_file(mark, "")
    end,
    undo = function()
      method.cancel(job)
      host:run({ "rm", "-rf", new, mark, job.work .. "/new-logs" }, { timeout = times.copy, repeatable = true })
      host:run({ "sh", "-c", '[ ! -e "$0" ] || rmdir "$0"', job.work }, { repeatable = true })
    end,
    undo_title = ("delete the copy in %s on %s"):format(job.work, job.target.name),
  })
end

--- Restarts the target on the staged copy.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Rebuild
function M.swap(ctx, job)
  member.stop(ctx, job.servers, job.target, job.allow_stall)
  data.while_unused(ctx, job, function()
    ctx:step("swap", {
      title = ("move %s to %s/old, and the copy to its place"):format(job.directory, job.work),
      run = function() swap.forward(job) end,
      undo = function() swap.back(job) end, undo_title = "move the old data back to " .. job.directory,
    })
  end)
  if not job.target_version then fence.lift(ctx, job.target) end
  member.start(ctx, job.target, true)
  if ctx.planning then return end
  -- With a wrong --data-directory, the server has started on its old data, which would then count as rebuilt.
  ctx:require(job.target.name .. " runs on the copy", function()
    local directory = data.layout(job.target).directory
    return directory == job.directory, "its data directory is " .. directory
  end)
end

return M
