-- Each changing function from each state of a container: it reaches its result, or raises and loses nothing.
local differential = require "bindings.docker.lab.differential"
local lab = require "bindings.docker.lab.support"
local machine = require "local"
local states = require "bindings.docker.lab.states"
local t = require "testing"
local test = t.test

local engine = lab.engine()
local network = engine:network(lab.network)

local function in_volume(inspected, name) return machine.exists(states.volume(inspected) .. "/" .. name) end
local function is_connected(inspected) return inspected.NetworkSettings.Networks[lab.network] ~= nil end

-- They leave the state as it is, so one container serves all. `needs_running`: it has to raise in these states.
local KEEPING = {
  { "rename", function(web) web:rename(web:name() .. "-2") end, function(now) return now.Name:find("%-2$") end },
  { "update", function(web) web:update { restart = "unless-stopped" } end,
    function(now) return now.HostConfig.RestartPolicy.Name == "unless-stopped" end },
  { "write_file", function(web) web:write_file("/data/new", "x") end, function(now) return in_volume(now, "new") end },
  { "edit", function(web) web:edit("/data/new", function(text) return text .. "y" end) end,
    function(now) return in_volume(now, "new").size == 2 end },
  { "mkdir", function(web) web:mkdir("/data/dir") end, function(now) return in_volume(now, "dir") end },
  { "connect", function(web) network:connect(web:name()) end, is_connected },
  { "disconnect", function(web) network:disconnect(web:name()) end, function(now) return not is_connected(now) end },
  { "run", function(web) web:run { "touch", "/data/ran" } end, function(now) return in_volume(now, "ran") end,
    needs_running = true },
  { "chmod", function(web) web:chmod("/data/new", "0600") end,
    function(now) return in_volume(now, "new").mode == "0600" end, needs_running = true },
  { "delete_path", function(web) web:delete_path("/data/new") end, function(now) return not in_volume(now, "new") end,
    needs_running = true },
}

for _, state in ipairs(states.ALL) do
  test(state .. ": changes of its name, settings, files and networks", function()
    differential.with_names(function(name)
      local web = name "web"
      states.make(web, state, {})
      web = engine:container(web)
      local id = web:id()
      for _, case in ipairs(KEEPING) do
        local ok, failure = pcall(case[2], web)
        local now = states.inspect(id)
        -- In a crash loop a call may meet the container running, or ending.
        if state ~= "restarting" then
          t.equal({ case[1], ok, not not case[3](now), ok and "" or failure.maybe_applied },
            { case[1], not case.needs_running, not case.needs_running, not case.needs_running and "" })
        elseif ok then
          t.truthy(case[3](now), case[1] .. " has succeeded without its result")
        else
          t.truthy(failure.code:find("^docker%."), tostring(failure))
        end
        t.equal({ case[1], states.status(now), states.has_data(now) }, { case[1], state, true })
      end
      differential.docker { "rm", "-fv", id }
    end)
  end)
end

-- The status after each call, or its error, in the order of states.ALL. Refusals come first: they leave the state.
local CONFLICT, STOPPED = "docker.conflict", "docker.not_running"
local MOVING = {
  { "unpause", { CONFLICT, CONFLICT, "running", CONFLICT } },
  { "pause", { STOPPED, STOPPED, CONFLICT } },
  { "delete", { "gone", "gone", CONFLICT, CONFLICT } },
  { "kill", { STOPPED, STOPPED, "exited", "exited" } },
  { "start", { "running", "running", CONFLICT, "restarting" } },
  { "stop", { "created", "exited", "exited", "exited" } },
  { "restart", { "running", "running", "running", "restarting" } },
}

for index, state in ipairs(states.ALL) do
  test(state .. ": start, stop, restart, kill, pause, unpause and delete", function()
    differential.with_names(function(name)
      local web, volume
      for _, case in ipairs(MOVING) do
        local call, expected = case[1], case[2][index]
        if not web then
          web = name "web"
          states.make(web, state)
          volume = states.volume(states.inspect(web))
        end
        local container = engine:container(web)
        local ok, failure = pcall(container[call], container)
        if ok and expected == "exited" then differential.wait_for(web, "{{.State.Status}}", "exited") end
        local status = #states.named(web) == 0 and "gone" or states.status(states.inspect(web))
        -- Whether `pause` meets a crash loop running is chance.
        if expected then t.equal({ call, ok and status or failure.code }, { call, expected }) end
        if not ok then t.equal({ call, status }, { call, state }) end
        t.equal(machine.read_file(volume .. "/orders"), "17")
        if status ~= state then web = nil end
      end
    end)
  end)
end
