-- A replaced file keeps its attributes, or stays unchanged with an error that says why.
-- opshost: one version
local compared = require "bindings.ssh.lab.compared"
local lab = require "bindings.ssh.lab.support"
local machine = require "local"
local own = require "bindings.ssh.lab.own_server"
local t = require "testing"
local test = t.test

--- Creates a file of the user keyonly. Returns its path, and a function that returns its state.
local function file_with(case)
  local root = compared.folder() .. "/files"
  for key, value in pairs { name = "file", exists = true, folder_uid = 7002, uid = 7002, gid = 7002, mode = "0640" } do
    case[key] = case[key] or value
  end
  compared.trees("make", root, { case })
  return root .. "/1/file", function() return compared.trees("show", root)[1] end
end

local function refuses(host, case, code, why, options)
  local path, state = file_with(case)
  local before = state()
  local failure = t.raises(code, nil, function() host:write_file(path, "new", options) end)
  t.truthy(failure.message:find('"' .. path .. '" is unchanged, because it would ' .. why, 1, true), failure.message)
  t.equal(state(), before)
end

test("an attribute, a group or a mode that the login cannot set", function()
  local host = lab.connect()
  refuses(host, { attributes = { "security.lab" } }, "ssh.attributes",
    "lose an ACL, a label or an attribute: cp: setting attribute 'security.lab'")
  refuses(host, { gid = 0 }, "ssh.permission",
    'lose its group 0, of which the login is not a member: write it with as_user = "root", or name another `group`')
  -- In a setgid directory the file gets that group, and chmod drops the bit of a user who is no member.
  local path, state = file_with { gid = 0, mode = "2755" }
  local folder = path:match "(.*)/"
  machine.run { "chgrp", "0", folder }
  machine.chmod(folder, "2755")
  t.raises("ssh.attributes", 'keyonly@127.9.0.1:12222: "' .. path .. '" is unchanged, because it would get mode 0755 '
    .. "instead of 2755: use a mode and an owner that this user can set on its file system",
    function() host:write_file(path, "new") end)
  t.equal(state().file.content, "limit = 1\n")
end)

test("a login replaces its own file of another group, if that group has no permissions of its own", function()
  local path, state = file_with { gid = 0, mode = "0644" }
  lab.connect():write_file(path, "new")
  t.equal(state().file, { content = "new", mode = "0644", uid = 7002, gid = 7002, attributes = "" })
end)

test("an SELinux label stays", function()
  local path, state = file_with {}
  machine.run { "python3", "-c", "import os, sys; os.setxattr(sys.argv[1], 'security.selinux', "
    .. "b'system_u:object_r:mysqld_etc_t:s0\\0')", path }
  local before = state().file.attributes
  lab.connect():write_file(path, "new", { as_user = "root" })
  t.equal(state().file.attributes, before)
end)

test("without GNU cp a file with an ACL is refused, and others are replaced", function()
  own.with_login({ prepare = "mount --bind /usr/bin/busybox /usr/bin/cp" }, function(_, connect)
    local host = connect { user = "root", key = lab.env "LAB_SSH_KEY" }
    -- The server hides the home of keyonly.
    local root = machine.temp() .. "/files"
    local case = { name = "file", exists = true, folder_uid = 0, uid = 0, gid = 0, mode = "0640" }
    local with_acl = { acl = 6 }
    for key, value in pairs(case) do with_acl[key] = value end
    local before = compared.trees("make", root, { case, with_acl })
    host:write_file(root .. "/1/file", "new")
    t.raises("ssh.attributes", nil, function() host:write_file(root .. "/2/file", "new") end)
    local after = compared.trees("show", root)
    t.equal({ after[1].file.content, after[2] }, { "new", before[2] })
  end)
end)

test("get keeps the attributes of the local file", function()
  local path, state = file_with { uid = 0, gid = 0, acl = 6, attributes = { "user.origin" } }
  local before = state().file
  lab.connect():get("/etc/passwd", path, { mode = before.mode })
  t.equal(state().file.attributes, before.attributes)
end)

test("a file that is a mount point is named as one", function()
  local folder = machine.temp()
  for _, name in ipairs { "source", "the hosts" } do machine.write_file(folder .. "/" .. name, "old") end
  own.with_sshd({ own.host_key "ed25519" }, function(connect)
    local host = connect { user = "root", key = lab.env "LAB_SSH_KEY" }
    t.raises("ssh.file", 'root@127.0.0.1:12290: cannot replace "' .. folder .. '/the hosts": it is a mount point; '
      .. "change the file that is mounted there, or write into it with tee",
      function() host:write_file(folder .. "/the hosts", "new") end)
    t.equal(#host:list(folder), 2)
  end, "cd " .. folder .. " && mount --bind source 'the hosts'")
end)
