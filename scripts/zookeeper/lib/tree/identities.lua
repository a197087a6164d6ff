-- Who the session of an import is for the servers' ACLs, beside its digest login.
local inventory, machine, ops = require "ops.inventory", require "local", require "ops"
local connection_vars = require "shared.lib.connection_vars"

--- By the scheme of an ACL.
---@class zookeeper.Identities
---@field sasl string?
---@field x509 string?  the subject of the client certificate; empty: it cannot be read

local identities = {}

-- A server names a certificate by its subject in this form.
local SUBJECT = 'openssl x509 -noout -subject -nameopt RFC2253,-esc_msb -in "$1"'

---@param vars table  the variables of a host
---@param has_tls boolean
---@return zookeeper.Identities
function identities.of_variables(vars, has_tls)
  local shown = has_tls and vars.zk_cert_file
    and machine.read({ "sh", "-c", SUBJECT, "sh", vars.zk_cert_file }, { accept = "any" }).stdout
  return { sasl = vars.zk_sasl_user and tostring(vars.zk_sasl_user),
    x509 = shown and (shown:match("^subject= ?([^\n]+)") or "") or nil }
end

--- zk.connect takes the login of a group or a host from the inventory.
---@param connect string  the value of --connect
---@return zookeeper.Identities
function identities.of_connect(connect)
  local hosts = not connect:find(":", 1, true)
    and ops.try(function() return inventory.hosts(connect) end, { "inventory.*" })
  if not (hosts and hosts[1]) then return {} end
  return identities.of_variables(connection_vars(hosts[1]), true)
end

return identities
