-- The order of packages of images, and which of them may be unpacked alone.
local machine = require "local"
local packages = require "ark.lib.deployment.registry_packages"
local t = require "testing"
local test = t.test

local TAGS = "docker/registry/v2/repositories/mq/_manifests/tags"

test("a package is as old as its newest tag, whatever the date of its folders", function()
  local folder = machine.run({ "mktemp", "-d" }, { repeatable = true }).stdout:gsub("\n", "")
  machine.run({ "sh", "-euc", [[
    cd "$1"
    for tag in 1 2; do
      mkdir -p "data/$2/$tag/current"
      touch -d "2018-0$tag-05 10:00:00" "data/$2/$tag/current/link"
    done
    touch -d "2019-01-01" data/docker/registry/v2 "data/$2/2/current"
    tar -czf made.tar.gz data]], "sh", folder, TAGS })
  local listed = machine.read({ "bash", "-c", packages.NEWEST_TAG, folder .. "/made.tar.gz" }).stdout
  machine.run({ "sh", "-c", "echo none >$0/other && tar -cf $0/none.tar -C $0 other", folder })
  local none = machine.read({ "bash", "-c", packages.NEWEST_TAG, folder .. "/none.tar" }).stdout
  local damaged = machine.read({ "bash", "-c", packages.NEWEST_TAG, folder .. "/other" }, { accept = "any" })
  machine.run({ "rm", "-r", folder })
  t.equal({ packages.read_tag(listed) }, { "2018-02-05 10:00:00", "data" })
  t.equal(packages.read_tag(none), nil)
  t.truthy(damaged.exit_code ~= 0 and damaged.stderr:find("tar: ", 1, true), "tar's own error")
end)

local function package(name, date, is_unpacked)
  return { name = name, size = 7, date = date .. " 10:00:00", is_unpacked = is_unpacked }
end

test("the oldest comes first, and a mark names those before it", function()
  local list = { package("new", "2018-04-01"), package("old", "2018-01-01") }
  packages.sort(list)
  t.equal({ list[1].name, list[2].mark }, { "old", "old 7 2018-01-01 10:00:00\nnew 7 2018-04-01 10:00:00\n" })
end)

test("an older package alone would put its tags over newer ones", function()
  local function covered(marks, ...)
    local list = { ... }
    packages.sort(list)
    return packages.covered(list, marks)
  end
  local marks = "new 7 2018-04-01 10:00:00\nunpacking\nolder 7 2017-01-01 10:00:00\nnewest 7 2018-05-01 10:00:00\n"
  t.equal(covered(marks, package("old", "2018-01-01")), { "new", "newest" })
  t.equal(covered(marks, package("old", "2018-01-01"), package("new", "2018-04-01", true)), { "newest" })
  t.equal(covered(marks, package("old", "2018-01-01", true)), {})
  t.equal(covered("", package("old", "2018-01-01")), {})
end)
