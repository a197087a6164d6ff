-- What the generated procedures call. Every command has the arguments that transport.sh expects.
local ensure = require "ops.ensure"
local machine = require "local"
local secret = require "ops.secret"

local parts = {}

local function argv(host, verb, id, script) return { "sh", "-c", script, "own", "hosts/" .. host, verb, id } end

local function change(host, verb, id, script)
  return function() machine.run(argv(host, verb, id, script), { repeatable = verb == "cleanup" or nil }) end
end

local function exists(host, path)
  return machine.read(argv(host, "read", "-", "test -e " .. path), { accept = { 0, 1 } }).exit_code == 0
end

local function create(ctx, host, id, name, path, options)
  ctx:step(name, {
    repeatable = options.repeatable,
    done = options.done and function() return exists(host, path) end or nil,
    run = change(host, "apply", id, "echo created >" .. path),
    undo = options.undo and change(host, "undo", id, "rm -f " .. path) or nil,
  })
end

function parts.secret_line() return secret.format("password=%s", secret.env "NEW_VALUE") end

function parts.connect(host) exists(host, ".") end

function parts.on(ctx, host, id)
  return ensure.on(ctx, machine, { backups = ("%s/backups/hosts/%s/%s"):format(os.getenv "SITE", host, id) })
end

function parts.own(ctx, host, id, path, options)
  create(ctx, host, id, id, ("hosts/%s/%s-%s"):format(host, path, parts.run_number), options)
end

function parts.handler(ctx, host, id, options, body)
  local undo = options.undo and change(host, "undo", id, ":") or nil
  ctx:handler(id, { run = change(host, "apply", id, ":"), undo = undo }, body)
end

function parts.guard(ctx, host, id, options, body)
  ctx:guard(id, function() return not exists(host, "flags/" .. host .. "/unhealthy") end, body, options)
end

--- With `deletes`, opshost sees which path the clean-up changes. With `ready`, a ready step sets the flag.
function parts.maintenance(ctx, host, id, options, body)
  local flag = "flags/" .. host .. "/" .. id
  ctx:group(id, function()
    ctx:cleanup("remove flag", function()
      change(host, "cleanup", id, options.deletes and ":" or "rm -f " .. flag)()
      if options.deletes then machine.delete(flag) end
    end)
    if options.ready then
      parts.on(ctx, host, id):file(flag, "set\n", { name = "set flag" })
    else
      create(ctx, host, id, "set flag", flag, { done = true, undo = true, repeatable = true })
    end
    body()
  end)
end

return parts
