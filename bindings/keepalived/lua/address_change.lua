-- Changes of addresses on one host: announce and delete_address.
local native = ...

local addresses = native.internal("keepalived/addresses")
local in_place = native.internal("place")
local look = native.internal("keepalived/look")
local look_script = native.internal("keepalived/look_script")
local module = native.internal("keepalived/records")
local node = native.internal("keepalived/node").handle
local status = native.internal("keepalived/status")

-- For cluster:edit.
local address_change = {}

module.error("keepalived.not_holder", "the host does not have the address",
  "call it on the holder: cluster:find_holder()")
module.error("keepalived.no_arping", "the host has no program that announces an address",
  "install arping (package arping or iputils-arping)")
module.error("keepalived.in_use", "the address belongs to a running keepalived",
  "stop keepalived there: it releases the address itself")
module.error("keepalived.not_virtual", "the configuration of the host does not name the address as a virtual one",
  "pass a virtual address from the configuration; the host may depend on its other addresses")

-- What only the program `ip` says of an address.
local function require_interface(state, address, known)
  if known.interface then return end
  look.fail(state.target, "no_answer", ("%s has no program `ip`, so the interface of %s is unknown"):format(
    state.target, address))
end

-- Two programs have that name. That of Thomas Habets ends with 1 without an answer, and an announcement has none; that
-- of iputils and busybox ends with 0.
local ANNOUNCE = [[
PATH=$PATH:/usr/sbin:/sbin
command -v arping >/dev/null || exit 99
if arping -h 2>&1 | grep -q Habets; then $2 arping -U -c 3 -i "$1" -S "$0" "$0" || [ $? = 1 ]
else $2 arping -U -c 3 -I "$1" "$0"; fi]]

function address_change.announce(state, address)
  address = addresses.normal(address)
  local seen = look.at(state)
  local known = seen.addresses[address]
  if not known or known.flaw then
    look.fail(state.target, "not_holder", ("%s: the kernel does not serve %s%s"):format(state.target, address,
      known and ": " .. known.flaw or ""))
  end
  require_interface(state, address, known)
  local result = in_place.call(state.place, "run", { "sh", "-c", ANNOUNCE, address, known.interface,
    seen.enter or "" }, look.how(state, { repeatable = true, accept = { 0, 99 } }))
  if not native.is_plan() and result.exit_code == 99 then
    look.fail(state.target, "no_arping", state.target .. " has no program arping")
  end
end

node.method { "announce",
  params = { { "address", "string", "the virtual address, IPv4" } },
  effect = "change",
  repeatable = true,
  touches = "the network of the host",
  waits = true,
  timeout = "30s",
  raises = { "keepalived.not_holder", "keepalived.no_arping" },
  says = "tell the neighbours where the address {address} is",
  doc = "Announce the current MAC address of the virtual address (gratuitous ARP)",
  run = address_change.announce,
}

-- Shell: find_daemon sets `pid`, empty: there is none in this network namespace.
local FIND_DAEMON = look_script.IS_DAEMON .. [=[
parent_of() { while read -r key value; do [ "$key" != PPid: ] || echo "$value"; done <"/proc/$1/status"; }
find_daemon() {
  own_net=$(readlink /proc/self/ns/net)
  for known in /run/keepalived.pid /var/run/keepalived.pid /run/keepalived/keepalived*.pid; do
    [ -r "$known" ] && read -r pid <"$known" && is_daemon "$pid" && return
  done
  for process in /proc/[0-9]*; do
    pid=${process#/proc/}
    is_daemon "$pid" && ! is_daemon "$(parent_of "$pid")" || continue
    net=$(readlink "/proc/$pid/ns/net")
    [ -n "$net" ] && [ "$net" != "$own_net" ] || return
  done
  pid=
}
]=]

-- A daemon may have started since the look. 98: there is one.
local DELETE = FIND_DAEMON .. [[
find_daemon 2>/dev/null
[ -z "$pid" ] || exit 98
PATH=$PATH:/usr/sbin:/sbin
ip addr del "$0" dev "$1"]]

local function fail_in_use(state, address, pid)
  look.fail(state.target, "in_use", ("%s: keepalived runs there%s and decides about %s itself"):format(state.target,
    pid and (" (process %d)"):format(pid) or "", address))
end

-- The host needs its own addresses, and one of them may be the way to it.
local function require_virtual(state, seen, address)
  local conf, failure = status.configuration(state, seen)
  if not conf then error(failure, 0) end
  local virtual = status.virtual_addresses({}, conf)
  for _, known in ipairs(virtual) do
    if known == address then return end
  end
  look.fail(state.target, "not_virtual", ("%s: %s does not name %s as a virtual address, only %s"):format(state.target,
    seen.file, address, #virtual > 0 and table.concat(virtual, ", ") or "none"))
end

node.method { "delete_address",
  params = { { "address", "string", "the stale address, one of the virtual addresses in the configuration" } },
  effect = "change",
  repeatable = true,
  touches = "the host",
  waits = true,
  timeout = "30s",
  raises = { "keepalived.in_use", "keepalived.not_virtual", "keepalived.conf_missing", "keepalived.syntax" },
  says = "take away the stale address {address}",
  doc = "Remove a virtual address that a dead keepalived left behind",
  run = function(state, address)
    address = addresses.normal(address)
    local seen = look.at(state, "conf")
    local known = seen.addresses[address]
    if seen.pid then fail_in_use(state, address, seen.pid) end
    require_virtual(state, seen, address)
    if not known then return end
    require_interface(state, address, known)
    local result = in_place.call(state.place, "run", { "sh", "-c", DELETE, address .. "/" .. known.prefix,
      known.interface }, look.how(state, { repeatable = true, accept = { 0, 98 } }))
    if not native.is_plan() and result.exit_code == 98 then fail_in_use(state, address) end
  end,
}

return address_change
