-- The servers of model.lua with a watcher. The failover that mysql_ha.heal starts is a stub.
local t, three_servers = require "ops.test", require "products.mysql_ha.model"
local merge = require("ops.table").merge

local FAILS = { fails = "exit" }

local function has(text, part) t.truthy(text:find(part, 1, true), ("%q in %q"):format(part, text)) end

-- The watcher has polled the healthy servers once. `without` is for watched_site/site.lua.
local function watched(site, without, prepare)
  local model = three_servers(site)
  site:host("db1"):allow("read", function(argv)
    if argv[1] == "true" then return {} end
    local is_probe = argv[3]:find("echo keepalived", 1, true)
    return is_probe and (model.db1.probe or { stdout = "runs\n" }) or t.error "ssh.exit"
  end)
  local world = { model = model, pages = {}, commands = {}, inventory = "site/hosts.ini", child = {} }
  local machine = site:host "local"
  machine:allow("run", t.like "^page ", function(argv)
    table.insert(world.pages, argv[2] .. ": " .. argv[3])
    return { exit_code = world.is_pager_down and 1 or 0 }
  end)
  machine:allow("run", t.like "^%S+/opshost ", function(argv)
    table.insert(world.commands, table.concat(argv, " ", 2))
    return world.child
  end)
  function world.run(words, more)
    return site:run(words, merge({ inventory = world.inventory, scripts = "watched_site",
      env = { WITHOUT = without or "ssh", OPSHOST_KILL_AT = world.kill_at } }, more or {}))
  end
  function world.heal(more) return world.run({ "mysql_ha.heal" }, more) end
  function world.refuses(reason)
    local before, run = #world.commands, world.heal(FAILS)
    has(run.output, reason)
    t.equal({ run.exit_code, #world.commands }, { 5, before })
    has(world.pages[#world.pages], reason)
  end
  if prepare then prepare(model) end
  local poll = world.heal()
  t.equal({ poll.exit_code, poll.output, poll.changes }, { 0, "", {} })
  return world
end

local function dead(site, without, prepare)
  local world = watched(site, without, prepare)
  world.model.db1.is_down = true
  return world
end

return { FAILS = FAILS, has = has, watched = watched, dead = dead }
