-- Finds databases whose data is lost or incomplete. A file on the host marks a rebuild until its end is seen, because a
-- server must not start with half of its data.
local ops = require "ops"
local settings = require "ark.recovery.settings"
local volumes = require "ark.lib.recovery.volumes"

local M = {}

-- Everybody may read it: root takes far longer to ask, and each look at a site does.
local FOLDER = settings.work_folder .. "-rebuilds"

M.GONE = "its data is gone, or its disk is not mounted"

---@param name string  of the container, or another one that no other server on its machine has
---@return string
function M.mark_of(name) return FOLDER .. "/" .. name end

--- Whether a rebuild of a server was begun there, and no run has seen the end.
---@param machine any
---@param name string
---@return boolean
function M.is_open(machine, name) return machine.ssh:exists(M.mark_of(name)) ~= nil end

--- The names of all such servers on a machine.
---@param machine any
---@return string[]
function M.open_on(machine)
  return ops.text.lines(machine.ssh:read({ "sh", "-c", 'test ! -e "$0" || ls "$0"', FOLDER }).stdout)
end

--- Whether the data of a control database is gone.
---@param machine any
---@param container table  from ark.lib.snapshot
---@return boolean
function M.is_gone(machine, container) return not volumes.may_have_files(machine, container, settings.database_data) end

return M
