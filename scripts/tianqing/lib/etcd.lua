-- Settings of the product in its etcd, read and written by the product's own client on the first application server.
-- Only keys of the product are touched: the same etcd may hold the cluster.
local library = require "tianqing.library"
local site = require "tianqing.site"

local M = {}

local function command(setting, key, value)
  if key:sub(1, #site.etcd_prefix) ~= site.etcd_prefix then
    error(("the key %q does not begin with %s, so it may belong to the cluster"):format(key, site.etcd_prefix), 0)
  end
  return library:command("commands." .. setting, { ETCDCTL = site.etcdctl, KEY = key, VALUE = value })
end

local OPTIONS = { env = { ETCDCTL_API = "3" }, timeout = "30s" }

local function options(more)
  local all = {}
  for name, value in pairs(OPTIONS) do all[name] = value end
  for name, value in pairs(more or {}) do all[name] = value end
  return all
end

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
function M.get(machine, key) return M.value_in(machine:read(command("etcd_get", key), options()).stdout, key) end

--- Sets a key, or deletes it if the value is nil. Call it in a step.
function M.set(machine, key, value)
  local words = value and command("etcd_put", key, value) or command("etcd_delete", key)
  machine:run(words, options { repeatable = true })
end

--- A step that sets a key, or deletes it if `value` is nil. A rollback puts the old value back.
function M.step(ctx, machine, key, value)
  local before = ctx:fact(key, function() return M.get(machine, key) or false end)
  ctx:step(value and ("set %s to %s"):format(key, value) or "delete " .. key, {
    title = value and ("set %s to %s in etcd"):format(key, value) or ("delete %s in etcd"):format(key),
    undo_title = before and ("set %s back to %s in etcd"):format(key, before) or ("delete %s in etcd"):format(key),
    trust_done = true,
    done = function()
      local now = M.get(machine, key)
      return now == value, now or "it is not set"
    end,
    run = function() M.set(machine, key, value) end,
    undo = function() M.set(machine, key, before or nil) end,
  })
end

return M
