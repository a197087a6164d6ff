-- Mistakes that an editor must mark, each beside the correct form. tools/check-stubs compares; nothing runs this file.
local docker, ensure, mysql = require "docker", require "ops.ensure", require "mysql"
local procedure, ssh = require "ops.procedure", require "ssh"
local param = procedure.param

---@param ctx ops.procedure.Context
local function helper(ctx)
  ctx:log("in a helper")
  ctx:lgo("in a helper") -- mistake
end

return procedure.define {
  summary = "Planted mistakes",
  uses = { ssh = "change", mysql = "observe", docker = "observe" },
  on_failure = "roll back", -- mistake
  shardabel = true, -- mistake
  params = {
    hosts = param.hosts { default = "@web", doc = "the hosts" },
    count = param.integer { defualt = 1 }, -- mistake
    name = param.text {}, -- mistake
  },
  run = function(ctx, p)
    helper(ctx)
    local host = ssh.connect "web1"
    local result = ctx:step("restart", {
      run = function() host:run { "true" } end,
      verify = function() return true, "seen" end,
      retry = { times = 2 },
    })
    ctx:stepp("restart", { run = print }) -- mistake
    ctx:step("restart", { run = print, verfy = function() return true end }) -- mistake
    ctx:step("restart", { run = print, retry = { time = 2 } }) -- mistake
    ctx:step("restart", { done = print }) -- mistake
    ctx:step("restart", { run = print, repeatable = "yes" }) -- mistake
    ctx:rolling(p.hosts, { serail = 2 }, print) -- mistake
    print(result.changed, ctx.planning)
    print(result.chnaged) -- mistake

    host.run { "true" } -- mistake
    host:rnu { "true" } -- mistake
    host:run({ "true" }, { as_user = "root", timeout = "5s" })
    host:run({ "true" }, { become = true }) -- mistake
    print(host:read({ "true" }).exitcode) -- mistake
    ssh.connect { host = "web1", port = 22 }
    ssh.connect { host = "web1", prot = 22 } -- mistake

    local on = ensure.on(ctx, host)
    on:file("/etc/motd", "hello\n", { mode = "0644" })
    on:file("/etc/motd", "hello\n", { mode = 644 }) -- mistake
    on:service("nginx", { state = "started" }) -- mistake
    on:lineinfile("/etc/motd", "hello") -- mistake

    print(mysql.connect("db2"):one("SELECT 1"), docker.connect("db2"):containers())
    mysql.connect("db2"):qeury("SELECT 1") -- mistake
    return "done"
  end,
}
