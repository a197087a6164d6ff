-- Bodies over a slow link, and with the middle hop restarted.
local http = require "http"
local relay = require "support.relay"
local server_test = require "bindings.http.server"
local t = require "testing"

local BODY, DIRECT = ("x"):rep(1e6), { proxy = "none" }

local function test(name, fn)
  server_test(name, function(base)
    relay.to(base:match "//(.*)", function(link) fn(link, "http://127.0.0.1:" .. link.port) end)
  end)
end

local function get(url) return http.get(url, DIRECT).body end

local function chunks(url)
  local all = {}
  for chunk in http.chunks(url, DIRECT) do all[#all + 1] = chunk end
  return table.concat(all)
end

test("a slow link delivers whole bodies", function(link, base)
  link:during({ rate = 8e6 }, function()
    for _, path in ipairs { "/big?bytes=1000000", "/chunked?pieces=100", "/until-close?pieces=100" } do
      for _, read in ipairs { get, chunks } do relay.same(read(base .. path), BODY) end
    end
    t.equal(http.post(base .. "/size", { body = BODY, proxy = "none" }).body, "1000000")
  end)
end)

test("a cut body is an error", function(link, base)
  for _, read in ipairs { get, chunks } do
    link:breaks("http.connection_lost", function() read(base .. "/big?bytes=1000000") end)
    link:breaks("http.connection_lost", function() read(base .. "/chunked?pieces=100") end)
    -- Without a length, only a reset differs from the end.
    link:during({ restart_after = 200000, reset = true }, function()
      t.raises("http.connection_lost", function() read(base .. "/until-close?pieces=100") end)
    end)
  end
  link:breaks("http.connection_lost", function() http.post(base .. "/size", { body = BODY, proxy = "none" }) end, "up")
end)
