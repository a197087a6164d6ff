-- Docker's settings: those of a host stay beside those of the platform.
local data = require "data"
local engine_settings = require "ark.lib.deployment.engine_settings"
local t = require "testing"
local test = t.test

local function wanted(version)
  return engine_settings.wanted { version = version, folder = "/data/docker", certificates = "/c",
    registries = { "registry.site" } }
end

test("the folder for data has the name that the version knows", function()
  t.equal(wanted("Docker version 1.11.1, build 5604cbe").graph, "/data/docker")
  t.equal(wanted("Docker version 20.10.24+dfsg1, build 297e128")["data-root"], "/data/docker")
  local usual = engine_settings.wanted { version = "Docker version 20.10.24", folder = "/var/lib/docker",
    certificates = "/c", registries = {} }
  t.equal(usual["data-root"], nil)
end)

test("other settings stay, lists get longer, and the second time nothing changes", function()
  local settings = wanted "Docker version 20.10.24"
  local text = engine_settings.with('{"userland-proxy": false, "insecure-registries": ["other"]}', settings)
  local read = data.from_json(text)
  t.equal(read["userland-proxy"], false)
  t.equal(table.concat(read["insecure-registries"], " "), "other registry.site")
  t.equal(read.tlscert, "/c/server.pem")
  t.equal(engine_settings.with(text, settings), text)
  t.equal(data.from_json(engine_settings.with(nil, settings)).tlsverify, true)
end)

local SHOWN = "ExecStart={ path=/usr/sbin/dockerd ; argv[]=/usr/sbin/dockerd %s$DOCKER_OPTS ; ignore_errors=no }\n"

test("its unit keeps its command, and listens where it did", function()
  t.equal(engine_settings.unit(SHOWN:format "-H fd:// ", "tcp://10.0.0.1:2376"),
    "[Service]\nExecStart=\nExecStart=/usr/sbin/dockerd -H fd:// $DOCKER_OPTS -H tcp://10.0.0.1:2376\n")
  t.equal(engine_settings.unit(SHOWN:format "", "tcp://10.0.0.1:2376"), "[Service]\nExecStart=\nExecStart="
    .. "/usr/sbin/dockerd $DOCKER_OPTS -H unix:///var/run/docker.sock -H tcp://10.0.0.1:2376\n")
  t.equal(engine_settings.unit(SHOWN:format "-H tcp://10.0.0.1:2376 ", "tcp://10.0.0.1:2376"), nil)
end)
