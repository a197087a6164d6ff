-- What the library cannot read never counts as healthy.
local driver = require "products.driver"
local etcd = require "tianqing.lib.etcd_keys"
local local_function = require "products.local_function"
local machine = require "tianqing.lib.machine"
local platform_check = require "tianqing.lib.platform_check"
local shared = require "shared.machine"
local t = require "testing"
local template = require "tianqing.lib.access_point"
local test = t.test

local function disk(text)
  return shared.new_class().disk({ name = "app1", exists = function() return true end,
    read = function() return { stdout = text } end }, "/data")
end

local DF = "Filesystem 1-blocks Used Available Capacity Mounted on\n/dev/mapper/a b 1000 300 650 32% /my data\n"
local PARSERS = {
  ss = { machine.listeners, "State Recv-Q Send-Q Local Address:Port Peer Address:Port\nLISTEN 0 128 *:6379 *:*\n" },
  ps = { machine.containers, "STAT COMMAND\nSl   containerd-shim -id 1a\n" },
  docker = { machine.has_live_restore, "false\n" },
  df = { disk, DF },
  etcdctl = { function(text) return etcd.value_in(text, "da.key") end, "da.key\n500\n", empty_is_valid = true },
}

for name, parser in pairs(PARSERS) do
  test(name .. ": empty, failed, truncated and foreign output is refused", function()
    local parse, good = parser[1], parser[2]
    parse(good)
    for _, text in ipairs { "Error: permission denied\n", good:sub(1, -4), "<html>\n502\n</html>\n", "<no value>\n",
      not parser.empty_is_valid and "" or nil } do
      t.equal({ text, (pcall(parse, text)) }, { text, false })
    end
  end)
end

test("df in the POSIX format", function() t.equal(disk(DF), { size = 1000, free = 650 }) end)

test("the check of the platform calls nothing good that it does not know", function()
  for _, text in ipairs { "", "panic: no route\n", "mongo: o", "mongo: not ok\n" } do
    t.equal(platform_check.read(text).good, {})
  end
end)

test("darwincdn is found in a map and in a list, and its absence is noticed", function()
  for _, text in ipairs { "web:\n  env:\n    darwincdn: old\nedge:\n  darwincdn: own\n",
    "services:\n- name: edge\n  darwincdn: own\n- name: web\n  config: {darwincdn: old}\n",
    "services:\n- web:\n    darwincdn: old\n" } do
    local changed = template.with_cdn(text):gsub('"', "")
    t.equal({ template.has_cdn(text), changed }, { true, (text:gsub("old", "proxy-pp:8083")) })
  end
  t.equal(template.has_cdn "web:\n  args: [-darwincdn=old]\n", false)
end)

test("an upgrade is not verified by images whose tags name no version", function(site)
  local function list(tag)
    return { { kind = "deployment", name = "web", namespace = "default", replicas = 1, ready = 1, rolled_out = true,
      restarts = 0, images = { web = "web:" .. tag } } }
  end
  site:at("http"):on("get", { status = 200 })
  local function verify(tag, options)
    local cluster = { pods = function() return {} end, workloads = function() return list(tag) end }
    local world = { cluster = cluster, first = {} }
    options = options or {}
    options.answers = { console = "yes" }
    options.replace = { ["tianqing.lib.checks.health"] = { await = function() end } }
    local found = { before = list "a1" }
    return driver.run(site, local_function.of("tianqing/upgrade.lua", "verify", world, found, "10.6.0.2600"), options)
  end
  t.equal(verify("a1", { fails = "procedure.goal" }).message,
    'the step "all workloads have the new version" waited; last seen: no image has changed, and '
    .. "none names the new version")
  t.equal(verify("b2", { questions = { { "version in the console" } } }).asked[1],
    "1 of 1 workloads have a new image, but no image names version 10.7.0.2800. Check the version in the console.")
  verify "10.7.0.2800"
end)
