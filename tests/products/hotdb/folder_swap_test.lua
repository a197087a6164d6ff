-- What the new folder of a program gets from the old one.
local carry_over = require "hotdb.lib.carry_over"
local folder_swap = require "hotdb.lib.folder_swap"
local machine = require "local"
local t = require "testing"
local test = t.test

local VERSIONS = { from = "2.5.3", to = "2.5.4" }

-- Runs the step that copies entries. Returns whether the licence is in the new folder, and the manual step.
local function replace(kind, from, to, list)
  local folder, manual = machine.temp(), nil
  machine.write_file(folder .. "/old/keys/own", "bought", { parents = true })
  machine.write_file(folder .. "/new/keys/trial", "trial", { parents = true })
  folder_swap.replace({
    step = function(_, name, step) if name:find("^carry") then step.run() end end,
    manual = function(_, _, options) manual = options.text:gsub(folder:gsub("%p", "%%%0"), "") end,
  }, {
    kind = kind, name = "db1", title = kind, folder = folder .. "/new",
    old_folder = function() return folder .. "/old" end, machine = { run = function(_, argv) machine.run(argv) end },
  }, {
    from = from, package = { version = to, name = "p.tar.gz" }, list = list or {}, has_keys = true,
    texts = function() return { live = {}, new = {} } end,
  })
  return machine.exists(folder .. "/new/keys/own") ~= nil, manual
end

test("licences are kept, except on the way to 2.5.6", function()
  for _, kind in ipairs { "node", "platform" } do
    t.equal({ replace(kind, "2.5.6", "2.5.7") }, { true })
    t.equal({ replace(kind, "2.5.3", "2.5.4") }, { true })
    t.equal({ replace(kind, "2.5.3", "2.5.7") }, { false })
  end
end)

test("a setting that cannot be written in place is a manual step", function()
  local function script(heap) return { ["bin/hotdb_server"] = ("JAVA_OPTS=-Xmx%s\nJAVA_OPTS=-Da\n"):format(heap) } end
  local list = carry_over.compare("node", { old = script "4G", live = script "32G", new = script "4G" }, VERSIONS)
  t.equal(select(2, replace("node", "2.5.3", "2.5.4", { list[1] })), [[
On db1, copy these settings from the files in /old to those in /new. Do not start the node.
  bin/hotdb_server: JAVA_OPTS (changed by the site; it is there more than once)
    -Xmx32G
    -Da]])
end)

test("one of several log filters is carried over, also by the key of an older journal", function()
  local function file(action)
    return { ["conf/log4j2.xml"] = ('<Configuration><MarkerFilter marker="A" onMatch="%s"/>'
      .. '<MarkerFilter marker="B" onMatch="DENY"/></Configuration>'):format(action) }
  end
  local texts = { old = file "DENY", live = file "ACCEPT", new = file "DENY" }
  local list = carry_over.compare("node", texts, VERSIONS)
  t.equal(carry_over.apply("node", texts, list), texts.live)
  list[1].key = "MarkerFilter/@onMatch"
  t.equal(carry_over.apply("node", texts, list), texts.live)
end)
