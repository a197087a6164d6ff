-- Step 1 of the deployment guide: the login of the client host reaches all hosts over ssh, without a password. The
-- platform's own tools work that way.
local lists = require "ark.lib.lists"
local ssh = require "ssh"

local M = {}

local FIND_KEY = [[
for name in id_rsa id_ecdsa id_ed25519; do
  [ ! -r ~/.ssh/$name ] || [ ! -r ~/.ssh/$name.pub ] || exec cat ~/.ssh/$name.pub
done]]

-- RSA, since the platform is from 2018, and parts of it know no other keys.
local MAKE_KEY = [[
umask 077
mkdir -p ~/.ssh
[ -e ~/.ssh/id_rsa ] || ssh-keygen -q -t rsa -b 3072 -N '' -f ~/.ssh/id_rsa >&2
printf %s "$(cat ~/.ssh/id_rsa.pub)"]]

-- Adds lines to a file of ~/.ssh that lacks them.
local ADD_LINES = [[
umask 077
mkdir -p ~/.ssh
file=~/.ssh/$0
[ ! -s "$file" ] || [ -z "$(tail -c 1 "$file")" ] || echo >>"$file"
for line; do grep -qsxF -- "$line" "$file" || printf '%s\n' "$line" >>"$file"; done]]

local function add_lines(machine, file, lines)
  machine.ssh:run({ "sh", "-c", ADD_LINES, file, unpack(lines) }, { repeatable = true })
end

local function make_key(ctx, client)
  return ctx:step("a key of " .. client.name, {
    trust_done = true,
    done = function()
      local key = client.ssh:read({ "sh", "-c", FIND_KEY }).stdout:gsub("%s+$", "")
      return key ~= "", key ~= "" and "there is one" or "there is none in ~/.ssh", key
    end,
    run = function() return client.ssh:run({ "sh", "-c", MAKE_KEY }, { repeatable = true }).stdout end,
  }).value
end

local LOGIN = { "ssh", "-n", "-o", "BatchMode=yes", "-o", "StrictHostKeyChecking=yes", "-o", "ConnectTimeout=10" }

-- Whether the login of the client host reaches another one, and what ssh says.
local function reaches(client, machine)
  local result = client.ssh:read(lists.with(LOGIN, machine.address, "true"), { accept = "any" })
  return result.exit_code == 0, result.exit_code == 0 and "ssh works" or result.stderr:match("([^\r\n]+)%s*$")
end

-- The lines for known_hosts: the keys that we know ourselves.
local function known_hosts(machine)
  local lines = {}
  for _, key in ipairs(ssh.host_keys(machine.host).keys) do
    if key.status == "known" then
      lines[#lines + 1] = key.line:gsub("^%S+", ("%s,%s"):format(machine.address, machine.name))
    end
  end
  return lines
end

--- Whether the client host's login reaches this one, and what was seen.
function M.is_done(world, machine) return reaches(world.client, machine) end

--- Makes the client host's login reach all hosts.
function M.run(ctx, world)
  local client = world.client
  local key = make_key(ctx, client)
  ctx:each(world.hosts, { parallel = #world.hosts }, function(host)
    local machine = world.of[host.name]
    ctx:step(client.name .. " may log in", {
      trust_done = true,
      done = function() return reaches(client, machine) end,
      run = function()
        add_lines(client, "known_hosts", known_hosts(machine))
        add_lines(machine, "authorized_keys", { key })
      end,
      repeatable = true,
    })
  end)
end

return M
