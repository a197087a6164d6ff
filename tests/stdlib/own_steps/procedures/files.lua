-- The steps on paths that each procedure has in the incidents of files.py, which edits a copy of this file.
local ensure = require "ops.ensure"

local files = {}

function files.install(ctx, host, name)
  if not os.getenv("WITH_FILES") then return end
  local home = os.getenv("HOME") .. "/" .. name
  local on = ensure.on(ctx, host.connection, { backups = home .. "/backups" })
  ctx:handler("reload " .. name, { repeatable = true, run = function() host:run { "shop", "reload" } end }, function()
    on:archive("shop.tar", home .. "/releases/2")
    on:file(home .. "/etc/shop.conf", "new\n", { name = "config of " .. name })
    on:file(home .. "/etc/limtis.conf", "new\n")
    on:line(home .. "/etc/motd", "new")
    on:link(home .. "/current", "releases/2")
    ctx:step("cache of " .. name, host:commands("cache warm", "cache drop"))
  end)
end

return files
