-- `triage.changes` with a real dpkg, systemd, journal and Docker engine.
local data, list, machine, t = require "data", require "ops.list", require "local", require "testing"
local catalogue, machines = require "products.triage.catalogue", require "products.triage.lab.nodes.machines"

t.test("a package, a restart and a container are listed, and a login without rights sees its gaps", function()
  local function timeline(user, option)
    local site = machines.site(user, "timeout = '60s'")
    local result = data.from_json(machine.read({ catalogue.OPSHOST, "run", "--observe-only", "--scripts", site.scripts,
      "-i", site.options.inventory, "triage.changes", "dk1", "--since", "5m", "--json", option },
      { timeout = "3m" }).stdout)
    local function texts(entries) return table.concat(list.map(entries, function(one) return one.text end), "\n") end
    return texts(result.changes), texts(result.not_seen)
  end
  machines.sh("dk1", [[cd /run; mkdir -p changed/DEBIAN
    printf 'Package: changed\nVersion: 1.0\nArchitecture: all\nMaintainer: x\nDescription: x\n' >changed/DEBIAN/control
    dpkg-deb -b changed changed.deb; dpkg -i changed.deb; dpkg -P changed; rm -r changed changed.deb
    systemd-run --unit triage-changed sleep 600; systemctl restart triage-changed
    docker create --name changed lab/busybox:1 true]])
  local ok, failure = pcall(function()
    local listed, unseen = timeline("root")
    for _, line in ipairs { "package changed 1.0 installed", "package changed removed",
      "triage-changed.service restarted", "container changed created from the image lab/busybox:1" } do
      t.truthy(listed:find(line, 1, true), listed)
    end
    t.equal(unseen, "")
    unseen = select(2, timeline(os.getenv("LAB_NODES_SSH_USER")))
    t.truthy(unseen:find("containers (", 1, true) and unseen:find("in the journal (", 1, true), unseen)
    listed, unseen = timeline(os.getenv("LAB_NODES_SSH_USER"), "--sudo")
    t.truthy(listed:find("container changed created", 1, true), listed)
    t.equal(unseen, "")
  end)
  machines.sh("dk1", "docker rm changed; systemctl stop triage-changed")
  assert(ok, failure)
end)
