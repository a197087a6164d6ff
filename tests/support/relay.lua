-- A middle hop on loopback for the tests of streams. It can be slow, and it can restart.
local http = require "http"
local machine = require "local"
local ops = require "ops"
local t = require "testing"

local relay = {}

local Relay = {}
Relay.__index = Relay

local function ask(self, path, query) return http.get_json(self.control .. path, { query = query, proxy = "none" }) end

--- Replaces the faults. Bytes are counted from now on, over all connections.
---   delay          seconds in each direction
---   rate           bytes a second, for each connection and direction
---   stall_after    after so many bytes, that connection carries nothing for `stall` seconds
---   restart_after  after so many bytes, all connections are closed; new ones work
---   way            the direction whose bytes count: "down" from the server (default), or "up"
---   reset          true: a restart resets the connections
function Relay:set(faults) ask(self, "/set", faults) end

--- Closes all connections now.
function Relay:restart() ask(self, "/restart") end

--- How many `connections` and `restarts` there have been.
function Relay:counters() return ask(self, "/counters") end

--- Calls fn() with these faults, and checks that a restart among them has happened.
function Relay:during(faults, fn)
  local before = self:counters().restarts
  self:set(faults)
  local result = fn()
  self:set {}
  if faults.restart_after then t.equal(self:counters().restarts, before + 1) end
  return result
end

--- Checks that fn() fails with this code if the relay restarts after 200 kB, with a close and with a reset.
function Relay:breaks(code, fn, way)
  local failure
  for _, reset in ipairs { false, true } do
    local faults = { restart_after = 200000, reset = reset, way = way }
    failure = self:during(faults, function() return t.raises(code, fn) end)
  end
  return failure
end

--- Calls fn() over a link of 4 MB/s with one stall, which outlasts the 2 s that Docker waits for a reader.
function Relay:slowly(fn, way)
  return self:during({ rate = 4e6, stall_after = 100000, stall = 2.5, way = way }, fn)
end

--- Calls fn(link) with a relay to `server`: HOST:PORT or the path of a Unix socket. It listens on 127.0.0.1:link.port.
function relay.to(server, fn)
  local folder = machine.temp()
  local ok, failure
  local _, ended = pcall(ops.group, function(group)
    group:spawn(function()
      machine.read({ "python3", t.path("support/relay.py"), folder, server }, { timeout = "30m", grace = 0 })
    end)
    group:spawn(function()
      ops.wait_until(function() return machine.exists(folder .. "/ports") ~= nil, "no port yet" end,
        { timeout = "30s", every = "20ms" })
      local port, control = machine.read_file(folder .. "/ports"):match "(%d+) (%d+)"
      ok, failure = pcall(fn, setmetatable({ port = tonumber(port), control = "http://127.0.0.1:" .. control }, Relay))
      error("that ends the relay", 0)
    end)
  end)
  if not ok then error(failure or ended, 0) end
end

--- What `seq 1 COUNT` prints.
function relay.numbers(count)
  local lines = {}
  for i = 1, count do lines[i] = i .. "\n" end
  return table.concat(lines)
end

--- Compares long texts, without printing them.
function relay.same(found, expected)
  t.equal(#found, #expected)
  t.truthy(found == expected, "the same bytes")
end

--- The lines of an iterator as one text.
function relay.text_of(lines)
  local all = {}
  for line in lines do all[#all + 1] = line.text .. "\n" end
  return table.concat(all)
end

return relay
