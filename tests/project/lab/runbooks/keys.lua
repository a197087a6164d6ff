-- Adds one key and removes another one.
local ensure, procedure, ssh = require "ops.ensure", require "ops.procedure", require "ssh"
local authorized_keys, machine, param = require "everyday.authorized_keys", require "local", procedure.param

return procedure.define {
  summary = "Replace a key", uses = { ssh = "destroy", ["local"] = "observe" },
  params = { user = param.string {}, create = param.boolean { default = false }, add = param.path { optional = true },
    remove = param.path { optional = true }, options = param.string { optional = true },
    login = param.path { optional = true }, shared = param.boolean { optional = true } },
  run = function(ctx, p)
    local host = p.login and ssh.connect { host = "node2", user = p.user, key = p.login }
      or ssh.connect { host = "node2", as_user = "root" }
    if p.create then ensure.on(ctx, host):user(p.user) end
    if p.add then
      authorized_keys.present(ctx, host, p.user, { key = machine.read_file(p.add), options = p.options })
    end
    if p.remove then
      authorized_keys.absent(ctx, host, p.user, { key = machine.read_file(p.remove), shared = p.shared })
    end
  end,
}
