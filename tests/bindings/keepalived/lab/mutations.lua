-- Generates configurations for the differential test: two healthy instances, with up to three mutations. The host has
-- the interfaces d0 (198.51.100.1) and d1 (203.0.113.1).
local mutations = {}

local ONE, TWO, MORE = "198.51.100.100", "203.0.113.100", "198.51.100.101"

local BASE = [[
global_defs {
  router_id c
  vrrp_version 3
  script_user root
  enable_script_security
}
vrrp_script check {
  script "/bin/true"
  interval 1
}
vrrp_instance A {
  state BACKUP
  interface d0
  virtual_router_id 71
  priority 100
  advert_int 0.05
  track_script {
    check
  }
  virtual_ipaddress {
    198.51.100.100/24
  }
}
vrrp_instance B {
  state BACKUP
  interface d1
  virtual_router_id 72
  priority 100
  advert_int 0.05
  virtual_ipaddress {
    203.0.113.100/24
  }
}
]]

local function in_a(lines) return { "  interface d0\n", "%0  " .. lines .. "\n" } end
local function global(line) return { "  router_id c\n", "%0  " .. line .. "\n" } end
local function peer(address) return "unicast_peer {\n    " .. address .. "\n  }" end
local GROUP = "vrrp_sync_group G {\n  group {\n    A\n    B\n  }\n}\n"
local INSTANCE_B = "vrrp_instance B {.*"

-- By name: pairs of a Lua pattern and its replacement. `adds`: a further address; `moves`: text that goes into a file.
local MUTATIONS = {
  same_vrid = { "id 72", "id 71" },
  same_vrid_and_interface = { "id 72", "id 71", "interface d1", "interface d0" },
  same_vrid_other_peers = { "id 72", "id 71", "  interface d0\n", "%0  " .. peer "198.51.100.2" .. "\n",
    "  interface d1\n", "  interface d0\n  " .. peer "198.51.100.3" .. "\n" },
  same_vrid_same_peer = { "id 72", "id 71", "  interface d0\n", "%0  " .. peer "198.51.100.2" .. "\n",
    "  interface d1\n", "  interface d0\n  " .. peer "198.51.100.2" .. "\n" },
  no_vrid = { "  virtual_router_id 71\n", "" },
  vrid_zero = { "id 71", "id 0" },
  vrid_too_large = { "id 72", "id 256" },
  no_interface = { "  interface d0\n", "" },
  loopback = { "interface d0", "interface lo" },
  unknown_interface = { "interface d1", "interface d9" },
  unknown_device = { "(198.51.100.100/24)", "%1 dev d9" },
  other_device = { "(198.51.100.100/24)", "%1 dev d1" },
  on_loopback = { "(203.0.113.100)/24", "%1/32 dev lo" },
  label = { "(198.51.100.100/24)", "%1 label d0:1" },
  unknown_tracked = in_a "track_interface {\n    d9\n  }",
  tracked = in_a "track_interface {\n    d1\n  }",
  no_address = { "    198.51.100.100/24\n", "" },
  wrong_address = { "203.0.113.100/24", "203.0.113.300/24" },
  more_addresses = { "(    198.51.100.100/24[^\n]*\n)", "%1    " .. MORE .. "/24\n", adds = MORE },
  excluded = { "  interface d0\n", "%0  virtual_ipaddress_excluded {\n    " .. MORE .. "/24\n  }\n", adds = MORE },
  unicast = in_a(peer "198.51.100.2"),
  own_source = in_a("unicast_src_ip 198.51.100.1\n  " .. peer "198.51.100.2"),
  foreign_source = in_a("unicast_src_ip 198.51.100.77\n  " .. peer "198.51.100.2"),
  strict = global "vrrp_strict",
  strict_unicast = { "  router_id c\n", "%0  vrrp_strict\n", "  interface d0\n",
    "%0  " .. peer "198.51.100.2" .. "\n" },
  strict_off_unicast = { "  router_id c\n", "%0  vrrp_strict false\n", "  interface d0\n",
    "%0  " .. peer "198.51.100.2" .. "\n" },
  strict_elsewhere = { "  router_id c\n", "%0  vrrp_strict\n", "  interface d0\n",
    "%0  strict_mode off\n  " .. peer "198.51.100.2" .. "\n" },
  old_lines = global "vrrp_garp_interval 0",
  unknown_keyword = in_a "priorty 90",
  unknown_block = in_a "frob {\n    x 1\n  }",
  no_value = { "priority 100", "priority" },
  wrong_priority = { "priority 100", "priority 300" },
  wrong_state = { "state BACKUP", "state backup" },
  password = in_a "authentication {\n    auth_type PASS\n    auth_pass longer-than-8\n  }",
  glued_password = in_a "authentication{\n    auth_type PASS\n    auth_pass one\n  }",
  glued_script = { "track_script {", "track_script{" },
  glued_addresses = { "virtual_ipaddress {", "virtual_ipaddress{" },
  glued_name = { "vrrp_instance B {", "vrrp_instance B{" },
  script_in_one_line = { "track_script {\n    check\n  }", "track_script { check }" },
  address_in_one_line = { "{\n    (203.0.113.100/24)\n  }", "{ %1 }" },
  email_in_one_line = global "notification_email { root@localhost }",
  brace_in_next_line = { "vrrp_instance A {", "vrrp_instance A\n{" },
  definition = { "(198.51.100.100/24)", "$VIP", "^", "$VIP=198.51.100.100/24\n" },
  sequence = { "198.51.100.100/24", "~SEQ(N, 100, 100) 198.51.100.${N}/24" },
  for_this_host = { "  interface d1", "@c interface d1" },
  for_other_host = { "  interface d1", "@x interface d1" },
  same_name = { "vrrp_instance B", "vrrp_instance A" },
  unknown_script = { "    check\n", "    other\n" },
  weight_in_group = { "interval 1", "interval 1\n  weight -10",
    "\nvrrp_instance A", "\n" .. GROUP .. "vrrp_instance A" },
  group = { "\nvrrp_instance A", "\n" .. GROUP .. "vrrp_instance A" },
  carriage_returns = { "router_id c", "router_id c\r", "interface d0\n", "interface d0\r\n" },
  include_nothing = { "^", "include none/*.inc\n" },
  include = { moves = "include part*.inc\n" },
  include_by_folder = { moves = "include ${_PWD}/part.inc\n" },
  include_with_braces = { moves = "include {part,other}.inc\n" },
}

mutations.names = {}
for name in pairs(MUTATIONS) do table.insert(mutations.names, name) end
table.sort(mutations.names)

--- The case with these mutations: `text`, `part` (the text of part.inc), and the `addresses` that its author wants.
function mutations.case(names)
  local case, moves = { text = BASE, part = "", addresses = { [ONE] = true, [TWO] = true } }, nil
  for _, name in ipairs(names) do
    local mutation = MUTATIONS[name]
    for i = 1, #mutation, 2 do
      local text, count = case.text:gsub(mutation[i], mutation[i + 1], 1)
      case.text = text
      if count > 0 and mutation.adds then case.addresses[mutation.adds] = true end
    end
    moves = moves or mutation.moves
  end
  if moves and case.text:find(INSTANCE_B) then
    case.part = case.text:match(INSTANCE_B)
    case.text = case.text:gsub(INSTANCE_B, function() return moves end)
  end
  return case
end

--- One to three different names, chosen by math.random.
function mutations.choose()
  local left, names = { unpack(mutations.names) }, {}
  for i = 1, math.random(3) do names[i] = table.remove(left, math.random(#left)) end
  return names
end

return mutations
