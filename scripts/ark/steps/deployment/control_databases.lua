-- The control databases of a new site: pairs whose sides replicate from each other, one of them writable.
local control_databases = require "ark.lib.control_databases"
local database_steps = require "ark.steps.control_database"
local library = require "ark.library"
local ops = require "ops"
local pairs_of_databases = require "ark.lib.pairs"
local secret = require "ops.secret"
local settings = require "ark.deployment.site"
local site = require "ark.site"
local survey = require "ark.lib.survey"

local M = {}

-- The pairs of a task: a list of {name, sides}, with sides as ark.lib.control_databases has them. The first one is to
-- write.
local function read_pairs(ctx, scripts)
  local list = {}
  for _, pair in ipairs(site.databases) do
    local sides = ops.list.map(survey.select(scripts, { pair = pair.name }), function(script)
      return { host = script.host, container = script.name, id = script.name, address = script.address }
    end)
    if #sides == 2 then
      list[#list + 1] = { name = pair.name, sides = sides }
    elseif #sides > 0 then
      ctx:refuse(("the task has %d containers of the control database %s, but it needs exactly two"):format(#sides,
        pair.name))
    end
  end
  return list
end

-- Both sides as they are now. A container that is not there has no server.
local function look(world, pair)
  local seen = {}
  for i, side in ipairs(pair.sides) do
    local machine = world.of[side.host]
    local now = machine:docker_runs() and control_databases.look(machine.engine, side) or { container_runs = false }
    now.host, now.container = side.host, side.container
    seen[i] = now
  end
  return seen
end

local function exists(world, side)
  local machine = world.of[side.host]
  return machine:docker_runs() and machine:container_state(side.container) ~= "gone"
end

--- What the pairs are before their containers are made: {name = state}. "new": no container is there; "old": they
--- replicate; "unknown": they are there, and do not replicate.
function M.states(ctx, world, scripts)
  return ctx:fact("control databases", function()
    local states = {}
    for _, pair in ipairs(read_pairs(ctx, scripts)) do
      local is_there, replicates, lost = false, false, nil
      for i, side in ipairs(look(world, pair)) do
        if exists(world, pair.sides[i]) then is_there = true else lost = side.container end
        replicates = replicates or side.replication ~= nil
      end
      if replicates and lost then
        ctx:refuse(("%s is in use, and its server %s is gone; a new container would lack its data. Run ark.recover")
          :format(pair.name, lost))
      end
      states[pair.name] = replicates and "old" or is_there and "unknown" or "new"
    end
    return states
  end)
end

-- Both servers are empty, so neither has anything that the other one would have to get.
local JOIN = [[
SET sql_log_bin = 0;
GRANT REPLICATION SLAVE ON *.* TO '%s'@'%%' IDENTIFIED BY '%s';
SET sql_log_bin = 1;
RESET MASTER;
CHANGE MASTER TO MASTER_HOST = '%s', MASTER_PORT = 3306, MASTER_USER = '%s', MASTER_PASSWORD = '%s';
]]

-- Whether both servers have the same databases, and which. A new container may have found data of an earlier one in
-- its volume, which replication would never bring to the other side.
local function have_same_databases(world, pair)
  local lists, seen = {}, {}
  for i, side in ipairs(pair.sides) do
    local result, state = world.of[side.host]:ask(side.container, survey.client("SHOW DATABASES"))
    if not result then return false, side.container .. ": " .. state end
    lists[i] = result.stdout:gsub("^Database\n", ""):gsub("%s+$", ""):gsub("\n", ", ")
    seen[i] = ("%s has %s"):format(side.container, lists[i])
  end
  return lists[1] == lists[2], table.concat(seen, "; ")
end

local function join(ctx, world, pair)
  ctx:step("join", {
    host = false, trust_done = true,
    done = function()
      for _, side in ipairs(look(world, pair)) do
        if not side.replication then return false, side.container .. " has no replication source" end
      end
      return true, "each replicates from the other"
    end,
    run = function()
      local account = settings.replication_account
      local password = world.client.ssh:read({ "openssl", "rand", "-hex", "16" }).stdout:gsub("%s+$", "")
      for i, side in ipairs(pair.sides) do
        local statements = JOIN:format(account, password, pair.sides[3 - i].address, account, password)
        world.of[side.host]:container(side.container):run(library:command "commands.database_client",
          { stdin = secret.hide(statements), repeatable = true })
      end
    end,
    repeatable = true,
    sensitive = true,
  })
end

-- The engine of a machine, where no container is there as long as Docker is stopped.
local function engine_of(machine)
  return { container = function(_, id)
    if machine:docker_runs() then return machine.engine:container(id) end
    return { status = function() return { status = "gone" } end }
  end }
end

-- The steps of ark.lib.control_databases for one side of a pair.
local function of_side(world, pair, index)
  local side, other = pair.sides[index], pair.sides[3 - index]
  return { machine = world.of[side.host], swarm = engine_of(world.of[other.host]) }, { pair = pair, side = side,
    other = other }
end

-- A site that was there before has its databases as its operators left them.
local function await_well(ctx, world, pair)
  ctx:wait("it is well", function()
    local judged = pairs_of_databases.judge(pair.name, look(world, pair))
    return judged.healthy, judged.healthy and "both servers replicate"
      or table.concat(judged.problems, "; ") .. "; ark.recover repairs it"
  end, { host = false, title = pair.name .. " is healthy", timeout = site.times.database_level })
end

-- Whether the data of a side is that of a pair in use. Only a running server tells: the container may have been
-- stopped, or be new beside an old volume.
local function was_joined(ctx, world, pair)
  return ctx:fact("joined before", function()
    local is_joined = false
    for _, side in ipairs(look(world, pair)) do
      if side.error then ctx:fail(("%s: %s"):format(side.container, side.error)) end
      is_joined = is_joined or side.replication ~= nil
    end
    return is_joined
  end)
end

local function start_new(ctx, world, pair)
  local writing, its_side = of_side(world, pair, 1)
  local reading, other_side = of_side(world, pair, 2)
  database_steps.start_server(ctx, writing, its_side)
  database_steps.start_server(ctx, reading, other_side)
  ctx:require("both sides have the same databases", function() return have_same_databases(world, pair) end)
  if was_joined(ctx, world, pair) then return await_well(ctx, world, pair) end
  join(ctx, world, pair)
  database_steps.replicate(ctx, reading, other_side)
  database_steps.replicate(ctx, writing, its_side)
  database_steps.open_for_writing(ctx, writing, its_side, false, false)
end

local function is_empty(ctx, pair, state)
  return state == "new" or ctx:choose("an earlier installation", {
    text = ("The containers of %s exist, but do not replicate. Are both empty, left by an interrupted installation "
      .. "(join), or do they have data (stop)?"):format(pair.name),
    choices = { "join", "stop" },
    assume = "stop",
  }) == "join"
end

--- Starts the servers of all control databases, whose containers run, and joins those of new ones. `states`: what
--- M.states returned before the containers were made.
function M.run(ctx, world, scripts, states)
  local pairs_here = read_pairs(ctx, scripts)
  ctx:each(pairs_here, { parallel = math.max(#pairs_here, 1) }, function(pair)
    if states[pair.name] == "old" then return await_well(ctx, world, pair) end
    if not is_empty(ctx, pair, states[pair.name]) then
      ctx:refuse(pair.name .. " has data and does not replicate; set up its replication first")
    end
    return start_new(ctx, world, pair)
  end)
end

return M
