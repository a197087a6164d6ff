-- Whether the choice of zookeeper.recover still holds before a start. An operator may have corrected a member since.
local health, layout = require "zookeeper.lib.health", require "zookeeper.lib.layout"
local ops, survey = require "ops", require "zookeeper.lib.survey"

local outdated = {}

--- How a member's zoo.cfg or mounts differ from those with which the files were chosen; nil: none does. The recorded
--- directories would show nothing of the data that a server loads now.
---@param group zookeeper.Group
---@return string?
function outdated.new_layout(group)
  for _, member in ipairs(group.members) do
    -- A host that has failed since does not start either.
    local change = not member.layout.error and ops.try(function()
      return layout.change_of(member, true)
    end, { "ssh.unreachable", "ssh.timeout", "ssh.lost" })
    if change then
      return ("%s, so this run's choice of data is outdated. Abandon it, and see `%s`"):format(change,
        group:command("status"))
    end
  end
end

--- Which member has writes that the plan did not see and the leader lacks, as after the mount of a missing volume.
--- A start would truncate them. nil: none has.
---@param job zookeeper.Revival
---@return string?
function outdated.new_writes(job)
  for _, own in ipairs(survey.read(job.group).members) do
    local before, relation = job.plan.members[own.name].disk, own.held_by and own.held_by[job.leader.name]
    local is_of_new_quorum = own.disk and job.has_quorum and own.disk.epoch >= job.plan.epoch
    if relation and relation ~= "has" and before and own.disk.zxid ~= before.zxid and not is_of_new_quorum then
      return ("the files of %s now end at %s, which %s lacks. Abandon this run, and see `%s`"):format(own.name,
        health.zxid_text(own.disk.zxid), job.leader.name, job.group:command("status"))
    end
  end
end

return outdated
