-- Addresses: one spelling for each, and those that the kernel has.
local addresses = {}

-- The groups of one side of "::".
local function groups_of(text)
  local groups = {}
  for group in text:gmatch("[^:]+") do groups[#groups + 1] = (group:lower():gsub("^0+(.)", "%1")) end
  return groups
end

--- The address without prefix length and in one spelling: "2001:DB8::1/64" and "2001:db8:0::1" are the same.
function addresses.normal(text)
  text = text:match("^%s*([^/%s]*)")
  if not text:find(":", 1, true) then return text end
  local head, tail = text:match("^(.-)::(.*)$")
  local groups = groups_of(head or text)
  if tail then
    local last = groups_of(tail)
    for _ = 1, 8 - #groups - #last do groups[#groups + 1] = "0" end
    for _, group in ipairs(last) do groups[#groups + 1] = group end
  end
  return table.concat(groups, ":")
end

-- Why nobody is served by an address that the kernel has; nil: it counts.
local function flaw(interface, flags, words)
  if interface == "lo" then return "it is on lo" end
  if (words .. " "):find(" tentative ", 1, true) then return "it is tentative" end
  if (words .. " "):find(" dadfailed ", 1, true) then return "another host has it" end
  flags = "," .. (flags or "") .. ","
  if not flags:find(",UP,", 1, true) or flags:find(",NO-CARRIER,", 1, true) then return interface .. " is down" end
end

--- From `ip -o link show`: interface -> its flags, "BROADCAST,UP,LOWER_UP".
function addresses.interfaces(links)
  local flags = {}
  for name, words in links:gmatch("%d+: ([^:@%s]+)[^<\n]*<([^>\n]*)>") do flags[name] = words end
  return flags
end

--- From `ip -o link show` and `ip -o addr show`: normal address -> {interface, prefix, flaw}. An address that one
--- interface serves counts, though another one has it as well.
function addresses.from_ip(links, text)
  local flags, found = addresses.interfaces(links), {}
  for line in text:gmatch("[^\n]+") do
    local interface, address, rest = line:match("^%d+: (%S+)%s+inet6? (%S+)(.*)$")
    if interface then
      interface = interface:match("^[^@]+")
      local its_flaw = flaw(interface, flags[interface], rest:match("^[^\\]*"))
      local prefix = address:match("/(%d+)$")
      address = addresses.normal(address)
      if not found[address] or not its_flaw then
        found[address] = { interface = interface, prefix = prefix, flaw = its_flaw }
      end
    end
  end
  return found
end

-- Flags of an address in /proc/net/if_inet6 (linux/if_addr.h), and the words of `ip` for them.
local INET6_FLAGS = { { 0x40, " tentative " }, { 0x08, " dadfailed " } }

-- Lines "ADDRESS INDEX PREFIX SCOPE FLAGS INTERFACE", all but the interface in hexadecimal. Interfaces that are down
-- have no address there.
local function add_inet6(found, text)
  for digits, prefix, flags, interface in text:gmatch("(%x+) %x+ (%x+) %x+ (%x+) +(%S+)") do
    local words = ""
    for _, flag in ipairs(INET6_FLAGS) do
      if math.floor(tonumber(flags, 16) / flag[1]) % 2 == 1 then words = words .. flag[2] end
    end
    found[addresses.normal((digits:gsub("%x%x%x%x", "%0:"):sub(1, -2)))] =
      { interface = interface, prefix = tostring(tonumber(prefix, 16)), flaw = flaw(interface, "UP", words) }
  end
end

--- The same from /proc/net/fib_trie and /proc/net/if_inet6. The first has no interfaces: entries "/32 host LOCAL"
--- behind "|-- IP".
function addresses.from_kernel(routes, inet6)
  local found, last = {}, nil
  for line in routes:gmatch("[^\n]+") do
    last = line:match("|%-%- (%S+)") or last
    if line:find("/32 host LOCAL", 1, true) and not last:find("^127%.") then found[last] = {} end
  end
  add_inet6(found, inet6)
  return found
end

return addresses
