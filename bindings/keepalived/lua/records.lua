-- The records and errors of `keepalived` that its Lua part adds.
local native = ...

local module = native.internal("declare").module("keepalived",
  "Virtual addresses that keepalived moves between hosts")

module.error("keepalived.not_installed", "the host has no keepalived",
  "install keepalived, or check that this is the right host")
module.error("keepalived.no_answer", "the addresses or the state of a host cannot be determined",
  "use as_user = \"root\", or fix the cause in the message")
module.error("keepalived.not_running", "keepalived does not run", "start it: node:start()")
module.error("keepalived.too_old", "this version of keepalived does not support the query",
  "upgrade it to 1.2.20 or newer")
module.error("keepalived.conf_missing", "there is no configuration, or it cannot be read",
  "use as_user = \"root\", or name the file with the option `file`")

module.record("NodeOptions", "How to reach keepalived on a host", {
  { "file", "string", "its configuration file, which also selects one of several daemons; default: that of the running "
    .. "daemon, else /etc/keepalived/keepalived.conf" },
  { "service", "string", "its name in the service manager", default = "keepalived" },
  { "as_user", "string|boolean", "run all commands as this user: \"root\"; false: as the login of a host" },
  { "as_user_password", "secret", "the password for sudo" },
  { "timeout", "duration", "how long one command may take", default = "30s" },
})

module.record("AddressStatus", "A virtual address on a host", {
  { "address", "string", "the address, without its prefix length", required = true },
  { "interface", "string", "its interface" },
  { "present", "boolean", "true: the kernel has it, on an interface that is up", required = true },
  { "excluded", "boolean", "true: adverts do not name it (virtual_ipaddress_excluded)", required = true },
})
module.record("ScriptStatus", "A tracked script (health check)", {
  { "name", "string", "its name", required = true },
  { "passing", "boolean", "its last result; nil: it has none yet, or the daemon was not queried" },
  { "weight", "integer", "the priority adjustment; 0: a failure releases the address" },
})
module.record("InstanceStatus", "A VRRP instance on a host", {
  { "name", "string", "its name", required = true },
  { "vrid", "integer", "its virtual router id" },
  { "interface", "string", "the interface of its adverts" },
  { "version", "integer", "the version of VRRP: 2 or 3" },
  { "state", '"primary"|"backup"|"fault"|"starting"|"unknown"',
    "the state that the daemon reports; unknown: it is not running, or was not queried", required = true },
  { "priority", "integer", "its priority in the file" },
  { "effective_priority", "integer", "its priority including script weights; nil before version 2.0" },
  { "preempt", "boolean", "false: it never takes the address from another running host" },
  { "advert_every", "number", "seconds between two adverts" },
  { "since", "number", "when its state began, in seconds since 1970" },
  { "addresses", "AddressStatus[]", "its virtual addresses", required = true },
  { "scripts", "ScriptStatus[]", "the scripts that it tracks", required = true },
  { "heard_from", "string", "for a backup: the address of the primary" },
  { "heard_priority", "integer", "for a backup: the priority of the primary" },
})
module.record("NodeStatus", "keepalived on a host", {
  { "running", "boolean", "the daemon runs", required = true },
  { "pid", "integer", "its process id" },
  { "version", "string", "its version" },
  { "instances", "InstanceStatus[]", "its instances; those of the file if it does not run", required = true },
  { "addresses", "string[]", "the virtual addresses that the kernel has and serves", required = true },
  { "stale", "string[]", "the virtual addresses that the kernel still has, although the daemon does not hold them",
    required = true },
  { "problems", "Problem[]", "what is wrong; empty: nothing was found", required = true },
})
module.record("StatusOptions", "Options for reading the status", {
  { "details", "boolean", "false: the daemon is not queried, and `state` is unknown", default = true },
})
module.record("InstanceCounters", "Counters of a VRRP instance since the daemon started", {
  { "name", "string", "its name", required = true },
  { "adverts_received", "integer", "adverts received", required = true },
  { "adverts_sent", "integer", "adverts sent", required = true },
  { "became_primary", "integer", "how often it took the address", required = true },
  { "released", "integer", "how often it released the address", required = true },
  { "auth_errors", "integer", "adverts with another password or kind of authentication", required = true },
  { "address_errors", "integer", "adverts with another list of addresses", required = true },
  { "interval_errors", "integer", "adverts with another interval", required = true },
  { "length_errors", "integer", "adverts of a wrong length", required = true },
  { "ttl_errors", "integer", "adverts with a wrong TTL, which came through a router", required = true },
  { "type_errors", "integer", "packets that are not adverts", required = true },
})
module.record("InstanceWaitOptions", "How to wait for a state", {
  { "instance", "string", "the instance; default: all of them" },
  { "timeout", "duration", "how long to wait", default = "60s" },
  { "every", "duration", "polling interval", default = "1s" },
})

return module
