-- keepalived.conf as scripts see it. The grammar itself is tested in tests/bindings/keepalived.
local keepalived = require "keepalived"
local t = require "testing"
local test = t.test

local CONF = [[
global_defs {
  router_id db1
}
vrrp_script check {
  script "/opt/check.sh 3306"
  interval 2
  weight -30
}
vrrp_instance VI_1 {
  state MASTER
  interface eth0
  virtual_router_id 51
  priority 100   # db2 has 90
  advert_int 1
  authentication {
    auth_type PASS
    auth_pass 1234
  }
  virtual_ipaddress {
    192.0.2.100/24 dev eth1 label eth1:1
  }
  track_script {
    check
  }
  notify_master "/opt/up.sh now"
}
]]

test("a configuration is read with the words of this project", function()
  local conf = keepalived.from_conf(CONF)
  t.equal(conf.problems, {})
  t.equal(conf.unread, {})
  t.equal({ conf.router_id, conf.vrrp_version, conf.strict }, { "db1", 2, false })
  local instance = conf.instances[1]
  t.equal({ instance.name, instance.vrid, instance.interface, instance.initial, instance.priority },
    { "VI_1", 51, "eth0", "primary", 100 })
  t.equal({ instance.preempt, instance.advert_every, instance.auth }, { true, 1, "PASS" })
  t.equal(instance.addresses,
    { { address = "192.0.2.100/24", interface = "eth1", label = "eth1:1", excluded = false, line = 20 } })
  t.equal(instance.scripts, { { name = "check", weight = -30, reverse = false, line = 23 } })
  t.equal(instance.notify, { { event = "primary", command = { "/opt/up.sh", "now" }, line = 25 } })
  t.equal({ conf.scripts[1].command, conf.scripts[1].interval }, { { "/opt/check.sh", "3306" }, 2 })
end)

test("problems have a code, a severity and a line", function()
  local problem = keepalived.from_conf(CONF:gsub("  interval 2", "  interval 2 fall 3"), {}).problems[1]
  t.equal({ problem.code, problem.severity, problem.line, problem.members }, { "second_statement", "warning", 6, {} })
  t.raises("keepalived.syntax", 'k.conf:9:1: "vrrp_instance VI_1" has no }; add it', function()
    keepalived.from_conf(CONF:sub(1, -3), { file = "k.conf" })
  end)
end)

test("included texts are passed by their paths", function()
  local options = { file = "/etc/keepalived/keepalived.conf" }
  local text = "include conf.d/*.conf\n"
  t.equal(keepalived.from_conf(text, options).includes,
    { { path = "/etc/keepalived/conf.d/*.conf", files = {}, line = 1 } })
  options.files = { ["/etc/keepalived/conf.d/db.conf"] = CONF }
  local conf = keepalived.from_conf(text, options)
  t.equal({ conf.instances[1].name, conf.instances[1].file, conf.includes[1].files },
    { "VI_1", "/etc/keepalived/conf.d/db.conf", { "/etc/keepalived/conf.d/db.conf" } })
end)

test("a text is edited in place", function()
  local conf = keepalived.edit_conf(CONF)
  local instance = "vrrp_instance VI_1"
  conf:set({ instance, "priority" }, 90)
  conf:set({ instance, "nopreempt" }, true)
  conf:set({ instance, "state" }, "BACKUP")
  conf:delete({ instance, "track_script" })
  local expected = CONF:gsub("100   #", "90   #"):gsub("MASTER", "BACKUP")
    :gsub("  track_script {\n    check\n  }\n", ""):gsub("up.sh now\"\n", "%0  nopreempt\n")
  t.equal(conf:text(), expected)
  t.equal({ conf:get({ instance, "priority" }), conf:get({ instance, "nopreempt" }) }, { { "90" }, {} })
  t.equal(conf:get({ instance, "preempt" }), nil)
  t.raises("keepalived.edit", 'there is no "vrrp_instance VI_2"; there are: VI_1', function()
    conf:set({ "vrrp_instance VI_2", "priority" }, 90)
  end)
end)

test("passwords are secrets, and masked however short they are", function()
  local instance = keepalived.from_conf(CONF).instances[1]
  t.equal(tostring(instance.auth_key), "<***>")
  local conf = keepalived.edit_conf(CONF)
  local path = { "vrrp_instance VI_1", "authentication", "auth_pass" }
  t.equal(tostring(conf:get(path)[1]), "<***>")
  t.equal(conf:masked(), (CONF:gsub("1234", "***")))
  conf:set(path, conf:get(path)[1])
  t.equal(conf:text(), CONF)
end)

test("passwords in the commands of scripts are masked", function()
  for _, command in ipairs {
    "redis-cli -a WORD ping", "curl -u user:WORD localhost", "curl -sfu user:WORD localhost", "curl --user u:WORD x",
    "curl http://user:WORD@localhost/", "curl -H 'Authorization: Basic WORD' x", "env PGPASSWORD=WORD psql",
    "mongosh -u a -p WORD", "check --password WORD", "sshpass -p WORD ssh db", "ipmitool -P WORD power status",
  } do
    local masked = keepalived.edit_conf(('vrrp_script s {\n  script "%s"\n}\n'):format(command)):masked()
    t.truthy(not masked:find "WORD[^=]", masked)
  end
  local harmless = 'vrrp_script chk_password {\n  script "pgrep -u root -a sshd"\n}\n'
  t.equal(keepalived.edit_conf(harmless):masked(), harmless)
end)
