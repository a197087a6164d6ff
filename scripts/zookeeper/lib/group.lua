-- The members of an ensemble, and how to reach them.
local inventory, list, ops = require "ops.inventory", require "ops.list", require "ops"
local procedure, service, ssh, zk = require "ops.procedure", require "ops.service", require "ssh", require "zk"
local settings = require("zookeeper.library").settings

local DEFAULT = "@zookeeper"

---@class zookeeper.Member
---@field name string
---@field address string
---@field port integer
---@field service string
---@field config string  the path of zoo.cfg
---@field host any  ssh, as root
---@field is_behind_jump_host boolean
---@field given_id any  the host variable zookeeper_id
---@field layout zookeeper.MemberLayout  set by layout.apply
local Member = {}
Member.__index = Member

---@class zookeeper.Group
---@field members zookeeper.Member[]
---@field selection string?  the value of --servers, unless it is the default
---@field voters integer  set by layout.apply
local Group = {}
Group.__index = Group

local group = { PARAM = procedure.param.hosts { default = { DEFAULT }, doc = "all members, also observers" } }

---@return string
function Member:endpoint()
  return (self.address:find(":", 1, true) and "[" .. self.address .. "]" or self.address) .. ":" .. self.port
end

--- Sends a four-letter command.
---@param word string
---@return string? answer
---@return any failure
function Member:ask(word)
  local options = { via = self.is_behind_jump_host and self.host or nil, timeout = settings.times.query,
    connect_timeout = settings.times.query }
  return ops.try(function() return zk.ask(self:endpoint(), word, options) end, { "zk.*", "ssh.*" })
end

--- Identifies the server process by the boot and the socket of its client port; nil: nothing listens there.
---@return string?
function Member:process()
  local found = self.host:read({ "grep", "-Ehs", ("^[0-9a-f-]+$|:%04X [0-9A-F:]+ 0A "):format(self.port),
    "/proc/sys/kernel/random/boot_id", "/proc/net/tcp", "/proc/net/tcp6" }, { accept = { 0, 1, 2 } }).stdout
  local inode = found:match(" 0A" .. (" +%S+"):rep(5) .. " +(%d+)")
  return inode and found:match("^%S*") .. " " .. inode
end

--- True if its service is stopped, has failed, or waits for systemd's next attempt.
---@return boolean
function Member:is_down()
  local status = service.status(self.host, self.service)
  local is_idle = status.state == "stopped" or status.state == "failed" or status.seen:find("auto-restart", 1, true)
  return is_idle and not self:process() or false
end

---@param name string
---@return zookeeper.Member?
function Group:get(name) return list.filter(self.members, function(member) return member.name == name end)[1] end

--- The member that a flag names. Refuses the run if there is none.
---@param ctx any
---@param name string
---@return zookeeper.Member
function Group:named(ctx, name)
  return self:get(name) or ctx:refuse(("%s is not a member; name one of %s"):format(name, group.names(self.members)))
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
    { "inventory.not_chosen", "inventory.limit", "inventory.unknown_host" }))
end

---@param names string[]  hosts of the inventory, or of ssh_config
---@return zookeeper.Group
function group.open(names)
  local members = list.map(names, function(name)
    local entry = ops.try(function() return inventory.host(name) end,
      { "inventory.not_chosen", "inventory.unknown_host" }) or { address = name, vars = {} }
    local vars = entry.vars
    return setmetatable({ name = name, address = entry.address, is_behind_jump_host = entry.via ~= nil,
      port = vars.zookeeper_port or settings.port, service = vars.zookeeper_service or settings.service,
      config = vars.zookeeper_config or settings.config, given_id = vars.zookeeper_id,
      host = ssh.connect { host = name, as_user = "root" } }, Member)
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
