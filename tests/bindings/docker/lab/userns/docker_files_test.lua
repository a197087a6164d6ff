-- Files in containers whose users the engine maps to others of the host (--userns-remap).
local docker = require "docker"
local lab = require "bindings.docker.lab.support"
local ops = require "ops"
local t = require "testing"
local test = t.test

local engine = docker.connect("unix://" .. os.getenv("LAB_USERNS_SOCKET"), { timeout = "4m" })

local function with_container(options, fn)
  options.engine, options.image = engine, "lab/busybox:1"
  lab.with_container(options, fn)
end

local function owner(container, path) return container:read({ "stat", "-c", "%u:%g %a", path }).stdout end

test("a file keeps its owner, and is not lost", function()
  with_container({}, function(container)
    container:run(ops.shell("for o in 33:33 0:0 65535:1; do echo old >/tmp/$o; chown $o /tmp/$o; chmod 640 /tmp/$o; "
      .. "done"))
    for _, ids in ipairs({ "33:33", "0:0", "65535:1" }) do
      t.equal(container:edit("/tmp/" .. ids, function(text) return text .. "more\n" end).changed, true)
      t.equal({ container:read_file("/tmp/" .. ids), owner(container, "/tmp/" .. ids) }, { "old\nmore\n",
        ids .. " 640\n" })
    end
    container:write_file("/tmp/33:33", "new", { group = "7" })
    container:write_file("/tmp/made", "new", { owner = "5" })
    container:write_file("/tmp/roots", "new")
    container:mkdir("/tmp/folder", { owner = "5", group = "6" })
    t.equal({ owner(container, "/tmp/33:33"), owner(container, "/tmp/made"), owner(container, "/tmp/roots"),
      owner(container, "/tmp/folder") }, { "33:7 640\n", "5:0 644\n", "0:0 644\n", "5:6 755\n" })
  end)
end)

test("also while the container does not run, or never ran", function()
  with_container({ create_only = true }, function(container)
    container:write_file("/tmp/conf", "old", { owner = "33", group = "34", mode = "0600" })
    container:write_file("/tmp/conf", "new")
    container:start()
    t.equal(owner(container, "/tmp/conf"), "33:34 600\n")
    container:stop({ grace = 0 })
    container:write_file("/tmp/conf", "newer")
    container:start()
    t.equal({ owner(container, "/tmp/conf"), container:read_file("/tmp/conf") }, { "33:34 600\n", "newer" })
  end)
end)

test("whom the engine cannot name is refused before anything is written", function()
  local machine = require "local"
  local folder = machine.temp()
  machine.write_file(folder .. "/conf", "precious")
  machine.run({ "chown", "12:13", folder .. "/conf" })
  machine.run({ "chmod", "0755", folder })
  with_container({ volumes = { folder .. ":/host" } }, function(container)
    local function refused(path, whom, options)
      t.raises("docker.owner", "nothing was written: the engine remaps the users of containers (userns-remap), and "
        .. 'cannot give "' .. path .. '" in container ' .. container:name() .. " to " .. whom
        .. "; let a program in the container write it, or give an `owner` and `group` that it has",
        function() container:write_file(path, "x", options) end)
    end
    refused("/host/conf", "user 12 of its host")
    t.equal(container:read_file("/host/conf"), "precious")
    container:write_file("/tmp/conf", "precious")
    refused("/tmp/conf", "user 70000", { owner = "70000" })
    refused("/tmp/conf", "group 70000", { group = "70000" })
    t.equal(container:read_file("/tmp/conf"), "precious")
  end)
end)

test("a container that is left out (--userns=host) counts as its host does", function()
  with_container({ host_config = { UsernsMode = "host" } }, function(container)
    container:run(ops.shell "echo old >/tmp/conf; chown 100033:100034 /tmp/conf; echo old >/tmp/of-root")
    container:write_file("/tmp/conf", "new")
    t.equal(owner(container, "/tmp/conf"), "100033:100034 644\n")
    container:write_file("/tmp/conf", "new", { owner = "100001" })
    t.equal(owner(container, "/tmp/conf"), "100001:100034 644\n")
    t.raises("docker.owner", nil, function() container:write_file("/tmp/of-root", "new") end)
    t.equal(container:read_file("/tmp/of-root"), "old\n")
  end)
end)
