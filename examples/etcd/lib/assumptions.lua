-- What the library assumes. The site of each check is the list of the members' names.
local doctor, list, ssh = require "ops.doctor", require "ops.list", require "ssh"
local cluster = require "etcd.lib.cluster"
local settings = require("etcd.library").settings

---@param names string[]
---@return { name: string }[]
local function members(names) return list.map(names, function(name) return { name = name } end) end

return doctor.declare("etcd", {
  { id = "size", text = "The cluster keeps its quorum without one member.",
    check = function(names) return #names >= 3, #names .. " members" end },
  { id = "health", text = "Each member answers on its client port, and is healthy.", setting = "settings.etcd.port",
    subjects = members, check = function(member) return cluster.are_healthy { member.name } end },
  { id = "unit", text = "systemd runs each member.", setting = "settings.etcd.unit", subjects = members,
    check = function(member)
      local state = ssh.connect { host = member.name }:read({ "systemctl", "is-active", "--", settings.unit },
        { accept = "any" })
      return state.exit_code == 0, state.stdout:match("%S*")
    end },
})
