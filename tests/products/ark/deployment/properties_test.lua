-- ark.properties as people have it, and what is missing or wrong in it.
local parameters = require "ark.lib.deployment.parameters"
local properties_file = require "ark.lib.deployment.properties_file"
local t = require "testing"
local test = t.test

local function texts(notes)
  local list = {}
  for i, note in ipairs(notes) do list[i] = (note.line or "-") .. " " .. note.text end
  return list
end

local function values(file)
  local found = {}
  for _, property in ipairs(file.properties) do found[property.name] = property.value end
  return found
end

local BYTE_ORDER_MARK = "1 a byte-order mark becomes a part of the first name; save the file without one"
local OF_WINDOWS = "- the file has Windows line endings; shell scripts read the carriage return as part of a value"

test("GBK is accepted in a comment, even with a backslash as its second byte, and named in a value", function()
  -- 0xB8 0x5C is a character of GBK; 0xB1 0xB1 0xBE 0xA9 is Beijing.
  local file = properties_file.read("# \184\92\r\nregion=\177\177\190\169\r\nname=\184\92\r\nvlan_id=7\r\n", "f")
  t.equal(values(file), { region = "?", name = "?", vlan_id = "7" })
  local not_utf8 = " this line is not UTF-8; convert a file in GBK with `iconv -f GB18030 -t UTF-8`"
  t.equal(texts(file.problems), { 2 .. not_utf8, 3 .. not_utf8 })
  t.equal(texts(file.warnings), { OF_WINDOWS })
end)

test("a byte-order mark, in UTF-8 and in UTF-16", function()
  local file = properties_file.read("\239\187\191vlan_id=7\n", "f")
  t.equal(values(file), { vlan_id = "7" })
  t.equal(texts(file.problems), { BYTE_ORDER_MARK })
  file = properties_file.read("\255\254a\0=\0b\0\n\0", "f")
  t.equal(values(file), { a = "b" })
  t.equal(texts(file.problems), { "1 the file is in UTF-16; save it as UTF-8 without a byte-order mark" })
end)

test("blanks that only look like blanks, backslashes of Windows, wide signs: all named at once", function()
  local file = properties_file.read("vlan_id=7\194\160\nfolder=C:\\users\\up\nntp\227\128\128=a\ngateway＝b\n", "f")
  t.equal(values(file), { vlan_id = "7", folder = "C:\\users\\up", ntp = "a", gateway = "b" })
  t.equal(texts(file.problems), {
    "1 a no-break space (U+00A0) stands here; type an ordinary space instead, or write it as \\uXXXX",
    "2 a backslash before u starts a Unicode escape with four hex digits; write a backslash itself as \\\\",
    "2 a backslash before u starts a Unicode escape with four hex digits; write a backslash itself as \\\\",
    "3 a wide space (U+3000) stands here; type an ordinary space instead, or write it as \\uXXXX",
    '4 the full-width character "＝" is not a separator; type "="',
  })
end)

test("a blank at the end of a value", function()
  t.equal(texts(properties_file.read("vlan_id=7 \nntp=a", "f").warnings),
    { "1 the value of vlan_id has a trailing space, which becomes part of the value" })
end)

test("addresses below each other, and a key that appears twice", function()
  local file = properties_file.read("hosts=192.0.2.1\n192.0.2.2\n192.0.2.3\nvlan_id=1\nvlan_id=2\n", "f")
  t.equal(file.by_name.hosts.value, "192.0.2.1,192.0.2.2,192.0.2.3")
  t.equal(file.by_name.vlan_id.value, "2")
  t.equal(texts(file.problems), {
    "2 192.0.2.2 has no key; write all addresses after hosts=, with commas",
    "3 192.0.2.3 has no key; write all addresses after hosts=, with commas",
    "5 vlan_id appears twice, also in line 4; delete one",
  })
end)

local GOOD = {
  aliware_version = "3.1.0", mode = "physical", host_ips = "192.0.2.11,192.0.2.12", docker_dir = "/data/docker",
  client_ip = "192.0.2.11", host_user = "admin", host_password = "not-a-real-one", ip_subnet = "198.51.100.0/24",
  start_ip = "10", end_ip = "100", vlan_id = "169", gateway = "198.51.100.254", region = "east",
  ntp_server = "ntp.test",
  use_container_metadb = "false", metadb_ip = "192.0.2.20", metadb_port = "3306", metadb_user = "ark",
  metadb_password = "not-real", internet = "false", registry_dir = "/var/images",
}

-- The problems of a good file with these changes, by parameter; "" deletes a key.
local function problems(changes, mode)
  local lines = {}
  for key, value in pairs(GOOD) do
    value = changes[key] or value
    if value ~= "" then lines[#lines + 1] = key .. "=" .. value end
  end
  for key, value in pairs(changes) do
    if not GOOD[key] then lines[#lines + 1] = key .. "=" .. value end
  end
  local found = {}
  for _, row in ipairs(parameters.check(properties_file.read(table.concat(lines, "\n"), "f"), mode or "physical")) do
    found[row.parameter or row.key] = row.problem
  end
  return found
end

test("a good file has no problem, and neither has one for virtual machines without a VLAN", function()
  t.equal(problems {}, {})
  t.equal(problems({ vlan_id = "", gateway = "", host_ips = "" }, "virtual"), {})
end)

test("every parameter that is missing is named, each with what to do", function()
  local empty = {}
  for key in pairs(GOOD) do empty[key] = "" end
  local found, count = problems(empty), 0
  for _ in pairs(found) do count = count + 1 end
  t.equal(count, 17)
  t.equal(found["VLAN id"], "missing: add vlan_id=...")
  t.equal(found["NTP server"],
    "missing: no key looks like it; if it has another name, set its `key` in ark.deployment.site")
end)

test("every wrong value is named", function()
  local function is(key, value, parameter, problem) t.equal(problems { [key] = value }, { [parameter] = problem }) end
  is("aliware_version", "new", "version", "it is not a version, such as 3.1.0")
  is("vlan_id", "4095", "VLAN id", "it is not a VLAN ID (1 to 4094)")
  is("registry_dir", "var/images", "image registry", "it is not an absolute path")
  is("ntp_server", "192.0.2.300", "NTP server", "it is not an address, such as 10.0.0.1")
  is("internet", "perhaps", "outside access", "it is neither true nor false")
  is("labels", "nodetype=drds", "labels", 'they are not JSON, such as {"nodetype":"drds"}')
  is("ip_subnet", "198.51.100.5/24", "subnet", "the subnet of this address begins at 198.51.100.0")
  is("end_ip", "198.51.100.100", "last address",
    "it is not the last octet of an address; write 10 for 10.0.1.10")
  is("host_ips", "192.0.2.11，192.0.2.12", "hosts", "a full-width comma is not a separator; use ASCII commas")
  is("metadb_port", "0", "metadata port", "it is not a port")
end)

test("values that do not fit together are named", function()
  local function is(changes, parameter, problem) t.equal(problems(changes), { [parameter] = problem }) end
  is({ client_ip = "192.0.2.13" }, "client", "it is not one of the hosts")
  is({ start_ip = "101" }, "last address", "the last address is before the first one")
  is({ gateway = "198.51.101.254" }, "gateway", "it is not in the subnet")
  is({ gateway = "198.51.100.20" }, "gateway",
    "it is between the first and the last address, and a container would get it")
  is({ ip_subnet = "198.51.100.0/26", gateway = "198.51.100.1" }, "last address",
    "198.51.100.10 to 198.51.100.100 are not all addresses for containers; the subnet has 198.51.100.1 to "
      .. "198.51.100.62")
  for _, changes in ipairs { { start_ip = "0" }, { end_ip = "255", gateway = "198.51.100.5" } } do
    t.truthy((problems(changes)["last address"] or ""):find("the subnet has 198.51.100.1 to 198.51.100.254", 1, true))
  end
  is({ ip_subnet = "198.51.100.0/22" }, "subnet",
    "only the last octets of the first and the last address are given, so the subnet has to be a /24")
  is({ host_ips = "192.0.2.11,198.51.100.7" }, "hosts",
    "198.51.100.7 is in the subnet of the containers, which needs a VLAN of its own")
  is({ host_ips = "192.0.2.11,192.0.2.11" }, "hosts", "192.0.2.11 appears twice")
end)

test("whose database has the metadata depends on the version", function()
  local no_database = { metadb_ip = "", metadb_port = "", metadb_user = "", metadb_password = "" }
  local function with(changes)
    for key, value in pairs(no_database) do changes[key] = value end
    return problems(changes)
  end
  t.equal(with { aliware_version = "3.0.2", use_container_metadb = "true" }, {})
  t.equal(with { aliware_version = "3.0.2" }["metadata port"], "missing: the customer's database is used")
  t.equal(with {}["metadata password"], "missing: the customer's database is used")
  t.equal(problems { use_container_metadb = "true" }, { ["metadata in a container"] =
    "from version 3.1 on the customer provides the database; set it to false" })
end)

test("keys that the guide does not know are named, and no value that may be a secret is shown", function()
  local file = properties_file.read("host_password=one\nconsole_pwd=two\nprivate_key=three\nregistry_auth=me:four\n"
    .. "own=five\ninternet_proxy_password=six\nregion_access_key=seven\nregion=east\n", "f")
  local shown = {}
  for _, row in ipairs(parameters.check(file, "physical")) do
    if row.key then shown[row.key] = row.value or row.problem or "-" end
  end
  t.equal(shown, { host_password = "***", console_pwd = "-", private_key = "-", registry_auth = "-", own = "-",
    internet_proxy_password = "-", region_access_key = "-", region = "east" })
end)
