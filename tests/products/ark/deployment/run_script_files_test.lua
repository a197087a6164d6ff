-- The run scripts on the client host: one for each container, in the folder of its host. No text of theirs is lost.
local driver = require "products.driver"
local machine = require "local"
local earlier_places = require "ark.lib.deployment.earlier_places"
local t = require "testing"
local test = t.test

local HERE = machine.read({ "mktemp", "-d" }).stdout:gsub("\n", "")

-- This machine as the client host.
local function run(_, command, options)
  return machine.run(command, { stdin = options.stdin, accept = options.accept })
end
local CLIENT = { ssh = { read = function(...) return run(...) end, run = run,
  exists = function(_, path) return machine.exists(path) end } }

local function keep(site, task, scripts)
  return driver.run(site, { "ark.steps.deployment.run_scripts.keep", CLIENT, HERE .. "/" .. task, scripts },
    { replace = { ["ark.recovery.settings"] = { work_folder = HERE } } }).said
end

-- "PATH:TEXT" of the files in a folder.
local function files(folder)
  return machine.read({ "sh", "-c", 'cd "$0" && grep -r "" . | LC_ALL=C sort | xargs', HERE .. "/" .. folder }).stdout
end

local function script(name, host, class) return { name = name, host = host, class = class, text = name .. "\n\n" } end

test("the script of a container that has moved is set aside at its former host", function(site)
  keep(site, "moved", { script("zk", "h1"), script("swarm", "h2", "base"), script("other", "h1") })
  local scripts = { script("zk", "h2"), script("swarm", "h1", "base") }
  keep(site, "moved", scripts)
  t.equal(keep(site, "moved", scripts),
    { "already keep the run scripts", "already set aside run scripts of former hosts" })
  local kept = {}
  for i, one in ipairs(earlier_places.kept_scripts(CLIENT, HERE .. "/moved")) do
    kept[i] = one.host .. "/" .. one.name
  end
  table.sort(kept)
  t.equal(kept, { "h1/other", "h1/swarm", "h2/swarm", "h2/zk" })
  t.equal(files "replaced/moved", "./h1/zk.sh: ./h1/zk.sh:zk\n")
end)

test("each edit of an operator is kept and told before the task's text replaces it", function(site)
  local scripts = { script("a", "h1"), script("b", "h1") }
  keep(site, "edited", scripts)
  for _, text in ipairs { "first", "second" } do
    machine.write_file(HERE .. "/edited/h1/a.sh", text)
    t.equal(keep(site, "edited", scripts)[1],
      "log These run scripts differ from the task and are replaced; their old texts "
      .. "are kept in " .. HERE .. "/replaced/edited: h1/a.sh")
  end
  t.equal(machine.read_file(HERE .. "/edited/h1/a.sh"), "a\n\n")
  t.equal(files "replaced/edited", "./h1/a.sh.~1~:first ./h1/a.sh:second\n")
end)
