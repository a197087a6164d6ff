-- One machine that is reached by ssh and used as root: what the machines of all products have in common. The login
-- needs sudo, unless it is root.
local ops = require "ops"
local ssh = require "ssh"

local M = {}
local Machine = {}

--- A class with the methods below, to which a product adds its own.
function M.new_class()
  local class = setmetatable({}, { __index = Machine })
  class.__index = class
  return class
end

--- Opens a machine. `host`: a record from the inventory. Returns an object of the class with
---   name   its name in the inventory
---   ssh    the connection
---   root   for the option `as_user` of ssh: files and processes of a product belong to another user
function M.open(class, host)
  local root = host.user ~= "root" and "root" or nil
  return setmetatable({ name = host.name, ssh = ssh.connect { host = host, as_user = false }, root = root }, class)
end

--- Calls fn(one) for each machine or program, at the same time. Returns the results in their order; the first error is
--- raised.
function M.ask_all(list, fn)
  local values = {}
  for i, result in ipairs(ops.each(list, {}, function(one) return fn(one) end)) do values[i] = result.value end
  return values
end

local function as_root(self, options)
  local all = { as_user = self.root }
  for name, value in pairs(options or {}) do all[name] = value end
  return all
end

--- Runs a command that only reads, as root. Returns its result.
function Machine:read(command, options) return self.ssh:read(command, as_root(self, options)) end

--- Runs a command that changes something, as root. Returns its result.
function Machine:run(command, options) return self.ssh:run(command, as_root(self, options)) end

--- Whether a path exists.
function Machine:exists(path) return self.ssh:exists(path, { as_user = self.root }) ~= nil end

--- The content of a file; nil: there is none.
function Machine:text(path)
  return self:exists(path) and self.ssh:read_file(path, { as_user = self.root }) or nil
end

--- The file system that an absolute path is on, or will be: {size, free} in bytes. What is reserved for root is not
--- free.
function Machine:disk(path)
  while path ~= "/" and not self:exists(path) do path = path:match("^(/.*)/[^/]+/*$") or "/" end
  -- The POSIX format, because df of CentOS 6 has no --output.
  local text = self:read({ "df", "-P", "-B1", path }).stdout
  local size, free = text:match("%s(%d+)%s+%d+%s+(%d+)%s+%d+%%%s+/[^\n]*\n$")
  if not size then error(("%s: df printed no size for %s: %q"):format(self.name, path, text), 0) end
  return { size = tonumber(size), free = tonumber(free) }
end

return M
