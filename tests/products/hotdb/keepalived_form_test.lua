-- The two forms of keepalived.conf in a pair: recognised, and given to the file of the other role without other
-- changes.
local form = require "hotdb.lib.keepalived_form"
local keepalived = require "keepalived"
local t = require "testing"
local test = t.test

local CONF = [[
vrrp_script check_hotdb_process {
  script "/bin/bash /h/check_hotdb_process.sh process"
  interval 5
  fall 2
  rise 1
  weight -10
}
vrrp_script check_hotdb_connect_state {
  script "/bin/bash /h/check_hotdb_process.sh connect_ROLE"
  interval 5
  fall 3
  rise 1
  timeout 5
  weight -10
}
vrrp_instance VI_1 {
  state BACKUP
  interface eth7
  virtual_router_id 61
  priority PRIORITY # of this host
  track_script {
    check_hotdb_process
    check_hotdb_connect_state
  }
  virtual_ipaddress {
    192.0.2.1/24 dev eth7
  }
  notify_master "/bin/bash /h/check_hotdb_process.sh ROLE_notify_master"
  notify_backup "/bin/bash /h/check_hotdb_process.sh ROLE_notify_backup"
  notify_fault "/bin/bash /h/check_hotdb_process.sh ROLE_notify_backup"
]]

local function text_of(role)
  local text = CONF:gsub("ROLE", role):gsub("PRIORITY", role == "master" and "100" or "95")
  return text .. (role == "master" and "  nopreempt\n}\n" or "}\n")
end

local function problems(text, role) return form.problems(keepalived.from_conf(text), role) end

local function applied(text, role)
  local edited = keepalived.edit_conf(text)
  form.apply(edited, keepalived.from_conf(text), role)
  return edited:text()
end

test("each form is that of its role alone", function()
  for _, role in ipairs { "master", "backup" } do t.equal(problems(text_of(role), role), {}) end
  t.equal(problems(text_of("master"), "backup"), {
    "nopreempt is set instead of not set", "priority is 100 instead of 95",
    "the argument of check_hotdb_connect_state is connect_master instead of connect_backup",
    "the argument of notify_backup is master_notify_backup instead of backup_notify_backup",
    "the argument of notify_fault is master_notify_backup instead of backup_notify_backup",
    "the argument of notify_master is master_notify_master instead of backup_notify_master",
  })
end)

test("a file gets the other form and keeps everything else", function()
  t.equal(applied(text_of("master"), "backup"), text_of("backup"))
  t.equal(applied(text_of("backup"), "master"), text_of("master"))
end)

test("applied again, a form changes nothing", function()
  for _, role in ipairs { "master", "backup" } do t.equal(applied(text_of(role), role), text_of(role)) end
end)

test("other intervals and missing scripts are named", function()
  t.equal(problems(text_of("backup"):gsub("fall 3", "fall 5"), "backup"),
    { "fall of check_hotdb_connect_state is 5 instead of 3" })
  t.equal(problems(text_of("backup"):gsub(" process\"", " alive\""), "backup"),
    { "it has no check script with the argument process" })
end)
