local t = require "ops.test"

local PRUNE = { "procedures/prune.lua" }

--- The releases a to e, of which a is the oldest.
local function web1(site, links)
  local host = site:host "web1"
  for time, name in ipairs { "a", "b", "c", "d", "e", ".cache" } do
    local path = "/srv/releases/" .. name
    host.files[path .. "/public/index"], host.attributes[path] = name, { modified = time }
  end
  host.links = links
  return host, function()
    local function if_kept(name) return host.files["/srv/releases/" .. name .. "/public/index"] or "" end
    return (("abcde"):gsub(".", if_kept))
  end
end

for what, links in pairs {
  ["an absolute link"] = { ["/srv/current"] = "/srv/releases/a/" },
  ["a relative link into it"] = { ["/srv/current"] = "releases/a/public" },
  ["two links"] = { ["/srv/current"] = "live", ["/srv/live"] = "/srv/releases/a" },
} do
  t.test("the oldest release runs, behind " .. what, function(site)
    local host, left = web1(site, links)
    site:run(PRUNE)
    t.equal({ left(), host.files["/srv/releases/.cache/public/index"] }, { "ae", ".cache" })
    site:rollback()
    t.equal(left(), "abcde")
  end)
end

t.test("an old release that is deployed again stays, and so does one with a link", function(site)
  local _, left = web1(site, { ["/srv/current"] = "releases/e", ["/srv/releases/stable"] = "b" })
  site:run { PRUNE[1], release = "a" }
  t.equal(left(), "abde")
end)

t.test("nothing is removed if the running release is unknown, or the name is a path", function(site)
  local host, left = web1(site, {})
  site:run(PRUNE, { fails = "procedure.refused" })
  host.links["/srv/current"] = "releases/e"
  site:run({ PRUNE[1], release = "../e" }, { fails = "procedure.refused" })
  t.equal(left(), "abcde")
end)

t.test("a release that was started before the resume stays", function(site)
  local host, left = web1(site, { ["/srv/current"] = "releases/e" })
  host:once("run", t.like "absent /srv/releases/a", t.error "ssh.unreachable")
  site:run(PRUNE, { fails = "ssh.unreachable" })
  host.links["/srv/current"] = "releases/b"
  site:resume()
  t.equal(left(), "be")
end)

t.test("so does one that was started after the first removal", function(site)
  local host, left = web1(site, { ["/srv/current"] = "releases/e" })
  host:once("run", t.like "absent /srv/releases/b", t.error "ssh.unreachable")
  site:run(PRUNE, { fails = "ssh.unreachable" })
  host.links["/srv/current"] = "releases/b"
  site:resume { fails = "procedure.guard" }
  t.equal(left(), "bcde")
end)

t.test("timestamps in the names count more than modification times", function(site)
  local host = site:host "web1"
  local names = { "20250401090000", "2025-03-01_0900", "20250201-a1b2c3", "1735722000" }
  for time, name in ipairs(names) do
    host.files["/srv/releases/" .. name .. "/index"] = name
    host.attributes["/srv/releases/" .. name] = { modified = time }
  end
  host.links["/srv/current"] = "releases/" .. names[1]
  site:run(PRUNE)
  for i, name in ipairs(names) do t.equal(host.files["/srv/releases/" .. name .. "/index"], i <= 2 and name or nil) end
end)
