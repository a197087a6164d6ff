-- as_user with the real su and doas, and without any of them.
-- opshost: one version
local lab = require "bindings.ssh.lab.support"
local machine = require "local"
local methods = require "bindings.ssh.lab.as_user_methods"
local ops = require "ops"
local t = require "testing"
local test = t.test

local BYTES = {}
for code = 0, 255 do BYTES[#BYTES + 1] = string.char(code) end
BYTES = table.concat(BYTES):rep(400) .. "\r\nPassword: "

local function commands(host)
  local result = host:read(ops.shell "id -un >&2; cat; exit 7", { stdin = BYTES, accept = { 7 } })
  t.equal({ result.stdout == BYTES, result.stderr }, { true, "root\n" })
  result = host:run(ops.shell 'printf "%s %s" "$USER" "$TOKEN"; useradd --help | head -c 5 >&2',
    { tracked = true, env = { TOKEN = methods.wrong_password } })
  t.equal({ result.stdout, result.stderr }, { "root not-the-password", "Usage" })
  t.equal(host:read({ "id", "-un" }, { pty = true }).stdout, "root\r\n")
end

local function files(host)
  local folder = host:temp()
  host:write_file(folder .. "/file", BYTES, { mode = "0600" })
  t.equal({ host:read_file(folder .. "/file") == BYTES, host:stat(folder .. "/file").uid }, { true, 0 })
  host:delete(folder, { recursive = true })
end

local function no_password_shows(host)
  local shown = host:read(ops.shell "cat /proc/[0-9]*/cmdline /proc/$$/environ", { accept = "any" }).stdout
  t.truthy(shown:find("OPSHOST_COMMAND", 1, true))
  t.equal({ shown:find(methods.ROOT_PASSWORD, 1, true), (shown:find(lab.env "LAB_SSH_PASSWORD", 1, true)) }, {})
end

test("commands, tracked commands and files", function()
  methods.with_server(function(connect)
    for name, case in pairs(methods.CASES) do
      local host = connect(unpack(case))
      for _, check in ipairs { commands, files, no_password_shows } do
        local ok, failure = pcall(check, host)
        t.truthy(ok, name .. ": " .. tostring(failure))
      end
      host:close()
    end
  end)
end)

test("root uses su without a password, also for an account without a shell", function()
  methods.with_server(function(connect)
    local host = connect("root", { as_user_method = "su", as_user = "nobody" })
    t.equal(host:read({ "id", "-un" }).stdout, "nobody\n")
    t.raises("usage.argument", 'as_user is "-", which is not a valid user name',
      function() host:read({ "id" }, { as_user = "-" }) end)
    host:close()
  end)
end)

test("refusals", function()
  local missing = " asks for a password<*>"
  methods.with_server(function(connect)
    local results = ops.each({
      { "keyonly", "su", nil, "su" .. missing },
      { "lab", "doas", nil, "doas" .. missing },
      { "lab", "su", methods.password_of_lab, "su rejects the password; it needs the password of root" },
      { "lab", "doas", methods.wrong_password, "doas rejects the password" },
      { "mon", "doas", methods.wrong_password, "doas ended: doas: Operation not permitted" },
    }, { parallel = 5 }, function(case)
      local host = connect(case[1], { as_user_method = case[2], as_user_password = case[3] })
      t.raises("ssh.as_user", case[1] .. "@127.0.0.1:12290: command: cannot become root: " .. case[4],
        function() host:read { "id" } end)
      host:close()
    end)
    t.equal(#results, 5)
  end)
end)

test("an inventory selects the method", function()
  methods.with_server(function(_, known_hosts)
    local file = machine.temp() .. "/hosts.ini"
    machine.write_file(file, ([[
a ansible_user=keyonly ansible_become_method=community.general.doas
b ansible_user=lab ansible_become_method=doas ansible_become_password=%s
c ansible_user=keyonly ansible_become_method=su ssh_as_user_method=doas
[all:vars]
ansible_host=127.0.0.1
ansible_port=12290
key=%s
known_hosts=%s
]]):format(lab.env "LAB_SSH_PASSWORD", lab.env "LAB_SSH_KEY", known_hosts))
    local result = machine.read(ops.shell("/proc/$PPID/exe hosts --inventory " .. file
      .. " read --as-user root a,b,c -- id -un"))
    t.truthy(result.stdout:find("root"), result.stdout)
  end)
end)
