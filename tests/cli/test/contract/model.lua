-- The model and the stubs for the procedures of this folder.
local t = require "ops.test"

return function(site, name)
  local host = site:host(name)
  site:at("engine unix://" .. (os.getenv "LAB_DOCKER_SOCKET" or "")):allow("container", host)
  host.directories[require("place").directory] = true
  host.services.contract, host.packages.bash, host.sysctl["net.ipv4.tcp_fin_timeout"] = "stopped", true, "60"
  host:allow("read", t.like "exit 3$", { stdout = "a\nb", exit_code = 3 })
  host:allow("run", t.like "exit 3$", { stdout = "a\nb", exit_code = 3 })
  host:allow("read", "cat >&2", function(_, options) return { stderr = options.stdin } end)
  host:allow("read", t.like "^sleep", t.after("10m", {}))
  host:allow("read", { "test", "-s", "%s" }, function(_, options)
    return { exit_code = options.stdin == "" and 1 or 0 }
  end)
  host:allow("run", t.like "echo once", function(argv)
    host.files[argv[4]] = (host.files[argv[4]] or "") .. "once\n"
  end)
end
