-- A ready step for a key in etcd. Its target is a member, which needs etcdctl.
local ensure = require "ops.ensure"
local settings = require("etcd.library").settings

---@param ... string
---@return string[]
local function etcdctl(...) return { "etcdctl", "--endpoints", "127.0.0.1:" .. settings.port, ... } end

return ensure.define {
  kind = "key",
  read = function(host, name)
    local value = host:read(etcdctl("get", "--", name)).stdout:match("^[^\n]*\n(.*)\n$")
    return value and { value = value } or ensure.absent
  end,
  apply = function(host, name, wanted)
    host:run(wanted == ensure.absent and etcdctl("del", "--", name) or etcdctl("put", "--", name, wanted.value))
  end,
}
