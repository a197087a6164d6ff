-- Made-up hosts with keepalived, as places: they answer looks and service commands in the words of their version, and
-- pass their addresses on as VRRP does, without its waits.
local hosts = {}

local STATES = { [true] = "MASTER", [false] = "BACKUP" }

-- An instance in keepalived.conf, and in keepalived.data as versions from 2.0 on and those before it write it.
local INSTANCE = [[
vrrp_instance %s {
  state %s
  nopreempt
  interface eth0
  virtual_router_id %d
  priority 100
  version 3
  advert_int 0.05
  virtual_ipaddress {
    %s/24
  }
}
]]
local DATA = [[
 VRRP Instance = %s
   VRRP Version = 3
   State = %s
   %s = eth0
   Virtual Router ID = %d
   Priority = 100
   Advert interval = 50 milli-sec
   Preempt = disabled
   Virtual IP (1):
     %s/24 dev eth0 scope global
]]

local function conf_of(host)
  local text = "global_defs {\n  router_id " .. host.name .. "\n}\n"
  for i, address in ipairs(host.addresses) do
    text = text .. INSTANCE:format("VI_" .. i, host.state, i, address)
  end
  return host.conf or text
end

local function data_of(host)
  local text = "------< VRRP Topology >------\n"
  for i, address in ipairs(host.addresses) do
    text = text .. DATA:format("VI_" .. i, host.fault == address and "FAULT" or STATES[host.has[address] == true],
      host.version < "2" and "Listening device" or "Interface", i, address)
  end
  return text
end

local function look_of(host, want)
  local text = "mark"
  local function part(name, body) text = text .. "\nmark " .. name .. "\n" .. (body or "") end
  part("user", "0\n")
  part("pid", host.running and "100\n" or "\n")
  part "installed"
  part("enter", "\n")
  part("version", host.version .. "\n")
  part("conf-file", "/k.conf\n")
  part("config-id", host.name .. "\n")
  part("links", "2: eth0: <BROADCAST,UP,LOWER_UP> mtu 1500\n")
  for _, name in ipairs(host.parts or {}) do part(name) end
  local kernel = "2: eth0    inet 192.0.2.1/24 scope global eth0\n"
  for address in pairs(host.has) do
    kernel = kernel .. "2: eth0    inet " .. address .. "/24 scope global secondary eth0\n"
  end
  part("addresses", kernel)
  part("file /k.conf", conf_of(host))
  local answers = host.running and host.version > "1.2.2" and not host.is_mute
  if answers and want:find "data" then part("keepalived.data", data_of(host)) end
  part "end"
  return text .. "\n"
end

-- The first of the other hosts that runs takes the addresses.
local function stop(all, host)
  host.running = false
  for _, other in ipairs(all) do
    if other ~= host and other.running and not other.is_deaf then
      for address in pairs(host.has) do other.has[address] = true end
      break
    end
  end
  host.has = {}
end

--- Makes places by name: hosts.new { a = { has = { "192.0.2.9" } }, b = {} }. Fields: `version`, `running`, `state` in
--- the file, `addresses` of its instances VI_1, VI_2, `has`, `fault` (an address it cannot take), `conf` (another
--- text), `tests` (what `keepalived -t` says), `refuses` (a service command that fails once), `is_deaf` (it
--- takes no address), `takes_at_start` (it hears no adverts), `is_mute` (it writes no data), `test_exit`, `parts`
--- (further marks of a look). `did` lists its changes.
function hosts.new(list)
  local all, places = {}, {}
  for name, host in pairs(list) do
    host.name, host.did, host.version = name, {}, host.version or "2.2.7"
    host.state, host.addresses = host.state or "BACKUP", host.addresses or { "192.0.2.9" }
    local has = {}
    for _, address in ipairs(host.has or {}) do has[address] = true end
    host.has, host.running = has, host.running ~= false
    all[#all + 1], places[name] = host, host
    local function answer(text) return { stdout = text, stderr = "", exit_code = 0 } end

    function host.read(command)
      local line = table.concat(command, " ")
      if line:find "^sh %-s" then return answer(look_of(host, command[5])) end
      if line:find " %-t %-i " then
        return answer((host.tests or "/.opshost-1\n") .. "\nexit " .. (host.test_exit or 0) .. "\n")
      end
      if line:find "run/systemd" then return answer "systemd\n" end
      if line:find "^systemctl show" then return answer "LoadState=loaded\nActiveState=active\nSubState=running\n" end
      error("nobody expected " .. line)
    end

    function host.run(command)
      local verb = command[1] == "systemctl" and command[2] or "reload"
      table.insert(host.did, verb)
      if host.refuses == verb then
        host.refuses = nil
        error("the service manager refuses to " .. verb)
      end
      if verb == "stop" then stop(all, host) end
      if verb == "start" then host.running = true end
      if verb == "start" and host.takes_at_start then host.has[host.addresses[1]] = true end
      return answer ""
    end
  end
  return places
end

return hosts
