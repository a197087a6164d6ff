-- What changes refuse, and how they end when something fails on the way.
local keepalived = require "keepalived"
local lab = require "bindings.keepalived.lab.support"
local t = require "testing"
local test = t.test

local CONF = "/etc/keepalived/keepalived.conf"
local PASSWORD = { "vrrp_instance VI_1", "authentication", "auth_pass" }

--- Calls fn, then always after().
local function finally(after, fn)
  local ok, failure = pcall(fn)
  after()
  if not ok then error(failure, 0) end
end

--- The host as a place; before(line) sees each change first, and may answer it.
local function watched(host, before)
  return {
    read = function(command, options) return host:read(command, options) end,
    run = function(command, options) return before(table.concat(command, " ")) or host:run(command, options) end,
  }
end

test("keepalived would skip a file with an execute bit", lab.mended(function()
  local a = lab.pair().a
  local more = "/etc/keepalived/more.conf"
  local function refused(path)
    t.raises("keepalived.conf", "a: keepalived would skip a part of its configuration, and release its addresses: "
      .. path .. " has an execute bit, so keepalived skips it: chmod a-x " .. path, function()
      a:reload { accept_changes = true }
    end)
    local status = a:status()
    t.equal({ a:test_conf().usable, status.problems[1].code, status.addresses },
      { false, "conf_skipped", { lab.address } })
  end
  finally(function() lab.a:run { "sh", "-c", "chmod a-x " .. CONF .. "; rm -f " .. more } end, function()
    lab.a:run { "chmod", "755", CONF }
    refused(CONF)
    -- An edit takes the bit away.
    a:edit(function(conf) conf:set({ "vrrp_instance VI_1", "priority" }, 101) end)
    t.equal(a:reload().instances[1].priority, 101)
    lab.a:write_file(more, "! nothing\n", { mode = "755" })
    lab.write_conf("a", { "global_defs {", "include more.conf\nglobal_defs {" })
    refused(more)
  end)
end))

test("only a virtual address can be deleted, and only while keepalived does not run", lab.mended(function()
  lab.lab("kill", "keepalived-a")
  local own = os.getenv "LAB_KEEPALIVED_A"
  local a = keepalived.node(lab.a)
  t.raises("keepalived.not_virtual", ("host %s: %s does not name %s as a virtual address, only %s"):format(own, CONF,
    own, lab.address), function() a:delete_address(own) end)
  t.equal(a:holds(own), true)
  local late = keepalived.node(watched(lab.a, function() lab.lab("restart", "keepalived-a") end))
  t.raises("keepalived.in_use", "this machine: keepalived runs there and decides about " .. lab.address .. " itself",
    function() late:delete_address(lab.address) end)
end))

test("a program with a similar name is not the daemon", lab.mended(function()
  lab.lab("stop", "keepalived-a")
  local a = keepalived.node(lab.a)
  local other = lab.a:run({ "sh", "-c", 'cp "$(command -v sleep)" /tmp/keepalived_exporter\n'
    .. "/tmp/keepalived_exporter 60 >/dev/null 2>&1 & echo $!" }).stdout:match "%d+"
  finally(function() lab.a:run { "sh", "-c", "kill " .. other .. "; rm /tmp/keepalived_exporter" } end, function()
    t.equal(a:status().running, false)
    t.raises("keepalived.not_running", nil, function() a:reload() end)
  end)
end))

test("with use_vmac the daemon names another interface than the file", lab.mended(function()
  lab.with_conf { a = { "interface eth0", "interface eth0\n  use_vmac\n  vmac_xmit_base" } }
  local a = lab.pair().a
  a:wait_primary { every = "100ms" }
  t.equal(a:reload({ timeout = "5s", accept_changes = true }).instances[1].interface, "eth0")
end))

test("another user than root is told to become root", lab.mended(function()
  local a = keepalived.node(lab.a, { as_user = "nobody" })
  finally(function() lab.a:run { "chmod", "644", CONF } end, function()
    lab.a:run { "chmod", "600", CONF }
    for _, call in ipairs {
      function() a:test_conf() end,
      function() a:edit(function() end) end,
    } do
      t.raises("keepalived.conf_missing", "host " .. os.getenv "LAB_KEEPALIVED_A" .. ": " .. CONF
        .. ' cannot be read by this login; use the option as_user = "root"', call)
    end
  end)
end))

-- An edit of all hosts whose reload fails. `before` sees the changes of the holder. Returns the error.
local function failed_edit(before, change)
  local version2 = { "vrrp_version 3", "vrrp_version 2", "advert_int 0.2",
    "advert_int 1\n  authentication {\n    auth_type PASS\n    auth_pass one\n  }" }
  lab.with_conf { a = version2, b = version2 }
  lab.lab("stop", "keepalived-b")
  local pair = keepalived.cluster { a = watched(lab.a, before), b = lab.b }
  pair.b:start()
  pair:wait_held_by("a", { steady = 0, every = "100ms" })
  local ok, failure = pcall(function() pair:edit(change, { timeout = "15s", accept_changes = true }) end)
  t.equal(ok, false)
  -- Three adverts later hosts with different passwords would both have the address.
  local status = pair:wait_held_by("a", { steady = "4s", every = "200ms" })
  t.equal({ status.members[1].status.running, status.members[2].status.running, status.split }, { true, true, false })
  return failure
end

local function passwords()
  local found = {}
  for i, name in ipairs { "a", "b" } do found[i] = lab[name]:read_file(CONF):match "auth_pass (%w+)" end
  return found
end

test("an edit of all hosts that the holder took, but not wholly, goes on", lab.with_services(function()
  local failure = failed_edit(function() end, function(conf)
    conf:set(PASSWORD, "two")
    conf:delete { "global_defs", "script_user" }
  end)
  t.equal({ failure.code, passwords() }, { "keepalived.not_applied", { "two", "two" } })
  t.truthy(failure.message:find("All files have the new settings, and keepalived runs on a, b", 1, true),
    failure.message)
end))

test("an edit of all hosts that the holder refused is taken back", lab.with_services(function()
  local failure = failed_edit(function(line)
    if not line:find("kill -s HUP", 1, true) then return nil end
    return { exit_code = 99, stdout = "", stderr = "kill: not permitted\n" }
  end, function(conf) conf:set(PASSWORD, "two") end)
  t.equal({ failure.code, passwords() }, { "keepalived.no_answer", { "one", "one" } })
  t.truthy(failure.message:find("All files have the old settings, and keepalived runs on a, b", 1, true),
    failure.message)
end))

test("an edit of all hosts that ended the holder's daemon is taken back", lab.with_services(function()
  local failure = failed_edit(function(line)
    if not line:find("kill -s HUP", 1, true) then return nil end
    lab.lab("kill", "keepalived-a")
    return { exit_code = 0, stdout = "", stderr = "" }
  end, function(conf) conf:set(PASSWORD, "two") end)
  t.equal({ failure.code, passwords() }, { "keepalived.not_running", { "one", "one" } })
  t.truthy(failure.message:find("All files have the old settings, and keepalived runs on a, b", 1, true),
    failure.message)
end))
