-- Tests from the time when all hosts of a group downloaded to one path.
local t = require "ops.test"

local COPIED = { size = 5, sha256 = "", duration = 0 }

t.test("a stub may name the directory of the get of a group", function(site)
  for _, name in ipairs { "web1", "web2" } do site:at("host " .. name):on("get", "/etc/hostname", "names", COPIED) end
  t.equal(site:run({ "collect.lua" }, { inventory = "hosts.ini" }).value, 2)
end)

t.test("also for the files and directories of a recursive get", function(site)
  for _, name in ipairs { "web1", "web2" } do
    local host = site:at("host " .. name)
    host:on("exists", "/etc/shop", { type = "directory", mode = "0755" })
    host:on("list", "/etc/shop", { { name = "a", path = "/etc/shop/a", type = "file", mode = "0644", size = 5 } })
    host:on("get", "/etc/shop/a", "trees/a", COPIED)
  end
  site:at("local"):on("exists", "trees/", function() end)
  site:at("ssh"):on("make_local_directory", "trees/", {})
  t.equal(site:run({ "collect_tree.lua" }, { inventory = "hosts.ini" }).value, 2)
end)
