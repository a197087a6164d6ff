-- `put` and `get` over files that exist or change, and paths and options that would be ignored.
local lab = require "bindings.ssh.lab.support"
local machine = require "local"
local ops = require "ops"
local t = require "testing"
local test = t.test

local host = lab.connect()
local folder, here = lab.folder(host), machine.temp()

local function mode_of(place, path) return (place({ "stat", "-c", "%a", path }).stdout:gsub("\n", "")) end
local function on_host(command) return host:read(command) end

--- The stderr of another opshost that runs this code with `host`.
local function stderr_of(code)
  local own = machine.read(ops.shell "readlink /proc/$PPID/exe").stdout:gsub("\n", "")
  return machine.run({ own, "eval", "--scripts", t.path(""),
    'local host = require("bindings.ssh.lab.support").connect(); ' .. code }).stderr
end

test("a copy opens neither the file that it replaces nor its own content to more users", function()
  for _, case in ipairs {
    -- original, existing, result
    { "644", "600", "600" }, { "644", "755", "755" }, { "644", "640", "640" }, { "666", "444", "444" },
    { "755", "640", "750" }, { "600", "644", "600" }, { "640", "755", "750" }, { "644", "664", "664" },
    { "644", "600", "664", mode = "0664" },
  } do
    machine.write_file(here .. "/file", "new", { mode = case[1] })
    host:write_file(folder .. "/file", "old", { mode = case[2] })
    host:put(here .. "/file", folder .. "/file", { mode = case.mode })
    t.equal({ "put", case, mode_of(on_host, folder .. "/file") }, { "put", case, case[3] })
    host:chmod(folder .. "/file", case[1])
    machine.write_file(here .. "/file", "old", { mode = case[2] })
    host:get(folder .. "/file", here .. "/file", { mode = case.mode })
    t.equal({ "get", case, mode_of(machine.read, here .. "/file") }, { "get", case, case[3] })
    t.equal(machine.read_file(here .. "/file"), "new")
  end
end)

test("get keeps the group of the file that it replaces", function()
  machine.write_file(here .. "/grouped", "old", { mode = "0640", group = "4242" })
  host:get("/etc/passwd", here .. "/grouped")
  t.equal(machine.read({ "stat", "-c", "%a %g", here .. "/grouped" }).stdout, "640 4242\n")
end)

test("a private original closes the file that it replaces, with a warning", function()
  machine.write_file(here .. "/key", "new", { mode = "0600" })
  host:write_file(folder .. "/key", "old", { mode = "0644" })
  local said = stderr_of(("host:put(%q, %q)"):format(here .. "/key", folder .. "/key"))
  t.truthy(said:find('/key" gets the mode 0600 instead of 0644, because the original has 0600; set `mode` to choose '
    .. "another\n", 1, true), said)
end)

test("a password without as_user is refused before the change", function()
  local options = { as_user_password = require("ops").secret.env "LAB_SSH_KEY_USER" }
  local path = folder .. "/without-user"
  local failure = t.raises("usage.argument", function() host:run({ "touch", path }, options) end)
  t.equal(failure.message, '`as_user_password` has no effect without `as_user`; add as_user = "root", or omit the '
    .. "password")
  t.raises("usage.argument", function() host:write_file(path, "", options) end)
  t.raises("usage.argument", function() host:start_job("without-user", { "touch", path }, options) end)
  t.equal(host:exists(path), nil)
end)

test("get of a log that grows gives its start; one that is rewritten is refused", function()
  local path = folder .. "/log"
  -- The last report comes after all content was read, and before its checksum is computed.
  local function get_while(script)
    host:write_file(path, "one\n")
    return host:get(path, here .. "/log", { on_progress = function() host:run { "sh", "-c", script, path } end })
  end
  local result = get_while 'echo two >>"$0"'
  t.equal({ machine.read_file(here .. "/log"), result.size, result.sha256 },
    { "one\n", 4, machine.checksum(here .. "/log") })
  machine.delete(here .. "/log")
  for _, script in ipairs { 'echo other text >"$0"', ': >"$0"' } do
    local failure = t.raises("ssh.checksum", nil, function() get_while(script) end)
    t.equal(failure.message:match("here: (.*)"), "it changed during the transfer; copy it again, or accept a mix of "
      .. "its old and new content with checksum = false")
  end
  t.equal(machine.exists(here .. "/log"), nil)
end)

test("every file function refuses a path that a shell would expand", function()
  t.raises("usage.argument", 'the path "~/x" starts with "~", which is not expanded: a relative path starts at the '
    .. 'login\'s home. For a file with that name, start with "./"', function() host:exists "~/x" end)
  machine.write_file(here .. "/x", "")
  for _, path in ipairs { "~", "~/x", "~keyonly/x" } do
    for _, call in ipairs {
      { "read_file", path }, { "stat", path }, { "list", path }, { "checksum", path }, { "delete", path },
      { "chmod", path, "0600" }, { "mkdir", path, { parents = true } }, { "write_file", path, "", { parents = true } },
      { "temp", { parent = path } }, { "edit", path, string.upper }, { "put", here .. "/x", path },
      { "put", path, folder .. "/x" }, { "get", path, here .. "/x" }, { "get", "/etc/passwd", path },
    } do
      t.raises("usage.argument", nil, function() host[call[1]](host, unpack(call, 2)) end)
    end
  end
  t.equal({ host:read(ops.shell "ls -d ./~* 2>/dev/null", { accept = "any" }).stdout, machine.exists "./~" }, { "" })
  host:write_file("./~x", "literal")
  t.equal(host:read({ "cat", "~x" }).stdout, "literal")
  host:delete "./~x"
end)

test("a tracked command with a terminal is refused before it runs", function()
  for _, tracked in ipairs { true, "named" } do
    t.raises("usage.argument", "a tracked command writes to files on the host, and cannot have a terminal; omit `pty` "
      .. "or `tracked`", function() host:run({ "touch", folder .. "/ran" }, { pty = true, tracked = tracked }) end)
  end
  t.equal(host:exists(folder .. "/ran"), nil)
  host:run({ "true" }, { pty = true, tracked = false })
end)

test("a file function names an expired password", function()
  local user, shadow = lab.env "LAB_SSH_PASSWORD_USER", machine.read_file "/etc/shadow"
  -- The lab's own copy is a mount point, which write_file refuses.
  local function write_shadow(text) machine.run({ "sh", "-c", "cat >/etc/shadow" }, { stdin = text }) end
  write_shadow((shadow:gsub("(\n" .. user .. ":[^:]*:)%d*", "%10")))
  local expired = lab.connect_bare { user = user, password = ops.secret.env "LAB_SSH_PASSWORD" }
  local _, failure = pcall(expired.exists, expired, "/etc/passwd")
  write_shadow(shadow)
  t.equal(failure.code, "ssh.shell")
  t.truthy(failure.message:find("Password change required", 1, true), failure.message)
end)
