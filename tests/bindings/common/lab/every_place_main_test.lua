-- Commands and files work in the same way on this machine, on a host and in a container.
-- opshost: any version
local docker_lab = require "bindings.docker.lab.support"
local machine = require "local"
local ops = require "ops"
local ssh_lab = require "bindings.ssh.lab.support"
local t = require "testing"
local test = t.test

-- A place with the functions of the module `local`, whatever it is.
local function functions_of(handle, names)
  return setmetatable({}, { __index = function(_, verb)
    local method = (names or {})[verb] or verb
    return function(...) return handle[method](handle, ...) end
  end })
end

-- Calls fn(place, folder, binding) for each place. The folder is empty, and belongs to the user of the place.
local function everywhere(fn)
  fn(machine, machine.temp(), "local")
  local host = ssh_lab.connect()
  fn(functions_of(host), ssh_lab.folder(host), "ssh")
  docker_lab.with_container({}, function(container)
    container:mkdir("/tmp/folder")
    fn(functions_of(container, { delete = "delete_path" }), "/tmp/folder", "docker")
  end)
end

test("a program gets its input, variables and directory, and tells what it wrote", function()
  everywhere(function(place, folder)
    local lines = {}
    local result = place.read(ops.shell "cat; echo \"$A\"; pwd; echo error >&2; exit 3", {
      stdin = "in\n", env = { A = "a b" }, cwd = folder, accept = { 3 },
      on_line = function(line, stream) if stream == "stdout" then lines[#lines + 1] = line end end,
    })
    t.equal({ result.exit_code, result.stdout, result.stderr }, { 3, "in\na b\n" .. folder .. "\n", "error\n" })
    t.equal({ result.stdout_dropped, result.stderr_dropped, lines }, { 0, 0, { "in", "a b", folder } })
    t.truthy(result.duration > 0, result.duration)
    result = place.run({ "echo", "hello" }, { max_output = 3, repeatable = true })
    t.equal({ result.stdout_tail, result.stdout_dropped }, { "lo\n", 3 })
    t.raises("command.output_cut", function() return result.stdout end)
  end)
end)

test("stdout_file gets every byte, and only after success", function()
  local here = machine.temp()
  local path, lines = here .. "/numbers", ops.shell "seq 1 700000; echo done >&2"
  local expected = machine.read(lines).stdout
  everywhere(function(place, _, binding)
    local result = place.run(lines, { stdout_file = path, max_output = 10 })
    t.equal({ result.stdout, result.stderr, result.stdout_dropped }, { "", "done\n", 0 })
    t.truthy(machine.read_file(path) == expected, binding .. ": the same bytes")
    machine.write_file(path, "old")
    t.raises(binding .. ".exit", function() place.run(ops.shell "seq 1 700000; exit 3", { stdout_file = path }) end)
    t.raises(binding .. ".timeout", function()
      place.run(ops.shell "echo half; sleep 1000", { stdout_file = path, timeout = "1s" })
    end)
    t.raises("usage.argument", function() place.read(lines, { stdout_file = path }) end)
    t.equal({ machine.read_file(path), #machine.list(here) }, { "old", 1 })
  end)
end)

test("a full disk ends the command that writes a stdout_file", function()
  local here = machine.temp()
  machine.run { "mount", "-t", "tmpfs", "-o", "size=1m", "small", here }
  local ok, problem = pcall(everywhere, function(place, folder)
    local endless = { "sh", "-c", "trap '' PIPE; echo $$ >pid; while :; do seq 1 100000; done 2>/dev/null" }
    local failure = t.raises("command.stdout_file", function()
      place.run(endless, { stdout_file = here .. "/endless", cwd = folder })
    end)
    t.equal({ failure.message, failure.maybe_applied, #machine.list(here) },
      { ('cannot write "%s/endless" on this machine: No space left on device; the file is unchanged'):format(here),
        true, 0 })
    t.equal(place.read(ops.shell "cat /proc/$(cat pid)/cmdline", { cwd = folder, accept = "any" }).stdout, "")
  end)
  machine.run { "umount", here }
  assert(ok, problem)
end)

test("a failed pipeline or statement ends a shell line, with bash or BusyBox; a closed pipe does not", function()
  everywhere(function(place, folder, binding)
    for _, line in ipairs { "cat missing | gzip >new && touch moved",
      "cd . || exit; cat missing | grep -v x; touch moved", "cp missing copy; touch moved" } do
      t.raises(binding .. ".exit", function() place.run(ops.shell(line), { cwd = folder, accept = "any" }) end)
    end
    t.equal(place.exists(folder .. "/moved"), nil)
    t.raises(binding .. ".exit", function() place.read(ops.shell "cat missing | wc -c", { cwd = folder }) end)
    t.equal(place.run(ops.shell "if yes | grep -q y; then echo found; else echo flipped; fi").stdout, "found\n")
  end)
end)

test("a secret can be the input, a variable and the content of a file", function()
  local secret = ops.secret.command({ "printf", "every-place-secret" })
  local awkward = " a\\n \\0101 'b' \"$c\" %s\né\n\n"
  everywhere(function(place, folder)
    t.equal(place.read({ "sh", "-c", "wc -c" }, { stdin = secret }).stdout:match("%d+"), "18")
    local options = { env = { A = secret, B = ops.secret.hide(awkward), C = "plain" }, stdin = "rest" }
    local show = ops.shell 'printf "%s|%s|%s|" "$A" "$B" "$C"; cat'
    t.equal(place.read(show, options).stdout, "every-place-secret|" .. awkward .. "|plain|rest")
    place.write_file(folder .. "/file", ops.secret.format("%s=%s", "key", secret))
    t.equal(place.read_file(folder .. "/file"), "key=every-place-secret")
  end)
end)

test("a new file with a secret or a private key is private; an existing public one needs a mode", function()
  local function framed(kind) return ("-----BEGIN %s-----\nQUJDREVG\n-----END %s-----\n"):format(kind, kind) end
  local private = { ops.secret.hide("every-place-secret"), framed "OPENSSH PRIVATE KEY", framed "PGP PRIVATE KEY BLOCK",
    framed "CERTIFICATE" .. framed "PRIVATE KEY", framed "OpenVPN Static key V1", "AGE-SECRET-KEY-1QQQQQQ\n",
    "PuTTY-User-Key-File-3: ssh-ed25519\nPrivate-Lines: 1\nQUJDREVG\nPrivate-MAC: 00\n" }
  everywhere(function(place, folder)
    local function mode_after(name, content, options)
      place.write_file(folder .. "/" .. name, content, options)
      return place.read({ "stat", "-c", "%a", folder .. "/" .. name }).stdout
    end
    for i, content in ipairs(private) do t.equal({ i, mode_after("private" .. i, content) }, { i, "600\n" }) end
    t.equal(mode_after("public", framed "CERTIFICATE"), "644\n")
    place.write_file(folder .. "/public", "old\n")
    for i = 1, 2 do t.raises("secret.exposed", nil, function() mode_after("public", private[i]) end) end
    t.equal(place.read_file(folder .. "/public"), "old\n")
    t.equal(mode_after("public", private[2], { mode = "0644" }), "644\n")
    t.equal(mode_after("public", "# an edit\n" .. private[2]), "644\n")
    t.equal(mode_after("shared", private[1], { mode = "0640" }), "640\n")
  end)
end)

test("on a host a secret variable is on no command line, also with sudo, when tracked, and in a job", function()
  local host, secret = ssh_lab.connect(), ops.secret.hide("not-on-a-command-line")
  local show = ops.shell
    'cat /proc/[0-9]*/cmdline 2>/dev/null | grep -ac "not-on-a-comman[d]" || :; echo "$A"; cat'
  local expected = "0\nnot-on-a-command-line\nrest"
  for _, options in ipairs { {}, { as_user = "root" }, { tracked = true }, { tracked = true, as_user = "root" } } do
    options.env, options.stdin = { A = secret }, "rest"
    t.equal(host:run(show, options).stdout, expected)
  end
  local job = host:start_job("secret variable", show, { env = { A = secret }, stdin = ops.secret.hide("rest") })
  t.equal(job:wait_exited().stdout, expected)
  job:delete()
  t.raises("usage.argument", "env.A is a secret, which a terminal would echo; omit `pty`", function()
    host:run(show, { env = { A = secret }, pty = true })
  end)
end)

test("a file has the same fields, and the same numbers in them", function()
  everywhere(function(place, folder)
    local path = folder .. "/file"
    local before = os.time()
    place.write_file(path, "12345", { mode = "0640" })
    place.run({ "ln", "-s", "file", folder .. "/link" })
    for _, info in ipairs { place.stat(path), place.exists(path), place.list(folder)[1] } do
      t.equal({ info.path, info.name, info.type, info.size, info.mode, info.target },
        { path, "file", "file", 5, "0640", nil })
      t.truthy(math.abs(info.modified - before) < 100, info.modified)
    end
    local listed = place.list(folder)[1]
    local owner = place.read({ "stat", "-c", "%u %g %U", path }).stdout
    t.equal(("%d %d %s\n"):format(listed.uid, listed.gid, listed.owner or owner:match("%S+\n"):sub(1, -2)), owner)
    t.equal(place.stat(folder .. "/link").type, "file")
    t.truthy(place.stat(folder .. "/link", { follow = false }).target:find("file$"))
    t.equal(place.list(folder)[2].target, "file")
    t.equal(place.exists(folder .. "/no"), nil)
  end)
end)

test("a list selects by name, goes down, and has a limit", function()
  everywhere(function(place, folder, binding)
    place.write_file(folder .. "/a/b/deep.log", "x", { parents = true })
    place.write_file(folder .. "/top.log", "x")
    place.write_file(folder .. "/top.txt", "x")
    local function names(options)
      local found = {}
      for i, entry in ipairs(place.list(folder, options)) do found[i] = entry.name end
      return found
    end
    t.equal(names(), { "a", "top.log", "top.txt" })
    t.equal(names { match = "*.log" }, { "top.log" })
    t.equal(names { match = "top.[tx]*" }, { "top.txt" })
    t.equal(names { recursive = true }, { "a", "a/b", "a/b/deep.log", "top.log", "top.txt" })
    t.equal(names { recursive = true, match = "*.log" }, { "a/b/deep.log", "top.log" })
    t.raises(binding .. ".too_large", nil, function() names { max_entries = 2 } end)
  end)
end)

test("owner and group are names or numbers", function()
  everywhere(function(place, folder, binding)
    local own = place.read({ "sh", "-c", "id -un; id -gn; id -u; id -g" }).stdout
    local user, group, uid, gid = own:match("(%S+)\n(%S+)\n(%S+)\n(%S+)\n")
    local path = folder .. "/owned"
    place.write_file(path, "x", { owner = user, group = group })
    place.write_file(path, "y", { owner = uid, group = gid })
    place.mkdir(folder .. "/made", { owner = user, group = gid, mode = "0750" })
    t.equal(place.read({ "stat", "-c", "%u %g %a", path, folder .. "/made" }).stdout,
      ("%s %s 644\n%s %s 750\n"):format(uid, gid, uid, gid))
    t.raises(binding .. ".user_unknown", nil, function() place.write_file(path, "z", { owner = "no-such-user" }) end)
    t.raises(binding .. ".user_unknown", nil, function() place.mkdir(path .. "-2", { group = "no-such-group" }) end)
    t.equal({ place.read_file(path), place.exists(path .. "-2") }, { "y", nil })
  end)
end)

test("a directory keeps its content and its mode", function()
  everywhere(function(place, folder, binding)
    place.mkdir(folder .. "/d/e", { parents = true, mode = "0700" })
    place.write_file(folder .. "/d/e/file", "x")
    place.mkdir(folder .. "/d/e")
    t.equal({ place.stat(folder .. "/d").mode, place.stat(folder .. "/d/e").mode }, { "0755", "0700" })
    local _, failure = ops.try(function() place.mkdir(folder .. "/d/e", { mode = "0711" }) end, { "docker.conflict" })
    t.equal(failure ~= nil, binding == "docker")
    t.equal({ place.stat(folder .. "/d/e").mode, place.read_file(folder .. "/d/e/file") },
      { binding == "docker" and "0700" or "0711", "x" })
  end)
end)

test("checksum, chmod, edit and delete", function()
  everywhere(function(place, folder, binding)
    local path = folder .. "/file"
    place.write_file(path, "abc")
    t.equal({ place.checksum(path, { algorithm = "md5" }), place.checksum(path) },
      { "900150983cd24fb0d6963f7d28e17f72", "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad" })
    place.chmod(path, "0600")
    local result = place.edit(path, function(text) return text .. "d\n" end, { backup = ".old" })
    t.equal({ result.changed, place.read_file(path), place.read_file(path .. ".old") }, { true, "abcd\n", "abc" })
    t.equal({ place.stat(path).mode, place.stat(path .. ".old").mode }, { "0600", "0600" })
    t.equal(place.edit(path, function(text) return text end), { changed = false })
    place.delete(path)
    t.equal(place.exists(path), nil)
    t.raises("usage.argument", 'mode is "rwx"<*>octal<*>',
      function() place.write_file(path, "", { mode = "rwx" }) end)
    t.raises(binding .. ".not_found", nil, function() place.read_file(path) end)
  end)
end)

test("a failure and a timeout quote both outputs", function()
  local function check(failure)
    t.equal(failure.message:match("; stderr: .*"), "; stderr: no space; stdout: unpacking | shop")
    t.equal({ failure.detail.stdout, failure.detail.stderr }, { "unpacking\nshop\n", "no space\n" })
  end
  local writes = "echo unpacking; echo no space >&2; echo shop; "
  local fails, hangs = ops.shell(writes .. "exit 1"), ops.shell(writes .. "exec sleep 1000")
  everywhere(function(place, _, binding)
    check(t.raises(binding .. ".exit", nil, function() place.run(fails) end))
    check(t.raises(binding .. ".timeout", nil, function() place.run(hangs, { timeout = "2s" }) end))
  end)
end)

test("on this machine and on a host a file is appended to and renamed, and nothing is replaced unasked", function()
  everywhere(function(place, folder, binding)
    if binding == "docker" then return end
    local function shell(line) return place.read({ "sh", "-c", line }, { cwd = folder }).stdout end
    local log, old, long = folder .. "/logs/a b", folder .. "/old", ("0123456789\0"):rep(10000)
    t.raises(binding .. ".not_found", nil, function() place.append_file(log, "one\n") end)
    place.append_file(log, "one\n", { parents = true, mode = "0666" })
    shell "ln 'logs/a b' hard; echo two >>hard"
    place.append_file(log, long, { mode = "0600" })
    t.equal(shell "cat hard" == "one\ntwo\n" .. long, true)
    place.append_file(old, ops.secret.hide("every-place-secret"))
    t.equal(shell "stat -c %a hard old", "666\n600\n")
    t.raises(binding .. ".wrong_type", nil, function() place.append_file(folder, "x") end)

    t.raises(binding .. ".exists", nil, function() place.rename(log, old) end)
    t.raises(binding .. ".exists", nil, function() place.rename(old, folder .. "/logs", { replace = true }) end)
    t.raises(binding .. ".not_found", nil, function() place.rename(old, folder .. "/missing/old") end)
    t.raises(binding .. ".not_found", nil, function() place.rename(folder .. "/missing", old, { replace = true }) end)
    t.equal(shell "cat old", "every-place-secret")
    place.rename(log, old, { replace = true })
    place.rename(folder .. "/logs", folder .. "/done")
    t.equal(shell "find . | sort; head -n 1 old", ".\n./done\n./hard\n./old\none\n")
  end)
end)
