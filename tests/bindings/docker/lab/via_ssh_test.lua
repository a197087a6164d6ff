-- An engine through an ssh connection: its Unix socket, carried by socat or by the docker command, and its port.
-- opshost: any version
local docker = require "docker"
local lab = require "bindings.docker.lab.support"
local machine = require "local"
local ops = require "ops"
local ssh = require "ssh"
local ssh_lab = require "bindings.ssh.lab.support"
local t = require "testing"
local test = t.test

local user = os.getenv("LAB_SSH_KEY_USER")
local port = os.getenv("LAB_SSH_PORT")

local function connected(options)
  local all = { host = "127.9.0.1", port = tonumber(port), user = user, key = os.getenv("LAB_SSH_KEY"),
    known_hosts = os.getenv("LAB_SSH_KNOWN_HOSTS") }
  for name, value in pairs(options or {}) do all[name] = value end
  return ssh.connect(all)
end

--- fn() while everybody may use the engine's socket, or nobody but root.
local function with_socket_mode(mode, fn)
  machine.run({ "chmod", mode, lab.socket })
  local ok, failure = pcall(fn)
  machine.run({ "chmod", "0660", lab.socket })
  if not ok then error(failure, 0) end
end

--- What is asked of an engine in all ways a connection is used: short, long, both ways at once, for ever.
local function use(engine)
  t.equal(engine:version().os, "linux")
  lab.with_container({ engine = engine }, function(container)
    local big = ("0123456789abcdef"):rep(65536)
    t.equal(container:read({ "cat" }, { stdin = big, timeout = "30s" }).stdout == big, true)
    container:write_file("/tmp/big", big)
    t.equal(container:read_file("/tmp/big") == big, true)
    local events = engine:events({ container = container:id(), since = "1m", timeout = "20s" })
    t.equal(events().action, "create")
    local results = ops.each({ 1, 2, 3, 4, 5 }, { parallel = 5 }, function(i)
      return container:read({ "echo", tostring(i) }).stdout
    end)
    for i = 1, 5 do t.equal(results[i].value, i .. "\n") end
  end)
end

test("the socket, carried by socat", function()
  with_socket_mode("0666", function()
    local engine = docker.connect(lab.endpoint, { via = connected() })
    use(engine)
    local failure = t.raises("docker.not_found", nil, function() engine:container("nobody") end)
    t.equal(failure.target, lab.endpoint .. " via " .. user .. "@127.9.0.1:" .. port)
  end)
end)

test("the socket, carried by docker system dial-stdio, nc or python where there is nothing else", function()
  local host = connected()
  local home = host:read(ops.shell "echo $HOME").stdout:gsub("\n", "")
  host:mkdir(home .. "/bin")
  host:run(ops.shell("ln -sf $(command -v docker) " .. home .. "/bin/docker"))
  -- bash reads it for commands that come through ssh.
  host:write_file(home .. "/.bashrc", "PATH=" .. home .. "/bin\n")
  local ok, failure = pcall(with_socket_mode, "0666", function()
    local engine = docker.connect(lab.endpoint, { via = host })
    use(engine)
    engine:close()
    machine.run({ "rm", home .. "/bin/docker" })
    local function ping() return docker.connect(lab.endpoint, { via = host }):ping() end
    if ssh_lab.has_unix_channels() then
      ping()
    else
      t.raises("docker.unreachable", lab.socket .. " on " .. user .. "@127.9.0.1:" .. port
        .. " needs socat, python, nc or docker there, to relay the connection, and none is installed: install "
        .. "one", ping)
    end
    -- One that knows Unix sockets, as OpenBSD's.
    host:write_file(home .. "/bin/nc",
      '#!/bin/sh\n[ "$1" = -U ] && exec /usr/bin/socat STDIO "UNIX-CONNECT:$2"\n', { mode = "0755" })
    use(docker.connect(lab.endpoint, { via = host }))
    -- CentOS 7 with Docker 1.11, whose command has no dial-stdio.
    host:write_file(home .. "/bin/docker", "#!/bin/sh\nexit 1\n", { mode = "0755" })
    machine.run({ "ln", "-s", "/usr/bin/python3", home .. "/bin/python" })
    use(docker.connect(lab.endpoint, { via = host }))
  end)
  machine.run({ "rm", "-r", home .. "/.bashrc", home .. "/bin" })
  if not ok then error(failure, 0) end
end)

test("a command that runs too long beside it is ended alone", function()
  with_socket_mode("0666", function()
    local host = connected()
    local engine = docker.connect(lab.endpoint, { via = host })
    lab.with_container({ engine = engine }, function(container)
      local results = ops.each({ "exec", "command" }, {}, function(what)
        if what == "exec" then
          return container:read({ "sh", "-c", "sleep 3; echo whole" }, { timeout = "30s" }).stdout
        end
        return t.raises("ssh.timeout", nil, function()
          host:run({ "sleep", "1000" }, { tracked = true, timeout = "1s" })
        end).code
      end)
      t.equal({ results[1].value, results[2].value }, { "whole\n", "ssh.timeout" })
    end)
  end)
end)

test("a socket that the login may not use, one that is not there", function()
  with_socket_mode("0600", function()
    t.raises("docker.permission", lab.socket .. " on " .. user .. "@127.9.0.1:" .. port
      .. ": the login cannot write to it (--sudo, or ssh_as_user=root in the inventory, opens it as root); the user"
      .. " has to be root or in the socket's group (docker)",
        function() docker.connect(lab.endpoint, { via = connected() }):ping() end)
  end)
  t.raises("docker.unreachable", "/nowhere/docker.sock on " .. user .. "@127.9.0.1:" .. port
    .. " does not exist<*>",
      function() docker.connect("unix:///nowhere/docker.sock", { via = connected() }):ping() end)
end)

test("socket_user opens a socket through sudo, with and without a password", function()
  local password = require("ops.secret").env("LAB_SSH_PASSWORD")
  local function with_password(for_sudo)
    return docker.connect(lab.endpoint, { via = connected { user = os.getenv("LAB_SSH_PASSWORD_USER"),
      password = password, as_user_password = for_sudo, socket_user = "root" } })
  end
  with_socket_mode("0600", function()
    use(docker.connect(lab.endpoint, { via = connected { socket_user = "root" } }))
    local failure = t.raises("ssh.as_user", nil, function() with_password(nil):ping() end)
    t.truthy(failure.message:find("sudo asks for a password", 1, true), failure.message)
    use(with_password(password))
    t.raises("docker.permission", nil, function()
      docker.connect(lab.endpoint, { via = connected { socket_user = "mon" } }):ping()
    end)
  end)
end)

test("as_user of a handle opens a socket that the login may not open, and only for that handle", function()
  with_socket_mode("0600", function()
    local as_root, as_login = connected { as_user = "root" }, connected()
    docker.connect(lab.endpoint, { via = as_root }):ping()
    t.raises("docker.permission", nil, function() docker.connect(lab.endpoint, { via = as_login }):ping() end)
  end)
end)

test("an ssh:// endpoint reaches the engine that the docker command reaches", function()
  local folder = machine.temp()
  local login = ("%s@127.9.0.4:%s"):format(user, port)
  local endpoint = "ssh://" .. login .. lab.socket
  local id = machine.read({ "docker", "-H", lab.endpoint, "info", "--format", "{{.ID}}" }).stdout
  local function reached(connect, env)
    env.DOCKER_CONFIG = folder
    local line = 'local docker = require "docker"; print((' .. connect .. "):info().ID)"
    return machine.run({ lab.opshost(), "eval", line }, { env = env }).stdout
  end
  local config = ("Host alias\n  HostName 127.9.0.4\n  Port %s\n  User %s\nHost 127.9.0.4 alias\n  IdentityFile %s\n"
    .. "  UserKnownHostsFile %s\n"):format(port, user, os.getenv("LAB_SSH_KEY"), os.getenv("LAB_SSH_KNOWN_HOSTS"))
  machine.write_file(folder .. "/hosts.ini", ("db address=127.9.0.5 port=%s user=%s key=%s known_hosts=%s "
    .. "docker_endpoint=ssh://127.9.0.5%s\n"):format(port, user, os.getenv("LAB_SSH_KEY"),
    os.getenv("LAB_SSH_KNOWN_HOSTS"), lab.socket))
  local inventory = { OPSHOST_INVENTORY = folder .. "/hosts.ini" }
  machine.run({ "docker", "--config", folder, "context", "create", "far", "--docker", "host=ssh://h" })
  -- Docker's client 20.10 refuses the path of a socket, which newer ones store like this.
  machine.edit(machine.list(folder .. "/contexts/meta")[1].path .. "/meta.json",
    function(text) return (text:gsub("ssh://h", { ["ssh://h"] = endpoint })) end)
  with_socket_mode("0666", function()
    ssh_lab.with_config(config, function()
      t.equal(docker.connect(endpoint):info().ID .. "\n", id)
      local failure = t.raises("docker.not_found", nil, function() docker.connect(endpoint):container("nobody") end)
      t.equal(failure.target, lab.endpoint .. " via " .. login)
      t.equal(docker.cluster({ endpoint, lab.endpoint }):engine(endpoint):alive(), true)
      t.equal(reached("docker.connect()", { DOCKER_HOST = "ssh://alias" .. lab.socket }), id)
      t.equal(reached("docker.connect()", { DOCKER_HOST = "", DOCKER_CONTEXT = "far" }), id)
      t.equal(reached('docker.connect "db"', inventory), id)
      t.equal(reached('docker.connect "ssh://db' .. lab.socket .. '"', inventory), id)
    end)
  end)
  for _, wrong in ipairs { "ssh://", "ssh://h:0", "ssh://h:x", "ssh://-oX", "ssh://h?a", "ssh://[::1" } do
    t.raises("usage.argument", 'the endpoint is "' .. wrong .. '"; write ssh://[USER@]HOST[:PORT][/SOCKET]',
      function() docker.connect(wrong) end)
  end
  t.raises("usage.argument", "an ssh:// endpoint cannot have a password; give it to ssh.connect, and pass that "
    .. "connection as `via`", function() docker.connect("ssh://me:secret@h") end)
end)

test("its port, with certificates", function()
  use(docker.connect(lab.tls_endpoint, { cert_path = lab.cert_path, via = connected({ host = "127.9.0.2" }) }))
end)

test("a connection that is lost in the middle is opened anew", function()
  local host = connected({ host = "127.9.0.3" })
  with_socket_mode("0666", function()
    local engine = docker.connect(lab.endpoint, { via = host })
    t.equal(engine:alive(), true)
    lab.command("restart", "sshd")
    ops.wait_until(function()
      local answer, failure = ops.try(function() return engine:version() end, { "docker.*", "ssh.*" })
      return answer ~= nil, failure and failure.message or "it answers"
    end, { timeout = "30s", every = "100ms" })
  end)
end)
