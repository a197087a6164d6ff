-- The servers of model.lua with their hosts. A test fails if the primary is stopped, or two servers are.
local t, three_servers = require "ops.test", require "products.mysql_ha.model"

return function(site, version)
  local model = three_servers(site)
  for _, name in ipairs { "db1", "db2", "db3" } do
    local host, own = site:host(name), model[name]
    own.host, own.starts, own.version = host, 0, version or own.version
    host.services.mysql, host.packages["mysql-server"], host.files["/run/mysqld.pid"] = "running", own.version, "7\n"
    function host.on_service(_, verb)
      if verb == "stop" and not own.is_down then
        t.truthy(not (own.writable or model.db1.is_down or model.db2.is_down or model.db3.is_down), "a safe stop")
        own.is_down = true
      elseif verb == "start" and own.is_down then
        model.restart(name)
        own.starts, own.version = own.starts + 1, host.packages["mysql-server"]
      end
    end
    function host.on_package() t.truthy(own.is_down, "a stopped server") end
    host:allow("read", t.like "print%-defaults", { stdout = "--read_only=ON\n" })
    host:allow("read", { "cat", "/proc/7/cmdline" }, { stdout = "mysqld\0" })
    host:allow("read", { "readlink", "/proc/7/exe" }, { stdout = "/usr/sbin/mysqld\n" })
    host:allow("read", { "/usr/sbin/mysqld", "--version" }, function()
      return { stdout = "mysqld  Ver " .. host.packages["mysql-server"] .. " for Linux" }
    end)
    host:allow("read", { "/usr/sbin/mysqld", "--validate-config" }, function()
      return { exit_code = own.has_bad_option and 1 or 0, stderr = "unknown variable" }
    end)
    local db = site:at("mysql " .. name)
    db:allow("one", t.like "VERSION%(%) AS version", function()
      return { version = own.version, pid_file = "/run/mysqld.pid" }
    end)
    db:allow("start_replica", function() own.receives, own.applies = true, true end)
  end
  return model
end
