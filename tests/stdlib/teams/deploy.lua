-- The procedure of the tests of teams. The pool is a directory of this machine, and `gate` injects the faults.
-- With STYLE=ready a ready step installs the release; with STYLE=handler, a reload follows it.
-- With STYLE=apps the start needs no undo, so all subjects are known. With STYLE=remote it is a command on the host.
local ensure, machine = require "ops.ensure", require "local"
local procedure, ssh = require "ops.procedure", require "ssh"

local site, style = os.getenv "SITE", os.getenv "STYLE"

local function install(ctx, host, name, p)
  local file, release = ("%s/%s/%srelease"):format(site, name, p.app or ""), p.release
  if style ~= "own" and style ~= "remote" then
    ensure.on(ctx, host, { backups = site .. "/" .. name .. "/backups" }):file(file, release)
    return
  end
  local before = ctx:fact("release before", function() return host:read_file(file) end)
  ctx:step("install", { repeatable = true,
    run = function() host:write_file(file, release) end,
    undo = function() host:write_file(file, before) end })
end

local function gate(name, place) machine.run { site .. "/gate", name, place } end

return procedure.define { summary = "Deploy", uses = { ssh = "change", ["local"] = "change" },
  replaceable = true,
  params = {
    hosts = procedure.param.hosts { default = { "@all" }, doc = "the servers" },
    release = procedure.param.string { doc = "the release" },
    app = procedure.param.string { optional = true, doc = "the start of the file names of a second application" },
    serial = procedure.param.integer { default = 1, doc = "hosts at a time" },
  },
  run = function(ctx, p)
    ctx:rolling(p.hosts, { serial = p.serial }, function(name)
      local host = ssh.connect { host = name }
      local member = (p.app or "") .. name
      local function start()
        if style ~= "remote" then return gate(member, "start") end
        host:run { "env", "SITE=" .. site, site .. "/gate", member, "start" }
      end
      ctx:during("out of the pool", { repeatable = true,
        active = function() return not machine.exists(site .. "/pool/" .. member) end,
        enter = function() gate(member, "drain") end,
        verify = function() return true end,
        leave = function() gate(member, "undrain") end,
      }, function()
        if style == "handler" then
          ctx:handler("reload", { repeatable = true, run = function() gate(name, "reload") end }, function()
            install(ctx, host, name, p)
          end)
        else
          install(ctx, host, name, p)
        end
        ctx:step("start", { repeatable = true, run = function() start() end, needs_no_undo = style == "apps" or nil,
          undo = style ~= "apps" and function() end or nil })
      end)
    end)
  end }
