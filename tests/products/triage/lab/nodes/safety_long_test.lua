-- Triage on servers in trouble: it ends in time, leaves nothing behind, and shows their output as text.
local list, ops, t = require "ops.list", require "ops", require "testing"
local machines = require "products.triage.lab.nodes.machines"

local sh, site, faults = machines.sh, machines.site("root"), {}
for _, fault in ipairs(require "products.triage.lab.nodes.faults") do faults[fault.name] = fault end

local function during(fault, fn)
  fault.make()
  local ok, failure = pcall(fn)
  fault.repair()
  if not ok then error(failure, 0) end
end

local function texts(remarks) return table.concat(list.map(remarks, function(one) return one.text end), "\n") end

t.test("a host that hangs delays triage by one timeout", function()
  local result = site:prove { faults["a host hangs"], faults["an error log fills the disk"] }
  t.truthy(result.seconds < 20, result.seconds)
end)

t.test("a dead mount keeps one stuck probe, and du does not search the full disk around it", function()
  local full, end_server = faults["an error log fills the disk"], nil
  full = setmetatable({ says = "^disk /srv/log is full.*not searched" }, { __index = full })
  local dead = { name = "dead mount", host = "node1", check = "host.mounts", says = "^mount /srv/log/app/share" }
  function dead.make() end_server = machines.mount_silent("node1", "/srv/log/app/share") end
  function dead.repair() end_server(); sh("node1", "umount -cl /srv/log/app/share") end
  during(full, function()
    during(dead, function()
      t.truthy(site:await({ full, dead }).seconds < 15)
      for _ = 1, 2 do t.truthy(site:await({ full, dead }).seconds < 10) end
      t.equal(sh("node1", "ps -eo comm= | grep -Ex 'stat|du'"), "stat\n")
    end)
  end)
end)

t.test("a failed service is printed as the effect of the full disk that its log names", function()
  local spool, native = faults["a full disk stops a service"], faults["a service dies of a segmentation fault"]
  local findings = site:prove({ spool, native }).findings
  t.equal(list.map(findings, function(one) return one.text:match("^%S+") .. " " .. (one.follows or "-") end),
    { "disk -", "triage-spool.service host.space", "triage-native.service -" })
end)

t.test("names and logs of a server stay text, and the next command works with them", function()
  local path = [[/srv/it's "a" $(touch pwned) \ disk]]
  local quoted = require("triage.lib.commands").quote(path)
  during({ make = function()
    sh("node1", ([[p=%s; mkdir "$p"; mount -t tmpfs -o size=1m none "$p"; yes >"$p/big" || :]]):format(quoted))
    sh("dk1", [[docker run -d --name noisy --network none lab/busybox:1 sh -c \
      'head -c 3000000 /dev/zero | tr "\0" x; printf "\n\033[2J\033]0;title\007\377\n"; exit 1'; docker wait noisy]])
  end, repair = function()
    sh("node1", ("umount %s; rmdir %s"):format(quoted, quoted))
    sh("dk1", "docker rm -f noisy")
  end }, function()
    local output = site:command({}).stdout
    t.truthy(#output < 4000 and not output:find("[%z\1-\9\11-\31\255]"), output)
    t.truthy(output:find([[\x1b[2J\x1b]0;title\x07]], 1, true), output)
    local disk = site:triage("node1").findings[1]
    t.equal(disk.text:sub(1, #path + 14), "disk " .. path .. " is full:")
    local next = disk.command:gsub("^opshost hosts read",
      require("products.triage.catalogue").OPSHOST .. " hosts read --inventory " .. site.options.inventory)
    t.truthy(require("local").read({ "sh", "-c", next }).stdout:find("1%.0M"), next)
    t.equal(sh("node1", "ls"), "")
  end)
end)

t.test("without root it finds what it can, and says what it could not see", function()
  local found = { faults["an error log fills the disk"], faults["the port of a service is taken"] }
  local unit = setmetatable({ says = "^triage%-router.service failed" }, { __index = found[2] })
  local unseen = texts(machines.site("admin"):prove({ found[1], unit }).not_seen)
  for _, text in ipairs { "the open files of other users", "the logs of units", "Docker (needs root", "a full disk" } do
    t.truthy(unseen:find(text, 1, true), text .. " is not in: " .. unseen)
  end
  local with_sudo = machines.site("admin", "sudo = true"):prove { found[2], faults["a container was left paused"] }
  t.equal(texts(with_sudo.not_seen), "")
end)

t.test("workers that exit with 0 and are restarted are notes, while they wait and while they run", function()
  local worker = "echo >>/tmp/batches; [ $(wc -l </tmp/batches) -le 4 ] || exec sleep 600"
  during({ make = function()
    machines.start("node1", "batches", { "Restart=always", "StartLimitIntervalSec=0" }, worker)
    sh("dk1", ("docker run -d --name batches --network none --restart always lab/busybox:1 sh -c '%s'"):format(
      "mkdir -p /tmp; " .. worker))
  end, repair = function()
    machines.stop("node1", "batches")
    sh("node1", "rm -f /tmp/batches")
    sh("dk1", "docker rm -f batches")
  end }, function()
    ops.wait_until(function()
      local notes = texts(site:assert_healthy().notes)
      return select(2, notes:gsub("batches%S* exits with 0, and has restarted 4 times", "")) == 2, notes
    end, { timeout = "1m" })
  end)
end)

t.test("a busy site, finished jobs and a reboot are not problems", function()
  local job = "mariadb -e 'CREATE TABLE IF NOT EXISTS app.busy (v TEXT); INSERT INTO app.busy VALUES (UUID())'"
  during({ make = function()
    machines.start("node1", "writes", {}, ("while :; do %s; done"):format(job))
    machines.start("node2", "cpu", {}, "while :; do :; done")
    sh("dk1", [[docker run -d --name web --network none --restart always --health-cmd true --health-interval 2s \
      lab/busybox:1 sleep 600; docker run --name job --network none lab/busybox:1 false || :]])
  end, repair = function()
    machines.stop("node1", "writes")
    machines.stop("node2", "cpu")
    sh("node1", "mariadb -e 'DROP TABLE IF EXISTS app.busy'")
    sh("dk1", "docker rm -f web job")
  end }, function()
    local ends = ops.now() + 15
    repeat site:assert_healthy() until ops.now() > ends
  end)
  t.truthy(texts(machines.site("root", "recent = '24h'"):assert_healthy().notes):find("^booted less than"))
end)
