local t = require "ops.test"

local MEMBERS, OVERRIDE = { "etcd1", "etcd2", "etcd3" }, "/etc/systemd/system/etcd.service.d/release.conf"
local SITE = { inventory = "test_site/hosts.ini", scripts = "test_site" }

-- Three members of version 3.4.16 with the leader etcd1. Each is down for 10 seconds after a restart.
local function cluster(site, new_version)
  local state = { order = {}, versions = {}, down_until = {} }
  local archive = ("test_site/archives/etcd-v%s-linux-amd64.tar.gz"):format(new_version)
  site:host("local").files[archive] = t.archive { ["release/etcd"] = "program" }
  local function serves(name) return site:now() >= (state.down_until[name] or 0) end
  for _, name in ipairs(MEMBERS) do
    local host, http = site:host(name), site:at "http"
    local function answer(value) return function() return serves(name) and value() or t.error "http.unreachable" end end
    state.versions[name], host.services.etcd, host.directories["/etc/systemd/system"] = "3.4.16", "running", true
    host:allow("run", { "systemctl", "daemon-reload" }, {})
    host.on_service = function()
      for _, other in ipairs(MEMBERS) do t.truthy(other == name or serves(other), "the quorum without " .. name) end
      table.insert(state.order, name)
      state.down_until[name] = site:now() + 10
      state.versions[name] = (host.files[OVERRIDE] or ""):match("/opt/etcd/([%d.]+)/") or "3.4.16"
    end
    http:allow("get", t.like(name .. ":2379/health$"), answer(function() return { status = 200 } end))
    http:allow("get_json", t.like(name .. ":2379/version$"),
      answer(function() return { etcdserver = state.versions[name] } end))
    http:allow("get", t.like(name .. ":2379/metrics$"),
      { status = 200, body = ("\netcd_server_is_leader %d\n"):format(name == "etcd1" and 1 or 0) })
  end
  local leader = site:host "etcd1"
  leader:allow("read", t.like "^etcdctl .* get ",
    function() return { stdout = state.key and "key\n" .. state.key .. "\n" or "" } end)
  leader:allow("run", t.like "^etcdctl ", function(argv)
    state.key = argv[4] == "put" and argv[7] or nil
    return {}
  end)
  return state
end

local function all(version) return { etcd1 = version, etcd2 = version, etcd3 = version } end

t.test("nothing begins while a member is down", function(site)
  cluster(site, "3.4.23").down_until.etcd3 = math.huge
  local refused = site:run({ "etcd.upgrade", version = "3.4.23" },
    { inventory = SITE.inventory, scripts = SITE.scripts, fails = "procedure.require" })
  t.equal(refused.changes, {})
end)

t.test("a new minor version cannot be rolled back after the last member", function(site)
  local state = cluster(site, "3.5.21")
  site:run({ "etcd.upgrade", version = "3.5.21" }, SITE)
  site:rollback { fails = "procedure.no_return" }
  t.equal(state.versions, all "3.5.21")
end)

t.crash_test("all members are upgraded with a quorum, the leader last", function(site)
  local state = cluster(site, "3.4.23")
  site:run({ "etcd.upgrade", version = "3.4.23" }, SITE)
  site:resume()
  t.equal({ state.versions, state.key, state.order[#state.order] }, { all "3.4.23", "3.4.23", "etcd1" })
end)

t.failure_test("a rollback restores the old version with a quorum", function(site)
  local state = cluster(site, "3.4.23")
  site:run({ "etcd.upgrade", version = "3.4.23" }, SITE)
  site:reconnect()
  site:rollback()
  t.equal({ state.versions, state.key }, { all "3.4.16" })
end)
