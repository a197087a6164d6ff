-- Generates writes and commands, and compares their results with those of `local` and of ssh. SEED repeats a run.
local data = require "data"
local lab = require "bindings.ssh.lab.support"
local machine = require "local"
local own = require "bindings.ssh.lab.own_server"
local t = require "testing"

local compared = {}

local KEY_USER = 7002

function compared.seed(default)
  local seed = tonumber(os.getenv "SEED") or default
  print("SEED=" .. seed)
  math.randomseed(seed)
end

local function one_of(list) return list[math.random(#list)] or nil end
local function sometimes(value) return math.random(3) == 1 and value or nil end

--- `verb` is that of file_trees.py.
function compared.trees(verb, root, cases)
  return data.from_json(machine.run({ "python3", t.path "bindings/ssh/lab/file_trees.py", verb, root },
    { stdin = data.to_json(cases or {}) }).stdout)
end

--- A folder that the servers see too, on a file system with ACLs and attributes.
function compared.folder()
  local homes = machine.read_file("/etc/passwd"):match "\nkeyonly:[^:]*:%d+:%d+:[^:]*:([^:]*):"
  local folder = machine.temp { parent = homes }
  machine.chmod(folder, "0755")
  return folder
end

local function random_write(uid)
  local attributes = {}
  for _, name in ipairs { "user.origin", "user.b c" } do attributes[#attributes + 1] = sometimes(name) end
  if math.random(4) == 1 then attributes[#attributes + 1] = one_of { "security.capability", "security.lab" } end
  return {
    name = one_of { "app.conf", "a b (1).txt", "-rf", "gĖnĖrale", "it's $x", "two\nlines", "back\\slash", "*" },
    exists = math.random(6) > 1, link = sometimes(true), hard_link = sometimes(true),
    folder_uid = KEY_USER, uid = one_of { uid, uid, uid, 7001 }, gid = one_of { uid, uid, 0, 7003 },
    mode = one_of { "0644", "0600", "0640", "0444", "0664", "4755", "2750" },
    acl = sometimes(one_of { 4, 6 }), default_acl = sometimes(true), attributes = attributes,
    verb = one_of { "write_file", "edit", "put" }, new_mode = sometimes(one_of { "0600", "0660", "0755" }),
  }
end

-- Returns "ok" or "refused" for each case. The reference runs this text too; it has no put, which is a write with the
-- mode of the source (0640). A replaced file keeps its mode, without the rights of others, who cannot read the source.
local APPLY = [[
local call, root, cases, source = ...
local outcomes = {}
for number, case in ipairs(cases) do
  local path = root .. "/" .. number .. "/" .. case.name
  local ok, failure
  if case.verb == "edit" then
    ok, failure = pcall(call, "edit", path, function(text) return (text:gsub("1", "2")) end, {})
  elseif case.verb == "put" and source then
    ok, failure = pcall(call, "put", source, path, { mode = case.new_mode })
  else
    local mode = case.new_mode
    if not mode and case.verb == "put" then
      mode = case.exists and call("stat", path).mode:gsub(".$", "0") or "0640"
    end
    ok, failure = pcall(call, "write_file", path, "limit = 2\n", { mode = mode })
  end
  local kind = ok and "ok" or failure.code:match "%.(.*)"
  outcomes[number] = (kind == "permission" or kind == "attributes") and "refused" or kind
end
return outcomes]]

local function apply_locally(uid, root, cases)
  local script = ([[local data = require "data"
    local function call(verb, ...) return require("local")[verb](...) end
    local cases = data.from_json(os.getenv "CASES")
    print(data.to_json(loadstring(%q)(call, %q, cases)))]]):format(APPLY, root)
  -- By its descriptor, because the user may have no access to the folder of the binary.
  local line = 'cd / && exec setpriv --reuid "$0" --regid "$0" --clear-groups '
    .. '/proc/self/fd/3 eval "$1" 3</proc/$PPID/exe'
  return data.from_json(machine.run({ "sh", "-c", line, tostring(uid), script },
    { env = { CASES = data.to_json(cases), HOME = "/nonexistent" }, timeout = "5m" }).stdout)
end

-- Both sides could lose the same thing, so the state is also compared with that before.
local function check_kept(case, outcome, before, after)
  if outcome ~= "ok" then return t.equal({ case, after }, { case, before }) end
  local name = case.link and "real" or case.name
  t.equal({ case, after[name].content }, { case, "limit = 2\n" })
  if not case.exists or case.new_mode or case.verb == "put" then return end
  local old, new = before[name], after[name]
  t.equal({ case, new.mode, new.uid, new.attributes }, { case, old.mode, old.uid, old.attributes })
end

--- Replaces `count` files as root, with sudo, and as a user.
function compared.writes(count)
  local source = machine.temp() .. "/source"
  machine.write_file(source, "limit = 2\n", { mode = "0640" })
  for _, way in ipairs { { user = "root", uid = 0 }, { as_user = "root", uid = 0 }, { uid = KEY_USER } } do
    local cases, folder, host = {}, compared.folder(), lab.connect { user = way.user }
    for number = 1, count do cases[number] = random_write(way.uid) end
    local before = compared.trees("make", folder .. "/ssh", cases)
    compared.trees("make", folder .. "/local", cases)
    local outcomes = loadstring(APPLY)(function(verb, path, what, options)
      options.as_user = way.as_user
      return host[verb](host, path, what, options)
    end, folder .. "/ssh", cases, source)
    local expected = apply_locally(way.uid, folder .. "/local", cases)
    local after, reference = compared.trees("show", folder .. "/ssh"), compared.trees("show", folder .. "/local")
    for number, case in ipairs(cases) do
      case.way = way
      t.equal({ case, outcomes[number], after[number] }, { case, expected[number], reference[number] })
      if way.uid == 0 and case.exists then t.equal({ case, outcomes[number] }, { case, "ok" }) end
      check_kept(case, outcomes[number], before[number], after[number])
    end
  end
end

local PIECES = { "a", " ", "'", '"', "\\", "\\\\", "\n", "\n\n", "\t", "!", "!!", "$HOME", "`id`", "$(id)", "*", "~",
  "#", ";", "&", "|", "{a,b}", "(", "%s", "=", "-n", "中", "\255", "\r", "^", "\\\n" }

local function random_text()
  local pieces = {}
  for i = 1, math.random(0, 5) do pieces[i] = one_of(PIECES) end
  return table.concat(pieces)
end

local function quoted(word) return "'" .. word:gsub("'", [['\'']]) .. "'" end

local function random_command()
  local script = 'printf "[%s]" "$@" "$(id -un)"; printf %s "$VALUE" >&2; cat; exit ' .. one_of { 0, 0, 1, 3, 127, 200 }
  local command = { "sh", "-c", script, "sh" }
  for i = 1, math.random(0, 4) do command[4 + i] = random_text() end
  return command, { env = { VALUE = random_text() }, stdin = (random_text() .. "\0\4"):rep(one_of { 0, 1, 9000 }),
    as_user = sometimes "lab", tracked = math.random(2) == 1, accept = "any" }
end

-- The reference is ssh with a silent bash as the login.
local function result_of_ssh(command, options)
  local words = { options.as_user and "sudo -u " .. options.as_user or "", "env",
    quoted("VALUE=" .. options.env.VALUE) }
  for _, word in ipairs(command) do words[#words + 1] = quoted(word) end
  return machine.run({ "ssh", "-F", "none", "-o", "BatchMode=yes",
    "-o", "UserKnownHostsFile=" .. lab.env "LAB_SSH_KNOWN_HOSTS",
    "-i", lab.env "LAB_SSH_KEY", "-p", lab.env "LAB_SSH_PORT", "keyonly@127.9.0.1", table.concat(words, " ") },
    { stdin = options.stdin, accept = "any" })
end

local function essence(result) return { result.exit_code, result.stdout, result.stderr } end

-- An intended difference: what sudo prints before the command starts is left out.
local function without_sudo_warning(result)
  return { result.exit_code, result.stdout, (result.stderr:gsub("^sudo: unable to resolve host [^\n]*\n", "")) }
end

--- Runs `count` commands in each login shell, with a random greeting and random settings of sudo.
function compared.commands(count)
  for _, shell in ipairs { "/bin/bash", "/bin/dash", "/usr/bin/zsh", "/usr/bin/tcsh", "/usr/bin/fish" } do
    local login = { shell = shell,
      startup = one_of { "echo Welcome", "printf 'Loading... '", [[sh -c 'printf "\033]0;t\007"; printf oops >&2']] },
      sudoers = one_of { "", "Defaults requiretty", "Defaults requiretty, !use_pty", "Defaults !env_reset" } }
    own.with_login(login, function(host)
      for _ = 1, count do
        local command, options = random_command()
        local case = { login, command, options.env, options.as_user or false, options.tracked }
        t.equal({ case, essence(host:run(command, options)) },
          { case, without_sudo_warning(result_of_ssh(command, options)) })
      end
    end)
  end
end

return compared
