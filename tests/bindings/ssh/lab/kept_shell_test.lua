-- The scripts of ready steps share one shell, and behave as if each had its own channel.
-- opshost: one version
local lab = require "bindings.ssh.lab.support"
local machine = require "local"
local ops = require "ops"
local own = require "bindings.ssh.lab.own_server"
local t = require "testing"
local test = t.test

--- A script as a ready step sends it.
local function script(text, path) return { "sh", "-c", text, "ops.ensure", path or "/a/path" } end

local function shell_of(host, options) return host:read(script "echo $PPID", options).stdout:match "%d+" end

--- A shell is replaced after a pause, which a busy machine may cause at any time.
local function reuses_shell(host, options)
  for _ = 1, 10 do
    local pid = shell_of(host, options)
    if machine.read_file("/proc/" .. pid .. "/cmdline") ~= "/bin/sh\0-s\0" then return false end
    if host:run(script "echo $PPID", options).stdout == pid .. "\n" then return true end
  end
  return false
end

local ALL_BYTES = ""
for code = 0, 255 do ALL_BYTES = ALL_BYTES .. string.char(code) .. "1" end

local function check_results(host, options)
  local function run(text, stdin)
    host:read(script "true", options)
    local result = host:run(script(text), { as_user = options.as_user, stdin = stdin, accept = "any" })
    return { result.exit_code, result.stdout, result.stderr }
  end
  for _, input in ipairs { "", "-n", "%s\\n'\"$(exit 1)`}\n\n", ALL_BYTES:rep(60), ALL_BYTES:rep(200) } do
    t.truthy(run("cat", input)[2] == input, #input .. " bytes")
  end
  t.equal(run "printf 123; printf 'no\\n\\n' >&2; exit 255", { 255, "123", "no\n\n" })
  t.equal(run("exit 7", ("echo run as a command\n"):rep(1000)), { 7, "", "" })
  t.equal(run "cd /; umask 777; A=1; export A; exec >&- 2>&-", { 0, "", "" })
  t.equal(run 'echo "${A-unset}"; [ "$PWD" != / ] && [ "$(umask)" != 0777 ]', { 0, "unset\n", "" })
  t.equal(#run("head -c 3000000 /dev/zero")[2], 3000000)
  t.equal(run("if")[1], 2)
end

test("input, output and exit code are exact, as the login and as root", function()
  for _, options in ipairs { {}, { as_user = "root" } } do
    t.equal(reuses_shell(lab.connect(), options), true)
    check_results(lab.connect(), options)
  end
end)

test("the same with bash and BusyBox as /bin/sh, and with a login that prints text", function()
  for _, shell in ipairs { "/bin/bash", "/bin/busybox" } do
    own.with_login({ startup = "echo hello; echo no mail >&2", prepare = "mount --bind " .. shell .. " /bin/dash" },
      function(host) check_results(host, {}) end)
  end
end)

test("a script never runs as the user of the script before it", function()
  local host = lab.connect()
  for _, user in ipairs { "root", "keyonly", "root", "nobody", "keyonly" } do
    local options = { as_user = user ~= "keyonly" and user or nil }
    t.equal({ host:read(script "id -un", options).stdout, host:run(script "id -un", options).stdout },
      { user .. "\n", user .. "\n" })
  end
end)

test("other commands, and changes that may start programs, have their own channel", function()
  local host = lab.connect()
  local pid = shell_of(host) .. "\n"
  t.truthy(host:read({ "sh", "-c", "echo $PPID" }).stdout ~= pid, "a command of a script")
  t.truthy(host:run(script("echo $PPID", "")).stdout ~= pid, "a change of more than one path")
end)

test("a timeout kills the script with its children, and the next one runs", function()
  local host, seconds = lab.connect(), tostring(100000 + math.random(899999))
  shell_of(host, { as_user = "root" })
  local failure = t.raises("ssh.timeout", nil, function()
    host:run(script("env -i /bin/sleep " .. seconds .. "; :"), { as_user = "root", timeout = "1s" })
  end)
  t.equal({ failure.maybe_applied, failure.detail.not_killed, failure.detail.kill_failed }, { true, {}, nil })
  t.equal(machine.read({ "pgrep", "-fx", "/bin/sleep " .. seconds }, { accept = { 0, 1 } }).stdout, "")
  t.equal(host:read(script "echo next", { as_user = "root" }).stdout, "next\n")
end)

test("if the shell dies, a read is sent again, and a change is in doubt and not repeated", function()
  local host = lab.connect()
  local folder = lab.folder(host)
  local KILLS_SHELL = '[ "$(tr -d "\\0" </proc/$PPID/cmdline)" != /bin/sh-s ] || { kill -KILL $PPID; exit; }; '
  machine.run { "kill", "-KILL", shell_of(host) }
  t.equal(host:read(script "echo again").stdout, "again\n")
  local runs = 0
  local failure
  repeat
    shell_of(host)
    runs = runs + 1
    failure = select(2, pcall(host.run, host, script("echo >>" .. folder .. "/runs; " .. KILLS_SHELL)))
  until failure.exit_code ~= 0 or runs == 10
  t.equal({ failure.code, failure.maybe_applied, #host:read_file(folder .. "/runs") }, { "ssh.lost", true, runs })
  t.equal(host:read(script(KILLS_SHELL .. "echo answer")).stdout, "answer\n")
end)

test("a login that gives the shell no input still runs the script", function()
  own.with_login({ sshd = { [[ForceCommand eval "$SSH_ORIGINAL_COMMAND" </dev/null]] } }, function(host)
    for _ = 1, 2 do t.equal(host:read(script "echo answer; exit 3", { accept = { 3 } }).stdout, "answer\n") end
  end)
end)

test("with MaxSessions 1 the shell gives way to files and commands; parallel scripts get their own answers", function()
  own.with_login({ sshd = { "MaxSessions 1" } }, function(host)
    shell_of(host)
    host:write_file("file", "text")
    shell_of(host)
    t.equal(host:read({ "cat", "file" }).stdout, "text")
  end)
  local function in_parallel(host)
    local results = ops.each({ 1, 2, 3, 4, 5, 6 }, { parallel = 3 }, function(i)
      return host:read(script "cat", { stdin = tostring(i) }).stdout
    end)
    for i, result in ipairs(results) do t.equal(result.value, tostring(i)) end
  end
  own.with_login({ sshd = { "MaxSessions 1" } }, in_parallel)
  in_parallel(lab.connect())
end)

test("the shell ends with the connection", function()
  local host = lab.connect()
  local pid = shell_of(host, { as_user = "root" })
  host:close()
  ops.wait_until(function() return machine.exists("/proc/" .. pid) == nil end, { every = "20ms", timeout = "20s" })
end)
