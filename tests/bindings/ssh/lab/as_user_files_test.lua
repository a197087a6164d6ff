-- Files of a host as another user than the login.
-- opshost: any version
local lab = require "bindings.ssh.lab.support"
local machine = require "local"
local ops = require "ops"
local t = require "testing"
local test = t.test

local ROOT = { as_user = "root" }
local host = lab.connect()
local name = "keyonly@127.9.0.1:12222"
-- Only root may look into it.
local folder = host:run({ "mktemp", "-d" }, ROOT).stdout:gsub("\n", "")

local function as_root(options)
  options.as_user = "root"
  return options
end

-- What the host's own programs say of a path: "root 640".
local function owner_and_mode(path)
  return (host:read({ "stat", "-c", "%U %a", path }, ROOT).stdout:gsub("\n", ""))
end

test("the login may not, root may", function()
  local path = folder .. "/file"
  t.raises("ssh.permission", name .. ': cannot look at "' .. path .. '": the login has no permission',
    function() host:write_file(path, "x") end)
  host:write_file(path, "root's\n", ROOT)
  t.equal({ host:read_file(path, ROOT), owner_and_mode(path) }, { "root's\n", "root 644" })
  host:chmod(path, "0600", ROOT)
  local info = host:stat(path, ROOT)
  t.equal({ info.mode, info.uid, info.size, host:exists(path, ROOT).uid }, { "0600", 0, 7, 0 })
  t.equal(host:exists(folder .. "/no", ROOT), nil)
  t.equal(host:checksum(path, ROOT), host:read({ "sha256sum", path }, ROOT).stdout:match "%x+")
  host:mkdir(folder .. "/a/b", as_root { parents = true, mode = "0750" })
  t.equal(owner_and_mode(folder .. "/a/b"), "root 750")
  t.equal(#host:list(folder, as_root { recursive = true }), 3)
  host:delete(folder .. "/a", as_root { recursive = true })
  t.equal(#host:list(folder, ROOT), 1)
  -- The login has a file server of its own.
  t.raises("ssh.permission", name .. ': cannot open "/etc/shadow": the login has no permission',
    function() host:read_file("/etc/shadow") end)
end)

test("a file is replaced: its owner and mode stay, links are followed, nothing is left beside it", function()
  local path = folder .. "/of lab"
  host:write_file(path, "1", as_root { owner = "lab", group = "mon", mode = "0640" })
  host:run({ "ln", "-s", "of lab", folder .. "/link" }, ROOT)
  host:write_file(folder .. "/link", "2", ROOT)
  t.equal({ owner_and_mode(path), host:read_file(path, ROOT) }, { "lab 640", "2" })
  t.equal(host:stat(folder .. "/link", as_root { follow = false }).target, "of lab")
  t.equal(host:read({ "sh", "-c", "ls -A " .. folder .. "/.[!.]*" }, as_root { accept = { 2 } }).stdout, "")
end)

test("every byte, many of them, and names that a shell would read", function()
  local bytes = {}
  for i = 0, 255 do bytes[#bytes + 1] = string.char(i) end
  local content = table.concat(bytes):rep(20000)
  local path = folder .. "/it's \"$(id)\" `id`\n*\\ -- é"
  host:write_file(path, content, ROOT)
  t.equal(host:read_file(path, ROOT) == content, true)
  t.equal(host:checksum(path, ROOT), host:read({ "sh", "-c", 'sha256sum <"$1"', "sh", path }, ROOT).stdout:match "%x+")
  host:delete(path, ROOT)
  t.equal(host:exists(path, ROOT), nil)
end)

test("copies there and back, and a temporary folder", function()
  local path = folder .. "/copied"
  machine.write_file("here", "as root\n")
  t.raises("ssh.permission", name .. ': cannot look at "' .. path .. '": the login has no permission',
    function() host:put("here", path) end)
  host:put("here", path, as_root { mode = "0640" })
  t.equal({ owner_and_mode(path), host:read_file(path, ROOT) }, { "root 640", "as root\n" })
  t.raises("ssh.permission", name .. ': cannot look at "' .. path .. '": the login has no permission',
    function() host:get(path, "back") end)
  t.equal({ host:get(path, "back", ROOT).size, machine.read_file "back" }, { 8, "as root\n" })
  local made = host:temp(as_root { parent = folder, prefix = "t" })
  t.equal(owner_and_mode(made), "root 700")
  host:delete(made, ROOT)
  host:delete(path, ROOT)
end)

test("errors are those of the login's files, and name the user", function()
  t.raises("ssh.not_found", name .. ': cannot open "/no/such": it does not exist',
    function() host:read_file("/no/such", ROOT) end)
  t.raises("ssh.not_found", name .. ': cannot write "/no/such": its directory does not exist',
    function() host:write_file("/no/such", "", ROOT) end)
  t.raises("ssh.wrong_type", name .. ': "/etc" is a directory', function() host:write_file("/etc", "", ROOT) end)
  t.raises("ssh.not_empty", name .. ': "' .. folder .. '" is not empty: use recursive = true to delete its content '
    .. "too", function() host:delete(folder, ROOT) end)
  t.raises("ssh.permission", name .. ': cannot open "/etc/shadow": lab has no permission',
    function() host:read_file("/etc/shadow", { as_user = "lab" }) end)
  t.raises("ssh.permission", name .. ': cannot open "/etc/shadow": lab has no permission',
    function() host:checksum("/etc/shadow", { as_user = "lab" }) end)
  t.raises("ssh.permission", name .. ': cannot write "/etc/opshost": lab has no permission',
    function() host:write_file("/etc/opshost", "", { as_user = "lab" }) end)
  t.raises("ssh.as_user", name .. ": command: cannot become nobody-here: sudo ended: sudo: unknown user nobody-here"
    .. "\\nsudo: error initializing audit plugin sudoers_audit",
    function() host:read_file("/etc/shadow", { as_user = "nobody-here" }) end)
  t.raises("usage.argument", 'as_user is "", which is not a valid user name',
    function() host:read_file("/etc/shadow", { as_user = "" }) end)
end)

test("sudo's password goes over stdin, where no list of processes shows it", function()
  local password = ops.secret.env "LAB_SSH_PASSWORD"
  local other = lab.connect_bare { user = lab.env "LAB_SSH_PASSWORD_USER", password = password }
  local before = "lab@127.9.0.1:12222: command: cannot become root: "
  t.raises("ssh.as_user", before .. "sudo asks for a password<*>",
    function() other:read_file("/etc/shadow", ROOT) end)
  t.raises("ssh.as_user", before .. "sudo rejects the password", function()
    other:read_file("/etc/shadow", as_root { as_user_password = ops.secret.command { "echo", "not-this" } })
  end)
  t.truthy(other:read_file("/etc/shadow", as_root { as_user_password = password }):find "root:")
  local shown = other:read(ops.shell "ps axww -o args | grep -c \"$(printf '[l]ab-%s' password)\"", { accept = "any" })
  t.equal(shown.stdout, "0\n")
  other:close()
end)

test("edit reads, copies and writes as that user", function()
  local path = folder .. "/conf"
  host:write_file(path, "limit = 1\n", as_root { mode = "0600" })
  local result = host:edit(path, function(text) return (text:gsub("1", "2")) end, as_root { backup = ".bak" })
  t.equal({ result.changed, host:read_file(path, ROOT), host:read_file(path .. ".bak", ROOT) },
    { true, "limit = 2\n", "limit = 1\n" })
  t.equal({ owner_and_mode(path), owner_and_mode(path .. ".bak") }, { "root 600", "root 600" })
end)

test("what the login's shell prints at its start does no harm", function()
  local home = host:read(ops.shell "echo $HOME").stdout:gsub("\n", "")
  host:write_file(folder .. "/text", "it's me", ROOT)
  host:write_file(home .. "/.bashrc", "echo welcome; echo welcome >&2\n")
  local other = lab.connect { host = "127.9.0.38" }
  local ok, text = pcall(other.read_file, other, folder .. "/text", ROOT)
  host:delete(home .. "/.bashrc")
  t.equal({ ok, text }, { true, "it's me" })
end)

test("a server with one channel, and one without SFTP", function()
  host:write_file(folder .. "/text", "it's me", ROOT)
  for _, port in ipairs { "LAB_SSH_SINGLE_PORT", "LAB_SSH_LIMITED_PORT" } do
    local other = lab.connect { host = "127.0.0.1", port = tonumber(lab.env(port)), host_key = "accept-new",
      known_hosts = os.getenv "HOME" .. "/known" }
    for _ = 1, 2 do
      t.equal(other:read_file(folder .. "/text", ROOT), "it's me")
      t.equal(other:read({ "id", "-un" }).stdout, "keyonly\n")
      if port == "LAB_SSH_SINGLE_PORT" then t.truthy(other:read_file("/etc/passwd"):find "root:") end
    end
    other:close()
  end
end)

test("a host without the program sftp-server says so", function()
  local place = "/usr/lib/openssh"
  host:run({ "mount", "--bind", folder, place }, ROOT)
  local other = lab.connect { host = "127.9.0.39" }
  local ok, failure = pcall(other.read_file, other, "/etc/shadow", ROOT)
  host:run({ "umount", place }, ROOT)
  t.equal({ ok, failure.code, failure.message }, { false, "ssh.channel", "keyonly@127.9.0.39:12222: channel: the host "
    .. "has no sftp-server, which as_user needs for files: install openssh-sftp-server" })
end)

test("the inventory gives sudo's password to all calls of a connection", function()
  local function connect(variables)
    local file = machine.temp() .. "/hosts.ini"
    machine.write_file(file, ("db address=127.9.0.1 port=%s user=lab key=%s known_hosts=%s %s\n"):format(
      lab.env "LAB_SSH_PORT", lab.env "LAB_SSH_KEY", lab.env "LAB_SSH_KNOWN_HOSTS", variables))
    return require("ssh").connect(require("ops.inventory").load(file):host "db")
  end
  for _, variable in ipairs { "ssh_as_user_password", "ansible_become_password", "ansible_become_pass" } do
    local db = connect(variable .. "=env:LAB_SSH_PASSWORD")
    t.truthy(db:read_file("/etc/shadow", ROOT):find "root:")
    t.equal(db:run({ "id", "-un" }, { as_user = "root", tracked = true }).stdout, "root\n")
    t.raises("ssh.as_user", "lab@127.9.0.1:12222: command: cannot become root: sudo rejects the password", function()
      db:read({ "id" }, { as_user = "root", as_user_password = ops.secret.hide "wrong" })
    end)
  end
  local plain = connect("ansible_become_password=" .. lab.env "LAB_SSH_PASSWORD")
  t.equal(plain:read({ "id", "-un" }, ROOT).stdout, "root\n")
  t.raises("ssh.as_user", "lab@127.9.0.1:12222: command: cannot become root: sudo rejects the password", function()
    connect("ansible_become_pass=918273645"):read({ "id" }, ROOT)
  end)
  -- What only Ansible can use does not stop a login that needs no sudo.
  for _, value in ipairs { '"{{ vault_sudo }}"', '""' } do
    local db = connect("ansible_become_password=" .. value)
    t.equal(db:read({ "id", "-un" }).stdout, "lab\n")
    t.raises("ssh.as_user", nil, function() db:read({ "id" }, ROOT) end)
  end
  t.raises("inventory.plain_secret", nil, function() connect "ssh_as_user_password=plain" end)
end)
