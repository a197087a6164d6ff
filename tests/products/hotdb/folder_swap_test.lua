-- What the new folder of a program gets from the old one.
local carry_over = require "hotdb.lib.carry_over"
local driver = require "products.driver"
local machine = require "local"
local t = require "testing"
local test = t.test

local VERSIONS = { from = "2.5.3", to = "2.5.4" }

-- Runs only the command that copies entries. Returns whether the new folder has the licence, and the manual step.
local function replace(site, kind, from, to, list)
  local folder = machine.temp()
  machine.write_file(folder .. "/old/keys/own", "bought", { parents = true })
  machine.write_file(folder .. "/new/keys/trial", "trial", { parents = true })
  local host = {}
  function host.run(_, argv)
    if argv[3]:find("cp -", 1, true) then machine.run(argv) end
  end
  local manual = driver.run(site, { "hotdb.steps.folder.configure", {
    kind = kind, name = "db1", title = kind, folder = folder .. "/new",
    old_folder = function() return folder .. "/old" end, machine = host,
  }, {
    from = from, package = { version = to, name = "p.tar.gz" }, list = list or {}, has_keys = true,
    texts = function() return { live = {}, new = {} } end,
  } }, {
    questions = list and { { "edit the settings of the node on db1", "done" } },
  }).asked[1]
  return machine.exists(folder .. "/new/keys/own") ~= nil, manual and (manual:gsub(folder:gsub("%p", "%%%0"), ""))
end

test("licences are kept, except on the way to 2.5.6", function(site)
  for _, kind in ipairs { "node", "platform" } do
    t.equal({ replace(site, kind, "2.5.6", "2.5.7") }, { true })
    t.equal({ replace(site, kind, "2.5.3", "2.5.4") }, { true })
    t.equal({ replace(site, kind, "2.5.3", "2.5.7") }, { false })
  end
end)

test("a setting that cannot be written in place is a manual step", function(site)
  local function script(heap) return { ["bin/hotdb_server"] = ("JAVA_OPTS=-Xmx%s\nJAVA_OPTS=-Da\n"):format(heap) } end
  local list = carry_over.compare("node", { old = script "4G", live = script "32G", new = script "4G" }, VERSIONS)
  t.equal(select(2, replace(site, "node", "2.5.3", "2.5.4", { list[1] })), [[
On db1, copy these settings from the files in /old to those in /new. Do not start the node.
  bin/hotdb_server: JAVA_OPTS (changed by the site; it appears more than once)
    -Xmx32G
    -Da]])
end)

test("one of several log filters is carried over", function()
  local function file(action)
    return { ["conf/log4j2.xml"] = ('<Configuration><MarkerFilter marker="A" onMatch="%s"/>'
      .. '<MarkerFilter marker="B" onMatch="DENY"/></Configuration>'):format(action) }
  end
  local texts = { old = file "DENY", live = file "ACCEPT", new = file "DENY" }
  local list = carry_over.compare("node", texts, VERSIONS)
  t.equal(carry_over.apply("node", texts, list), texts.live)
end)
