-- Settings of the product in its etcd, read by the product's own client on the first application server.
-- Only keys of the product are touched: the same etcd may hold the cluster.
local library = require "tianqing.library"
local site = require "tianqing.site"

local M = {}

--- The placeholders of an etcd command. Raises for a key that is not the product's.
function M.placeholders(key, value)
  if key:sub(1, #site.etcd_prefix) ~= site.etcd_prefix then
    error(("the key %q does not begin with %s, so it may belong to the cluster"):format(key, site.etcd_prefix), 0)
  end
  return { ETCDCTL = site.etcdctl, KEY = key, VALUE = value }
end

--- The options of such a command.
function M.options(repeatable) return { env = { ETCDCTL_API = "3" }, timeout = "30s", repeatable = repeatable } end

--- Reads the output of "etcdctl get KEY": nothing if there is no such key, else the key on a line and then the value.
function M.value_in(text, key)
  if text == "" then return nil end
  local name, value = text:match("^([^\n]*)\n(.*)\n$")
  if name ~= key then
    error(("the output of etcdctl for %s has an unknown format: %q; check etcdctl in tianqing.site"):format(key,
      text:sub(1, 200)), 0)
  end
  return value
end

--- The value of a key; nil: there is none.
function M.get(machine, key)
  return M.value_in(machine:read(library:command("commands.etcd_get", M.placeholders(key)), M.options()).stdout, key)
end

return M
