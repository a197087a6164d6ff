-- The examples of docs/guides/scripts.md.
local page, t = require "page", require "ops.test"

local example, WEB = page.example, page.INVENTORY

t.test("the scripts for many hosts", function(site)
  local restarted = {}
  for _, name in ipairs { "web1", "web2", "web3" } do
    site:at("host " .. name):on("run", { "systemctl", "restart", "nginx" },
      function() table.insert(restarted, name) end)
    site:at("host " .. name):on("read", { "uptime" }, { stdout = "up" })
  end
  site:plan({ example "systemctl", "nginx" }, WEB)
  site:run({ example "systemctl", "nginx" }, WEB)
  t.equal(restarted, { "web1", "web2", "web3" })
  t.equal(site:run(example "uptime", WEB).output, "web1\tup\nweb2\tup\nweb3\tup\n")
end)

t.test("the monitoring check", function(site)
  site:at("http"):on("get_json", t.any, { length = 1001 })
  t.equal(site:run(example "queue", { fails = "exit" }).exit_code, 2)
  site:at("http"):on("get_json", t.any, t.error "http.unreachable")
  t.equal(site:run(example "queue", { fails = "exit" }).exit_code, 3)
end)

t.test("the report", function(site)
  site:at("local"):on("stdin_lines", { "2026-03-01T13:02:11+08:00 ERROR a, b", "2026-03-01T13:02:12+08:00 INFO c" })
  t.equal(site:run(example "stdin_lines").output, 'utc,message\n2026-03-01T05:02:11Z,"a, b"\n1 errors\n')
end)

t.test("psql and redis-cli", function(site)
  site:at("local"):on("read", t.like "^psql ", { stdout = "id,total\n7,9.50\n" })
  site:at("local"):on("read", t.like "^redis%-cli ", { stdout = "3\n" })
  t.equal(site:run(example "psql", { env = { SHOP_PASSWORD = "one-example", CACHE_PASSWORD = "two-example" } }).output,
    "7\t9.50\n3\n")
end)
