-- Tests of the plain scripts in this folder: opshost test examples_test.lua
local t = require "ops.test"

local function disks(site, name, used)
  site:at("host " .. name):on("read", t.like "^df ", { stdout = "Filesystem 1024-blocks Used Available Capacity "
    .. "Mounted on\n/dev/sda1 100 10 90 10% /\n/dev/sdb1 100 1 1 " .. used .. "% /srv/my data\n" })
end

t.test("check_disks reports the worst state, and a full disk before a host that is down", function(site)
  disks(site, "web1", 79)
  disks(site, "web2", 80)
  disks(site, "web3", 90)
  site:at("host web4"):on("read", t.any, t.error("ssh.unreachable", { message = "no route" }))
  t.equal(site:run({ "check_disks.lua", "web1" }).output, "DISKS OK\n")
  local warning = site:run({ "check_disks.lua", "web1", "web2" }, { fails = "exit" })
  t.equal({ warning.exit_code, warning.output }, { 1, "DISKS WARNING: web2 /srv/my data 80%\n" })
  t.equal(site:run({ "check_disks.lua", "web3", "web4" }, { fails = "exit" }).exit_code, 2)
  t.equal(site:run({ "check_disks.lua", "web2", "web4" }, { fails = "exit" }).exit_code, 3)
  t.equal(site:run({ "check_disks.lua", "-w", "85", "web2" }).output, "DISKS OK\n")
  t.equal(site:run({ "check_disks.lua", "-w", "high", "web2" }, { fails = "exit" }).exit_code, 3)
end)

t.test("report_tables writes CSV, in which a name stays text", function(site)
  site:at("mysql db1"):on("query", t.like "information_schema",
    { { db = "shop", name = "orders", estimated_rows = 120000, mib = "310" },
      { db = "shop", name = "=1+1", mib = "0" } })
  t.equal(site:run({ "report_tables.lua", "db1" }).output,
    "db,name,estimated_rows,mib\nshop,orders,120000,310\nshop,'=1+1,,0\n")
end)

t.test("delete_old_containers keeps a container that has exited recently", function(site)
  local engine, deleted = site:at "engine unix:///var/run/docker.sock", {}
  engine:on("containers", { { name = "old" }, { name = "new" } })
  for name, finished in pairs { old = "2001-03-01T05:02:11.123456789Z", new = "2999-03-01T05:02:11Z" } do
    engine:on("container", name, site:at("container " .. name))
    site:at("container " .. name):on("status", { status = "exited", finished_at = finished })
    site:at("container " .. name):on("delete", function() table.insert(deleted, name) end)
  end
  site:run { "delete_old_containers.lua", "role=build", "7" }
  t.equal(deleted, { "old" })
end)

t.test("chat_alert posts its input, and waits as long as the chat asks", function(site)
  local texts, options = {}, { env = { CHAT_WEBHOOK = "https://chat.example/hooks/abcdef" } }
  site:at("http"):on("post", function(_, request)
    table.insert(texts, request.json.text)
    return #texts == 1 and { status = 429, headers = { ["retry-after"] = "20" } } or { status = 200 }
  end)
  site:at("local"):on("stdin_lines", { "" })
  site:run("chat_alert.lua", options)
  t.equal(texts, {})
  site:at("local"):on("stdin_lines", { "disk full", "<!channel>" })
  site:run({ "chat_alert.lua", "Backup failed" }, options)
  t.equal({ #texts, texts[2]:match("\n.*"), site:now() >= 20 }, { 2, "\ndisk full\n&lt;!channel&gt;", true })
end)
