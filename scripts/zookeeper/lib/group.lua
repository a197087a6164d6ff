-- The members of an ensemble, from --servers and the inventory.
local inventory, list, ops = require "ops.inventory", require "ops.list", require "ops"
local procedure = require "ops.procedure"
local open_member = require("zookeeper.lib.member").open

local DEFAULT = "@zookeeper"

---@class zookeeper.Group
---@field members zookeeper.Member[]
---@field selection string?  the value of --servers, unless it is the default
---@field voters integer  set by layout.apply
local Group = {}
Group.__index = Group

local group = { PARAM = procedure.param.hosts { default = { DEFAULT }, doc = "all members, also observers" } }

---@param name string
---@return zookeeper.Member?
function Group:get(name) return list.filter(self.members, function(member) return member.name == name end)[1] end

--- The member that a flag names. Refuses the run if there is none.
---@param ctx ops.procedure.Context
---@param name string
---@return zookeeper.Member
function Group:named(ctx, name)
  local member = self:get(name)
  if not member then ctx:refuse(("%s is not a member; name one of %s"):format(name, group.names(self.members))) end
  return assert(member)
end

--- The command of a procedure of this library, for messages.
---@param words string  "rebuild --target zk2"
---@return string
function Group:command(words)
  return "opshost run zookeeper." .. words .. (self.selection and " --servers " .. self.selection or "")
end

---@param members zookeeper.Member[]
---@return string
function group.names(members) return table.concat(list.map(members, function(one) return one.name end), ",") end

---@param selection string?
---@return { name: string }[]?  nil: there is no inventory, or it has no such hosts
local function from_inventory(selection)
  return (ops.try(function() return inventory.hosts(selection) end,
    { "inventory.not_chosen", "inventory.limit", "inventory.unknown_host", "inventory.unknown_group" }))
end

---@param names string[]  hosts of the inventory, or of ssh_config
---@return zookeeper.Group
function group.open(names)
  local members = list.map(names, function(name)
    return open_member(name, ops.try(function() return inventory.host(name) end,
      { "inventory.not_chosen", "inventory.unknown_host" }) or { address = name, vars = {} })
  end)
  local is_default = group.names(from_inventory(DEFAULT) or {}) == group.names(members)
  return setmetatable({ members = members, selection = not is_default and group.names(members) or nil }, Group)
end

--- The group of a script, which takes only --servers.
---@param words string[]
---@return zookeeper.Group
function group.of_arguments(words)
  local line = table.concat(words, " ")
  local selection = line == "" and DEFAULT or line:match("^%-%-servers[ =](%S+)$")
  if not selection then error("expected --servers HOSTS, such as --servers zk1,zk2,zk3; got: " .. line, 0) end
  local hosts = selection:find("[@*!]") and inventory.hosts(selection)
  local names = list.map(hosts or {}, function(host) return host.name end)
  for name in (hosts and "" or selection):gmatch("[^,]+") do names[#names + 1] = name end
  return group.open(names)
end

return group
