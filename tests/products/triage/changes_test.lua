-- `triage.changes`: its command runs on a directory that stands for a host, with the GNU tools and with BusyBox.
local data, list, machine, t = require "data", require "ops.list", require "local", require "testing"
local OPSHOST = require("products.triage.catalogue").OPSHOST
local changes, host_changes = require "triage.lib.changes", require "triage.lib.changes.host"
local merge, script = require "triage.lib.changes.merge", require "triage.lib.changes.script"

local NOW = os.time()

local function sh(root, line, env) return machine.run({ "sh", "-ec", line }, { cwd = root, env = env }).stdout end

local function new_root()
  local root = machine.temp()
  sh(root, "mkdir -p var/log srv bin proc/self")
  return root
end

local function stand_in(root, program, text)
  machine.write_file(root .. "/bin/" .. program, "#!/bin/sh\n" .. text, { mode = "0755" })
end

--- The merged changes of the last day, and what was not seen. The host has run for two days.
local function read(root, options)
  options = options or {}
  local result = machine.read(script.command(86400, options.timeout or 60, { "/srv" }, root),
    { env = { TZ = options.zone or "UTC", PATH = root .. "/bin:" .. os.getenv("PATH") } })
  local found, unseen = host_changes.parse(result,
    { has = { systemd = true }, time = NOW, now = 172800, uptime = options.uptime or 172800 })
  found = merge.of_host(list.filter(found, function(change) return change.time > NOW - 86400 end))
  for _, change in ipairs(found) do change.text = change.text:gsub(root:gsub("%p", "%%%0"), "") end
  return found, table.concat(unseen, "\n"):gsub(root:gsub("%p", "%%%0"), ""), result.stdout
end

local function texts(found) return list.map(found, function(change) return change.text end) end

local function sorted(found)
  local all = texts(found)
  table.sort(all)
  return all
end

local function each_toolset(name, fn)
  t.test(name, function() fn(new_root()) end)
  local busybox = machine.read({ "sh", "-c", "command -v busybox" }, { accept = "any" }).stdout:match("%S+")
  if not busybox then return end
  t.test(name .. ", with BusyBox", function()
    local root = new_root()
    sh(root, ("for tool in sh awk find stat date sort tail timeout gzip readlink tr; do ln -s %s bin/$tool; done")
      :format(busybox))
    fn(root)
  end)
end

each_toolset("dpkg's logs are read in the host's time zone, and an upgrade is one line", function(root)
  local function line(age, text) return os.date("!%Y-%m-%d %H:%M:%S ", NOW - age + 5.5 * 3600) .. text .. "\n" end
  local upgrade = { line(90000, "install old:all <none> 1"), line(7200, "startup archives unpack") }
  for n = 1, 200 do upgrade[#upgrade + 1] = line(7200 - n, ("upgrade lib%03d:amd64 1.0 1.1"):format(n)) end
  machine.write_file(root .. "/var/log/dpkg.log.2", table.concat(upgrade))
  machine.write_file(root .. "/var/log/dpkg.log.1", line(3000, "remove cron:amd64 3.0 <none>")
    .. line(2999, "purge cron:amd64 3.0 <none>"))
  machine.write_file(root .. "/var/log/dpkg.log", line(5, "startup archives install")
    .. line(5, "upgrade nginx:amd64 1:1.22-9 1:1.24-1") .. line(-3600, "status installed nginx:amd64 1:1.24-1"))
  sh(root, "gzip var/log/dpkg.log.2; mkdir etc; echo new >etc/mime.types")
  local found = read(root, { zone = "IST-5:30" })
  t.equal(texts(found), { "200 packages changed: lib001, lib002, lib003 and 197 more", "package cron removed",
    "package nginx 1:1.22-9 -> 1:1.24-1" })
  t.equal({ found[1].time, found[1].last, #found[1].details }, { NOW - 7199, NOW - 7000, 200 })
  t.equal(found[3].details, { root .. "/etc/mime.types changed" })
end)

each_toolset("files are found by their change time, and their names stay text", function(root)
  sh(root, [[mkdir etc; echo hunter2 >etc/app.conf; touch -d '2001-01-01 00:00' etc/app.conf; chmod 640 etc/app.conf
    touch etc/ld.so.cache.swp~ "etc/a
link 1 current"; ln -s ../available/shop etc/shop]])
  local found, _, output = read(root)
  t.equal(sorted(found), { "/etc/a\\nlink 1 current changed", "/etc/app.conf was touched (times, mode, owner, or an "
    .. "old copy): now 0640 " .. sh(root, "stat -c %U:%G ."):match("%S+"), "/etc/shop (a link) was set" })
  t.equal(output:find("hunter2"), nil)
end)

each_toolset("releases are found, except on network mounts", function(root)
  sh(root, [[mkdir -p srv/shop/releases/42/config srv/shop/shared/releases/1; cd srv; touch shop/releases/42/app.yml
    ln -s releases/42 shop/current; ln -s kafka_2.13-3.7 kafka; ln -s libz.so.1.2 libz.so
    echo "nas:/shop $PWD/shop/shared nfs4 rw 0 0" >../proc/self/mounts]])
  local found, unseen = read(root)
  t.equal(sorted(found), { "/srv/kafka switched to kafka_2.13-3.7", "/srv/shop/current switched to releases/42",
    "new release /srv/shop/releases/42" })
  t.truthy(unseen:find("/srv/shop/shared, because a network or FUSE mount can hang", 1, true))
end)

t.test("rpm has the new versions, and dnf's log the old and the removed ones", function()
  local root = new_root()
  sh(root, "mkdir -p var/lib/rpm; echo x >var/lib/rpm/rpmdb.sqlite")
  stand_in(root, "rpm", ("echo rpm 1 bash 5.1-9.el9; echo rpm %d nginx-core 1.20.1-16.el9"):format(NOW - 600))
  local function line(age, text)
    return os.date("!%Y-%m-%dT%H:%M:%S-0300 SUBDEBUG ", NOW - age - 10800) .. text .. "\n"
  end
  machine.write_file(root .. "/var/log/dnf.rpm.log", line(900, "Erase: cronie-1.5.7-8.el9.x86_64")
    .. line(600, "Upgraded: nginx-core-1:1.20.1-14.el9.x86_64"))
  local found = read(root)
  t.equal(texts(found), { "package cronie removed", "package nginx-core 1.20.1-14.el9 -> 1.20.1-16.el9" })
  t.equal(found[1].time, NOW - 900)
end)

t.test("a reboot and a crash loop are one line each, and the jobs of timers are left out", function()
  local root, entries = new_root(), {}
  local IDS = { start = "39f5", stop = "9d1a", automatic = "5eb0", fail = "d9b3", boot = "b07a" }
  local function log(age, what, unit)
    table.insert(entries, 1, ("__REALTIME_TIMESTAMP=%d000000\nMESSAGE_ID=%s\nUNIT=%s.service\nUSERSPACE_USEC=%d\n\n")
      :format(NOW - age, IDS[what], unit, 20e6))
  end
  log(9050, "stop", "nginx") log(8990, "start", "nginx") log(8980, "boot", "")
  log(5000, "stop", "nginx") log(4999, "start", "nginx") log(4000, "start", "backup") log(3000, "stop", "cron")
  for age = 2000, 1000, -10 do
    for step, what in ipairs { "fail", "automatic", "stop", "start" } do log(age - step, what, "app") end
  end
  log(990, "fail", "app") log(989, "automatic", "app")
  machine.write_file(root .. "/journal", table.concat(entries))
  sh(root, "mkdir -p run/systemd/system")
  stand_in(root, "journalctl", "cat " .. root .. "/journal")
  stand_in(root, "systemctl", ":")
  t.equal(texts(read(root, { uptime = 9000 })), { "the host booted", "nginx.service restarted", "cron.service stopped",
    "app.service restarted automatically at least 30 times" })
end)

each_toolset("releases are found where a searched directory is a link", function(root)
  sh(root, "rmdir srv; mkdir -p data/srv/shop; ln -s data/srv srv; ln -s v2 data/srv/shop/current")
  t.equal(texts(read(root)), { "/data/srv/shop/current switched to v2" })
end)

t.test("a program that hangs is stopped, and its part is not seen", function()
  local root = new_root()
  sh(root, "mkdir etc")
  stand_in(root, "find", 'case $1 in */etc) exec sleep 600 ;; esac')
  t.truthy(select(2, read(root, { timeout = 1 })):find("some files in /etc, after a timeout", 1, true))
end)

t.test("a rolling change is one line, and its repetition another", function()
  local all = {}
  for index, host in ipairs { "a", "b", "c", "a", "b" } do
    all[index] = { time = index * 60, host = host, kind = "service", text = "app.service restarted" }
  end
  t.equal(list.map(merge.across_hosts(all), function(line) return { line.time, line.last, line.hosts } end),
    { { 60, 180, { "a", "b", "c" } }, { 240, 300, { "a", "b" } } })
end)

t.test("a problem gets the changes of the hour before it, on our clock, from one command", function()
  local commands, since = 0, NOW - 600
  local host = require("triage.lib.hosts").select("web9")[1]
  host.reachable, host.survey = true, { has = {}, time = NOW + 7200, now = 1e6, clock_offset = 7200 }
  function host.read()
    commands = commands + 1
    local lines = list.map({ -4000, -12, 30 }, function(offset)
      local time = since + 7200 + offset
      return ("file %d %d 0 81a4 root:root /etc/\27%d.conf\n"):format(time, time, offset)
    end)
    return { stdout = table.concat(lines) .. "end\n", stderr = "", stdout_dropped = 0 }
  end
  local lines, unseen = changes.before(host, since)
  t.equal({ lines, unseen },
    { { os.date("!%H:%M:%S", since - 12) .. " UTC, 12 s before: /etc/\\x1b-12.conf changed" },
      { "services, because the host has no systemd" } })
  t.equal({ #changes.before(host, nil), commands }, { 2, 1 })
end)

t.test("a problem shows the nearest changes and one of its own service, and a touched file comes last", function()
  local function shown(names, ...)
    local all = list.map({ ... }, function(one)
      return { time = NOW - one[2], kind = "file", verb = "changed", name = one[1], text = one[1], is_vague = one[3] }
    end)
    return table.concat(list.map((changes.lines(all, NOW, names)), function(line) return line:match("%S+$") end), " ")
  end
  local own, touched = { "/etc/shop/shop.env", 300 }, { "/etc/nginx/a", 2, true }
  t.equal(shown({ "shop" }, own, { "/etc/workshop", 290 }, touched), "/etc/shop/shop.env /etc/workshop")
  t.equal(shown({ "shop" }, own, { "/a/a", 220 }, { "/b/b", 150 }, { "/c/c", 80 }, { "/d/d", 9 }),
    "/etc/shop/shop.env /b/b /c/c /d/d")
  t.equal({ shown({}, own, touched), shown({}, touched), shown({ "nginx" }, own, touched) },
    { "/etc/shop/shop.env", "/etc/nginx/a", "/etc/shop/shop.env /etc/nginx/a" })
end)

t.test("the command lists a run of opshost, and fails for a host that it cannot read", function()
  local root = new_root()
  -- The stand-in of the survey reports a host without systemd and Docker.
  stand_in(root, "grep", "echo /proc/self/stat:1 '(grep) R' $(seq 30)")
  stand_in(root, "find", ":")
  machine.write_file(root .. "/site.lua", 'return { settings = { triage = { timeout = "2m" } } }')
  local function opshost(...)
    return machine.read({ OPSHOST, ... }, { accept = "any", cwd = root,
      env = { OPSHOST_STATE = root .. "/state", PATH = root .. "/bin:" .. os.getenv("PATH") } })
  end
  opshost("eval", 'require("local").mkdir("made")')
  local result = opshost("run", "--observe-only", "--scripts", ".", "triage.changes", "--since=5m", "--json")
  local runs = list.filter(data.from_json(result.stdout).changes, function(change) return change.kind == "run" end)
  t.equal({ result.exit_code, #runs, runs[1].hosts[1] }, { 0, 1, "local" })
  t.truthy(runs[1].text:find("^opshost eval, by .*: done %(run %d"))
  for _, wrong in ipairs { "--since=soon", "--since", "--since=0s", "--jsno" } do
    t.equal(opshost("run", "triage.changes", wrong).stdout, "")
  end
  stand_in(root, "grep", ":")
  machine.write_file(root .. "/here.ini", "here ansible_connection=local\n", { mode = "0600" })
  result = opshost("run", "triage.changes", "-i", "here.ini", "--json")
  t.equal(data.from_json(result.stdout).unknown[1].host, "here")
  result = opshost("run", "--scripts", ".", "triage.changes")
  t.equal(result.exit_code, 2)
  t.truthy(result.stdout:find("\nunknown on local: the survey has failed.*; the list is incomplete, see above\n$"))
end)
t.test("restarts do not hide the edit before them, and an unrelated earlier change is no main one", function()
  local function change(kind, name, age)
    return { time = NOW - age, kind = kind, name = name, verb = name, text = name }
  end
  local function main(names, ...)
    return list.map(select(2, changes.lines({ ... }, NOW, names)), function(line) return line:match("%S+$") end)
  end
  t.equal(main({ "shop" }, change("file", "/etc/shop.conf", 900), change("service", "shop-web", 60),
    change("service", "shop", 5)), { "/etc/shop.conf", "shop" })
  t.equal(main({ "shop" }, change("package", "cron", 1500)), {})
end)
