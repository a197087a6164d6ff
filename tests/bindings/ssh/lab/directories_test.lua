-- put and get with recursive = true.
-- opshost: one version
local lab = require "bindings.ssh.lab.support"
local machine = require "local"
local ops = require "ops"
local own = require "bindings.ssh.lab.own_server"
local ssh = require "ssh"
local t = require "testing"
local test = t.test

local host = lab.connect()
local RECURSIVE = { recursive = true }
local LISTING = ops.shell [[find . -printf '%y %m %p %l\0' | sort -z; find . -type f -exec cksum {} + | sort]]

local function tree()
  local folder = machine.temp() .. "/tree"
  machine.mkdir(folder, { mode = "0750" })
  machine.run(ops.shell [[umask 022; mkdir -p empty 'a b/~' -- -r; chmod 700 empty; chmod 777 ./-r
    printf '\0\377' >"$(printf 'new\nline \377')"; echo x >'a b/~/$(id) *'; : >.hidden; echo run >./-r/-f
    chmod 600 .hidden; chmod 755 ./-r/-f; ln -s 'a b' to-directory; ln -s /etc/passwd absolute; ln -s -- -gone dangling
  ]], { cwd = folder })
  return folder
end

test("names, modes, links and empty directories arrive, there and back, also a second time", function()
  local from, there, back = tree(), lab.folder(host) .. "/copy", machine.temp() .. "/back"
  local expected = machine.read(LISTING, { cwd = from }).stdout
  for _, slash in ipairs { "", "/" } do
    local progress
    local options = { recursive = true, on_progress = function(...) progress = { ... } end }
    t.equal(host:put(from .. slash, there .. slash, options).size, 8)
    t.equal(progress, { 8, 8 })
    t.equal(host:read(LISTING, { cwd = there }).stdout, expected)
    t.equal(host:get(there .. slash, back .. slash, RECURSIVE).size, 8)
    t.equal(machine.read(LISTING, { cwd = back }).stdout, expected)
  end
end)

test("a target keeps its mode and its other entries; links are updated; as_user applies to everything", function()
  local from, there, root = machine.temp(), lab.folder(host), lab.connect { as_user = "root" }
  machine.run(ops.shell "mkdir sub; echo new >sub/file; ln -s sub link; mkfifo pipe", { cwd = from })
  host:run(ops.shell "chmod 755 .; mkdir old; ln -s old link", { cwd = there })
  root:put(from, there, { recursive = true, mode = "0640", checksum = false })
  t.equal(root:read(ops.shell [[find . -printf '%p %u %m %l\n' | sort]], { cwd = there }).stdout,
    ". keyonly 755 \n./link root 777 sub\n./old keyonly 755 \n./sub root 755 \n./sub/file root 640 \n")
  t.equal(root:put(from .. "/sub/file", there .. "/one", RECURSIVE).size, 4)
  root:delete(there, RECURSIVE)
end)

test("a link in the target is not followed", function()
  local here, there, outside = machine.temp(), lab.folder(host), machine.temp()
  host:run({ "ln", "-s", outside, there .. "/sub" })
  host:get(there, here, RECURSIVE)
  host:run(ops.shell "rm sub; mkdir sub; touch first sub/file", { cwd = there })
  t.raises("ssh.wrong_type", 'this machine: "' .. here .. '/sub" is a link, but its original is a directory; nothing '
    .. "was copied: delete it, or choose another target", function() host:get(there, here, RECURSIVE) end)
  t.equal({ #machine.list(outside), #machine.list(here) }, { 0, 1 })
  local from = machine.temp()
  machine.write_file(from .. "/link", "new")
  host:run({ "ln", "-s", "first", there .. "/link" })
  t.raises("ssh.wrong_type", nil, function() host:put(from, there, RECURSIVE) end)
  t.equal(host:read_file(there .. "/first"), "")
end)

test("a link that another download creates meanwhile is not followed", function()
  local here, files, links, outside = machine.temp(), lab.folder(host), lab.folder(host), machine.temp() .. "/file"
  machine.write_file(outside, "kept")
  host:run(ops.shell "echo 1 >first; echo 2 >second", { cwd = files })
  host:run({ "ln", "-s", outside, links .. "/second" })
  local options = { recursive = true, on_progress = function() host:get(links, here, RECURSIVE) end }
  t.raises("ssh.local_file", 'cannot write "' .. here .. '/second" here: it is not a regular file (link)',
    function() host:get(files, here, options) end)
  t.equal(machine.read_file(outside), "kept")
  -- The link that the script itself names is followed.
  host:get(files .. "/second", here .. "/second", RECURSIVE)
  t.equal(machine.read_file(outside), "2\n")
end)

test("a name from the server cannot leave the target", function()
  -- A copy, because the login may not be able to read the checkout.
  local filter = lab.env "LAB_SSH_DISK" .. "/renaming_server.py"
  host:put(t.path("bindings/ssh/lab/renaming_server.py"), filter)
  local subsystem = "Subsystem sftp /usr/bin/python3 " .. filter
  own.with_sshd({ own.host_key "ed25519", subsystem }, function(connect)
    local other, here = connect { user = "keyonly", key = lab.env "LAB_SSH_KEY" }, machine.temp()
    for name, sent in pairs { ["++@escaped"] = '../escaped"', ["@absolute"] = '/absolute"', ["zero%byte"] = "zero",
      ["tw+ce"] = 'tw.ce"' } do
      local there = lab.folder(other)
      other:run({ "touch", name, "tw.ce" }, { cwd = there })
      local failure = t.raises("ssh.protocol", nil, function() other:get(there, here .. "/copy", RECURSIVE) end)
      t.truthy(failure.message:find('has the invalid or repeated entry "' .. there .. "/" .. sent, 1, true),
        failure.message)
      t.equal(#machine.list(here), 0)
      other:run { "rm", "-r", there }
    end
    other:close()
  end)
end)

test("get on a group gives each host a directory of its own, whatever its name", function()
  local there, here, list = lab.folder(host), machine.temp(), {}
  host:write_file(there .. "/log", "line")
  for i, name in ipairs { "web", "WEB", "web", "..", "../x", "..%2Fx" } do
    list[i] = { name = name, host = "127.9.0.1", port = tonumber(lab.env "LAB_SSH_PORT"), user = "keyonly",
      key = lab.env "LAB_SSH_KEY", known_hosts = lab.env "LAB_SSH_KNOWN_HOSTS" }
  end
  local results = ssh.hosts(list):get(there .. "/../" .. there:match "[^/]*$" .. "/./log", here .. "/new/")
  for i, name in ipairs { "web", "WEB#2", "web#3", "%2E%2E", "..%2Fx", "..%252Fx" } do
    t.equal(results[i].value.path, here .. "/new/" .. name .. there .. "/%2E%2E/" .. there:match "[^/]*$" .. "/log")
    t.equal(machine.read_file(results[i].value.path), "line")
  end
  local one = ssh.hosts { list[1] }
  t.equal(one:get(there .. "/log", "file")[1].value.path, "file")
  t.equal(one:get(there .. "/log", here, { per_host = true })[1].value.path, here .. "/web" .. there .. "/log")
  t.raises("usage.argument", 'hosts:get: "file" is a file, but each host needs a directory in it; name a directory',
    function() ssh.hosts(list):get(there .. "/log", "file") end)
end)
