-- Inventories: what they may say, what is refused, which hosts a selection means.
local inventory = require "ops.inventory"
local ops = require "ops"
local data = require "data"
local machine = require "local"
local t = require "testing"
local test = t.test

local function ini(text) return inventory.parse(text, { format = "ini", file = "site" }) end
local function yaml(text) return inventory.parse(text, { format = "yaml", file = "site" }) end

-- Fails unless `parse` refuses the text with that whole message.
local function refused(parse, text, code, message)
  local failure = t.raises(code, message, function() parse(text) end)
  local line, column = message:match("^site:(%d+):(%d+): ")
  t.equal({ failure.detail.file, failure.detail.line, failure.detail.column },
    { "site", tonumber(line), tonumber(column) })
end

-- The text is an inventory; what is wrong with a host is told who asks for that host.
local function refused_host(parse, text, code, message)
  refused(function(given) parse(given):hosts() end, text, code, message)
end

local SITE_INI = [[
; a comment
lone
[db]
db[1-3] port=2222
[web]
w1 address=10.0.0.9 user="ops team"   # behind
w2
[site:children]
db
web
[db:vars]
role = data
user = admin
]]

local SITE_YAML = [[
all:
  hosts: {lone: }
  children:
    site:
      children:
        db:
          hosts: {'db[1-3]': {ansible_port: 2222}}
          vars: {role: data, user: admin}
        web:
          hosts:
            w1: {ansible_host: 10.0.0.9, ansible_user: ops team}
            w2:
]]

test("both ways of writing one say the same", function()
  for _, site in ipairs { ini(SITE_INI), yaml(SITE_YAML) } do
    local names = site:names()
    table.sort(names)
    t.equal(names, { "db1", "db2", "db3", "lone", "w1", "w2" })
    local db = site:host("db2")
    t.equal({ db.name, db.address, db.port, db.user, db.vars.role }, { "db2", "db2", 2222, "admin", "data" })
    t.equal(db.groups, { "all", "site", "db" })
    t.equal({ site:host("w1").address, site:host("w1").user }, { "10.0.0.9", "ops team" })
    t.equal({ site:host("lone").user, site:host("lone").port }, {})
    t.equal(site:group("site").hosts, site:names("@site"))
    t.equal(site:group("db").vars, { role = "data", user = "admin" })
    t.equal(site:find_host("nobody"), nil)
  end
end)

test("a selection takes hosts, patterns, ranges and groups, in the inventory's order", function()
  local site = ini(SITE_INI)
  for limit, names in pairs {
    ["all"] = { "lone", "db1", "db2", "db3", "w1", "w2" },
    ["db*,!db3,@web"] = { "db1", "db2", "w1", "w2" },
    ["w2, db1"] = { "db1", "w2" },
    ["db[2-3]"] = { "db2", "db3" },
    ["?1"] = { "w1" },
    ["!db2"] = { "lone", "db1", "db3", "w1", "w2" },
    ["@site,&*1"] = { "db1", "w1" },
    ["@s*,!@web"] = { "db1", "db2", "db3" },
    ["db1,!db1"] = {},
    ["!db1,db1"] = {},
    ["!db3,db*"] = { "db1", "db2" },
    ["!db3,&@site,db*,w1"] = { "db1", "db2", "w1" },
    ["&@web,db1,w1"] = { "w1" },
    ["!@web,&@site"] = { "db1", "db2", "db3" },
    ["@ungrouped"] = { "lone" },
    ["all,!@ungrouped,!@db"] = { "w1", "w2" },
  } do t.equal({ limit, site:names(limit) }, { limit, names }) end
  t.equal(site:hosts("db1")[1].name, "db1")
end)

test("a selection that names nothing is refused", function()
  local site = ini(SITE_INI)
  local function limit_refused(limit, code, message)
    t.raises(code, message, function() site:hosts(limit) end)
  end
  limit_refused("db4", "inventory.unknown_host", 'there is no host "db4"; did you mean "db1"?')
  limit_refused("x*", "inventory.unknown_host", 'there is no host "x*"')
  limit_refused("web", "inventory.unknown_host", 'there is no host "web"; it is a group: @web')
  limit_refused("@wbe", "inventory.unknown_group", 'there is no group "wbe"; did you mean "web"?')
  limit_refused("db1,,w1", "inventory.limit", 'the limit "db1,,w1": there is nothing between two commas')
  limit_refused("", "inventory.limit", 'the limit "": there is nothing between two commas')
  limit_refused("@", "inventory.limit", 'the limit "@": there is nothing between two commas')
  limit_refused("db[3-1]", "inventory.limit",
    'the limit "db[3-1]": "db[3-1]": the range [3-1] is empty: it ends before it begins')
  t.raises("inventory.unknown_host", 'there is no host "db4"; did you mean "db1"?', function() site:host("db4") end)
  t.raises("inventory.unknown_group", 'there is no group "wbe"; did you mean "web"?', function() site:group("wbe") end)
end)

test("ranges count, keep their zeros, have letters and steps", function()
  t.equal(ini("n[08:10]\n"):names(), { "n08", "n09", "n10" })
  t.equal(ini("[a-c]x[1-2]\n"):names(), { "ax1", "ax2", "bx1", "bx2", "cx1", "cx2" })
  t.equal(ini("n[:2]\n"):names(), { "n0", "n1", "n2" })
  t.equal(ini("n[1:9:4].lan\n"):names(), { "n1.lan", "n5.lan", "n9.lan" })
  local how = "a range is [1-9], [01:20], [a-f] or, with a step, [1:9:2]"
  refused(ini, "h[1-\n", "inventory.syntax", 'site:1:1: "h[1-": ' .. how)
  refused(ini, "h[1-a]\n", "inventory.syntax", 'site:1:1: "h[1-a]": ' .. how)
  refused(ini, "h[1:9:0]\n", "inventory.syntax", 'site:1:1: "h[1:9:0]": ' .. how)
  refused(ini, "h[9-1]\n", "inventory.syntax",
    'site:1:1: "h[9-1]": the range [9-1] is empty: it ends before it begins')
  refused(ini, "h[1-1000][1-1000]\n", "inventory.syntax",
    'site:1:1: "h[1-1000][1-1000]": its ranges expand to more than 100000 names')
end)

test("what is nearer to the host wins", function()
  local site = yaml([[
all:
  vars: {x: all, y: all, z: all}
  children:
    outer:
      vars: {x: outer, y: outer}
      children: {inner: {vars: {x: inner}, hosts: {h1: , h2: {x: own}}}}
]])
  t.equal(site:host("h1").vars, { x = "inner", y = "outer", z = "all" })
  t.equal(site:host("h2").vars.x, "own")
end)

test("a way leads through other hosts, and a group's gateway is not its own", function()
  local site = ini("[gw]\ng address=1.2.3.4 user=jump\n[a]\nh1\n[all:vars]\nvia=g\nknown_hosts=/k\n")
  local hop = site:host("h1").via
  t.equal({ hop.name, hop.address, hop.user, hop.known_hosts, hop.via }, { "g", "1.2.3.4", "jump", "/k" })
  t.equal(site:host("g").via, nil)
  refused_host(ini, "h1 via=nope\n", "inventory.unknown_host",
    'site:1:4: via of "h1" names "nope", which is not a host in this inventory')
  refused_host(ini, "h1 via=h2\nh2 via=h1\n", "inventory.circle", 'site:2:4: the route to "h2" goes through "h1" twice')
end)

test("secrets are by reference", function()
  local site = ini("h1 password=env:DB_PASSWORD\nh2 ansible_ssh_pass=file:/etc/secret\nh3 password=input\n")
  t.equal(site:host("h1").password == "env:DB_PASSWORD", true)
  t.equal(site:host("h2").password == "file:/etc/secret", true)
  local hosts = ini("h1\nh2 password=not-for-the-log\nh3 password=env:X\n"):hosts()
  t.equal({ hosts[1].password, hosts[3].password }, { nil, "env:X" })
  local failure = t.raises("inventory.plain_secret",
    'site:2:4: password of "h2" must be a reference to the secret, not '
    .. "its value: env:NAME, file:PATH, command:PROGRAM or input", function() return hosts[2].password end)
  t.equal(failure.detail, { file = "site", line = 2, column = 4 })
  t.equal(data.to_json(hosts):find("not-for-the-log", 1, true), nil)
end)

test("a host says where the inventory refers to its secrets", function()
  local site = yaml([[
all:
  vars: {mysql_password: "env:ALL", zk_port: 2181}
  hosts:
    h1: {ansible_password: "env:H1"}
    h2: {mysql_password: "file:/é", key: /k}
    h3: {note: "env:NO_SECRET"}
]])
  t.equal(site:host("h1").places, { ["site:2:10"] = "mysql_password", ["site:4:10"] = "password" })
  t.equal(site:host("h2").places, { ["site:5:10"] = "mysql_password" })
  t.equal(site:host("h3").places, { ["site:2:10"] = "mysql_password" })
  t.equal(ini("h1 user=x\n"):host("h1").places, nil)
  t.equal(inventory.parse("é\n\nh1 x=é password=input", { format = "ini" }):host("h1").places,
    { ["line 3, column 8"] = "password" })
end)

test("every variable of a secret's name is by reference, in maps and lists too, a number as well", function()
  local function plain(parse, text, place, name)
    local host = parse(text):host("h1")
    refused(function() return host.vars[name] end, text, "inventory.plain_secret", "site:" .. place .. ": " .. name
      .. ' of "h1" must be a reference to the secret, not its value: env:NAME, file:PATH, command:PROGRAM or input')
    t.equal(host.vars.another, nil)
  end
  plain(ini, "h1 mysql_password=hunter2\n", "1:4", "mysql_password")
  plain(ini, "h1 ansible_become_pass=123456\n", "1:4", "ansible_become_pass")
  plain(ini, "h1\n[all:vars]\napi_token=1.5\n", "3:1", "api_token")
  plain(yaml, "all: {hosts: {h1: {mysql: [{db_password: hunter2}]}}}\n", "1:20", "mysql")
  local vars = yaml("all: {hosts: {h1: {mysql: {password: 'env:X'}, api_token: '', db_password: , secret_id: x}}}\n")
    :host("h1").vars
  t.equal({ vars.mysql.password, vars.api_token, vars.secret_id }, { "env:X", "", "x" })
  local all = ini("h1\n[all:vars]\napi_token=hunter2\nx=1\n"):group("all")
  t.equal(all.vars.x, 1)
  t.raises("inventory.plain_secret", nil, function() return all.vars.api_token end)
end)

test("a way goes through at most 16 hosts, and a long one is refused at once", function()
  local function chain(length)
    local lines = {}
    for i = 1, length do lines[i] = ("h%d via=h%d\n"):format(i, i + 1) end
    return table.concat(lines) .. "h" .. length + 1 .. "\n"
  end
  local host, hops = ini(chain(16)):host("h1"), 0
  while host.via do host, hops = host.via, hops + 1 end
  t.equal({ hops, host.name }, { 16, "h17" })
  refused_host(ini, chain(17), "inventory.circle", 'site:17:5: the route to "h1" goes through more than 16 hosts')
  refused_host(ini, chain(20000), "inventory.circle", 'site:17:5: the route to "h1" goes through more than 16 hosts')
  -- From its end, where each is known when the next is looked at.
  local lines = { "h0\n" }
  for i = 1, 20000 do lines[i + 1] = ("h%d via=h%d\n"):format(i, i - 1) end
  refused_host(ini, table.concat(lines), "inventory.circle",
    'site:18:5: the route to "h17" goes through more than 16 hosts')
end)

test("groups that contain each other, or are defined nowhere", function()
  local circle = "groups contain each other: a -> b -> a"
  refused(ini, "[a:children]\nb\n[b:children]\na\n", "inventory.circle", "site:1:2: " .. circle)
  refused(yaml, "a: {children: {b: {children: {a: }}}}\n", "inventory.circle", "site:1:1: " .. circle)
  refused(ini, "[a:children]\na\n", "inventory.circle", "site:1:2: groups contain each other: a -> a")
  refused(ini, "[web]\nw1\n[a:children]\nwbe\n", "inventory.unknown_group",
    'site:4:1: undefined group "wbe"; did you mean "web"?')
  refused(ini, "[wbe:vars]\nx=1\n[web]\nw1\n", "inventory.unknown_group",
    'site:1:2: undefined group "wbe"; did you mean "web"?')
  local lines = {}
  for i = 1, 200 do lines[i] = "[g" .. i .. ":children]\ng" .. i + 1 .. "\n" end
  t.raises("inventory.circle", "site:201:2: groups nest deeper than 100 levels",
    function() ini(table.concat(lines) .. "[g201]\nh\n") end)
end)

test("what stands twice counts once, and of two values the last", function()
  local site = ini("web[1:3]\n[web]\nweb[1:3]\nweb2 http_port=81 x=1\nweb2 x=2\n[web:vars]\ny=1\ny=2\n")
  t.equal(site:names("@web"), { "web1", "web2", "web3" })
  t.equal(site:host("web2").vars, { http_port = 81, x = 2, y = 2 })
  t.equal(site:host("web2").groups, { "all", "web" })
  t.equal(ini("[a]\nh1 x=1\n[b]\nh1 x=2\n"):host("h1").vars.x, 2)
  t.equal(yaml("a: {hosts: {'h[1-2]': {x: 1}, h2: {x: 2}}}\n"):host("h2").vars.x, 2)
end)

test("the row of a spreadsheet is no host; a semicolon still begins a comment", function()
  refused(ini, "h1,10.0.0.1\n", "inventory.syntax", 'site:1:1: "h1,10.0.0.1" is not a valid name for a host')
  refused(ini, "h1;10.0.0.1\n", "inventory.syntax", 'site:1:1: "h1;10.0.0.1" is not a valid name for a host')
  local site = ini("; h0;10.0.0.1\n[web] ; the front\n  ;h2\nh1 path=a;b # c;d\n")
  t.equal({ #site:hosts(), site:host("h1").vars }, { 1, { path = "a;b" } })
end)

test("a text that is no inventory", function()
  refused(ini, "[a", "inventory.syntax", "site:1:1: the section's closing bracket is missing")
  refused(ini, "[a:vrs]\n", "inventory.syntax",
    'site:1:4: "vrs" is not a valid section type; use [GROUP], [GROUP:children] or [GROUP:vars]')
  refused(ini, "[a]\n[a:vars]\nx\n", "inventory.syntax", "site:3:1: a line of [GROUP:vars] must be NAME=VALUE")
  refused(ini, "[a:children]\nb c\n", "inventory.syntax", "site:2:3: a line of [GROUP:children] must be one group name")
  refused(ini, "h1 'x\n", "inventory.syntax", "site:1:4: the closing quote is missing")
  refused(ini, "h1 x\n", "inventory.syntax",
    'site:1:4: expected NAME=VALUE variables after the host; "x" is not one')
  refused(ini, "h1 x=a\\", "inventory.syntax", "site:1:7: there is a trailing backslash")
  refused(ini, "[]\n", "inventory.syntax", 'site:1:2: "" is not a valid name for a group')
  refused(ini, "@x\n", "inventory.syntax", 'site:1:1: "@x" is not a valid name for a host')
  refused(yaml, "- a\n", "inventory.syntax",
    "site:1:1: an inventory must be a map of groups: all: {hosts: ..., children: ...}")
  refused(yaml, "a: 5\n", "inventory.syntax", 'site:1:4: the group "a" must be a map')
  refused(yaml, "a: {host: {x: 1}}\n", "inventory.syntax",
    'site:1:5: the group "a" has "host"; a group has hosts, children and vars')
  refused(yaml, "a: {hosts: [[1]]}\n", "inventory.syntax",
    "site:1:13: a host name must be a string; to set variables, write the hosts as a map")
  refused(yaml, "a: {hosts: {h: 1}}\n", "inventory.syntax", 'site:1:16: the variables of the host "h" must be a map')
  refused(yaml, "a: {vars: [1]}\n", "inventory.syntax", "site:1:11: vars must be a map")
  refused(yaml, "a: {children: 1}\n", "inventory.syntax",
    "site:1:15: children must be a map of groups, or a list of their names")
  refused(yaml, "a: [1", "data.syntax", "site:2:1: flow sequence without a closing bracket")
end)

test("connection details that are none", function()
  refused_host(ini, "h1 port=x\n", "inventory.value",
    'site:1:4: port of "h1" is "x"; expected a number from 1 to 65535')
  refused_host(ini, "h1 port=\n", "inventory.value", 'site:1:4: port of "h1" is ""; expected a number from 1 to 65535')
  refused_host(ini, "h1 port=65536\n", "inventory.value",
    'site:1:4: port of "h1" is 65536; expected a number from 1 to 65535')
  refused_host(yaml, "a: {hosts: {h1: {ansible_port: 022}}}\n", "inventory.value",
    'site:1:18: ansible_port of "h1" is "022"; expected a number from 1 to 65535')
  refused_host(yaml, "a: {hosts: {h1: {user: [x]}}}\n", "inventory.value",
    'site:1:18: user of "h1" is {"x"}; expected a text')
  refused_host(yaml, "a: {hosts: {h1: {via: 1}}}\n", "inventory.value",
    'site:1:18: via of "h1" is 1; expected the name of another host')
  refused_host(yaml, "a: {hosts: {h1: {ansible_host: ''}}}\n", "inventory.value",
    'site:1:18: ansible_host of "h1" is ""; expected a name or an IP address')
  refused_host(ini, "h1\n[all:vars]\nuser=deploy # the robot\n", "inventory.value", 'site:3:1: user of "h1" is "deploy'
    .. ' # the robot"; expected no comment after it: put the value in quotes, or the comment on its own line')
  t.equal(ini("h1 port=x\nh2\n"):hosts("h2")[1].name, "h2")
end)

test("the format goes by the file's ending, then by the first line", function()
  t.equal(inventory.parse("# c\nall:\n  hosts: {h1: }\n"):names(), { "h1" })
  t.equal(inventory.parse("[a]\nh1\n"):names(), { "h1" })
  t.equal(inventory.parse("h1\n"):names(), { "h1" })
  t.equal(inventory.parse('{"all": {"hosts": {"h1": {}}}}'):names(), { "h1" })
  t.equal(inventory.parse("h1\n", { file = "x.ini" }):names(), { "h1" })
  t.equal(inventory.parse(""):names(), {})
end)

test("a file is read, unless anyone may write it", function()
  machine.write_file("site.ini", SITE_INI, { mode = "0644" })
  t.equal(#inventory.load("site.ini"):names(), 6)
  machine.chmod("site.ini", "0646")
  t.raises("inventory.not_trusted",
    "everybody may write to site.ini, so anybody could redirect connections; chmod o-w site.ini",
    function() inventory.load("site.ini") end)
  t.raises("local.not_found", nil, function() inventory.load("stie.ini") end)
  machine.write_file("site.yml", "a: [1\n", { mode = "0600" })
  t.raises("data.syntax", "site.yml:2:1: flow sequence without a closing bracket",
    function() inventory.load("site.yml") end)
end)

test("ten thousand hosts", function()
  local lines = {}
  for rack = 1, 100 do lines[rack] = ("[rack%d]\nnode%d-[1-100] user=ops\n"):format(rack, rack) end
  local site = ini(table.concat(lines))
  t.equal({ #site:names(), #site:names("node1*,!node17*,@rack3") }, { 10000, 1200 })
end)

test("an inventory has its limits", function()
  local function limited(text, place, what)
    refused(ini, text, "data.limit", "site:" .. place .. ": there are more than " .. what)
  end
  local function variables(count)
    local words = {}
    for i = 1, count do words[i] = " v" .. i .. "=1" end
    return table.concat(words)
  end
  t.equal(ini("h1" .. variables(1000)):host("h1").vars.v1000, 1)
  limited("h1" .. variables(1001), "1:6897", "1000 variables of a host")
  limited("h[1-50000]\nh[50001-90000]\nx[1-20000]\n", "3:1", "100000 hosts")
  limited("h[1-100000]" .. variables(11), "1:64", "1000000 variables of all hosts together")
  local groups = {}
  for i = 1, 10001 do groups[i] = "[g" .. i .. "]\n" end
  limited(table.concat(groups), "10000:2", "10000 groups")
end)

test("what Ansible writes", function()
  for _, site in ipairs { ini("web1:2222\ndb[1:2]:2223\nfe80::1\n"),
    yaml("all: {hosts: {'web1:2222': , 'db[1:2]:2223': , 'fe80::1': }}\n") } do
    t.equal({ site:host("web1").port, site:host("db2").port, site:host("fe80::1").port }, { 2222, 2223 })
    t.equal(site:names(), { "web1", "db1", "db2", "fe80::1" })
  end
  t.equal(ini("web1:2222 port=22\n"):host("web1").port, 22)
  t.equal(ini("web1\n[a]\nweb1:2222\n"):host("web1").port, nil)
end)

test("a port in quotes is a port", function()
  t.equal(ini('h1 ansible_port="2222"\n'):host("h1").port, 2222)
  t.equal(yaml('all: {hosts: {h1: {ansible_port: "2222"}}}\n'):host("h1").port, 2222)
  t.equal(ini("h1\n[all:vars]\nansible_port=2222   # behind the NAT\n"):host("h1").port, 2222)
end)

test("variables are true and false as Ansible has them", function()
  local vars = ini([[
h1 quoted="False" a=True b=false list="['x', 2]" digits="0012" version="1.10" escaped=a\ b joined=a"b c"d # end
[all:vars]
has_java = False # 'all' is 'top' parent
text = no # comment
quoted_text = "a # b" # comment
map = {'a': 1, 'b': [None, 1.5]}
none = None
big = 99999999999999999999999
]]):host("h1").vars
  t.equal({ vars.quoted, vars.a, vars.b, vars.has_java }, { false, true, false, false })
  t.equal({ vars.list, vars.digits, vars.version }, { { "x", 2 }, "0012", "1.10" })
  t.equal({ vars.escaped, vars.joined, vars.text, vars.quoted_text }, { "a b", "ab cd", "no # comment", "a # b" })
  t.equal({ vars.map.a, vars.map.b[2], vars.none, vars.big }, { 1, 1.5, nil, "99999999999999999999999" })
  vars = yaml("all: {hosts: {h1: {a: no, b: Yes, c: 'no', d: [off, on], e: n, f: 0755, g: !!str no}}}\n")
    :host("h1").vars
  t.equal(vars, { a = false, b = true, c = "no", d = { false, true }, e = "n", f = "0755", g = "no" })
end)

test("a host that ssh does not reach hurts no other", function()
  local site = ini("localhost ansible_connection=local\nwin ansible_connection=winrm\nh1 ansible_connection=smart\n"
    .. "h2 ansible_connection=ansible.builtin.ssh\n")
  t.equal(#site:hosts(), 4)
  local ssh = require "ssh"
  t.raises("inventory.value", 'site:1:11: ansible_connection of "localhost" is "local"; for this machine use the module'
    .. " `local`", function() ssh.connect(site:host("localhost")) end)
  t.raises("inventory.value", 'site:2:5: ansible_connection of "win" is "winrm"; ssh does not reach it',
    function() ssh.connect(site:host("win")) end)
  for _, name in ipairs { "h1", "h2" } do t.equal(tostring(ssh.connect(site:host(name))), "<host " .. name .. ">") end
  local seen = {}
  local results = ssh.hosts(site:hosts(), { on_error = "collect" }):each(function(_, name) seen[#seen + 1] = name end)
  t.equal({ #results.failed }, { 2 })
  table.sort(seen)
  t.equal(seen, { "h1", "h2" })
end)

test("a template is refused where a host needs it", function()
  local site = yaml([[
all:
  vars: {ansible_become_password: "{{ vault_x }}", greeting: "{{ hello }}"}
  hosts:
    h1: {ansible_host: "{{ ansible_hostname }}.example"}
    h2: {ansible_password: "{{ vault_x }}"}
    h3: {mysql_port: "{{ port }}"}
]])
  t.raises("inventory.template", 'site:4:10: ansible_host of "h1" cannot be evaluated: ansible_hostname is a fact'
    .. "<*>write the value into the inventory",
    function() site:hosts() end)
  local h2, h3 = site:host("h2"), site:host("h3")
  t.equal({ h2.vars.greeting, h2.vars.ansible_become_password }, { "{{ hello }}", "{{ vault_x }}" })
  local message = 'site:5:10: ansible_password of "h2" cannot be evaluated: the variable vault_x is undefined; encrypt'
    .. " the value with ansible-vault, or use a reference such as command:PROGRAM"
  t.raises("inventory.template", message, function() return h2.password end)
  t.raises("inventory.template", message, function() require("ssh").connect(h2) end)
  t.equal(tostring(require("ssh").connect({ host = h2, password = ops.secret.from("env:HOME") })), "<host h2>")
  t.raises("inventory.template",
    'mysql_port of "h3" cannot be evaluated: the variable port is undefined; write the value into the inventory',
    function() require("mysql").connect(h3) end)
end)

test("what is encrypted is refused where a host needs it", function()
  local site = yaml("all:\n  vars:\n    x: !vault |\n      $ANSIBLE_VAULT;1.1;AES256\n      6162\n"
    .. "  hosts: {h1: {y: 1}}\n")
  local vars = site:host("h1").vars
  t.equal(vars.y, 1)
  t.raises("inventory.encrypted", 'site:3:5: x of "h1" is encrypted by ansible-vault; give its password with '
    .. "--vault-password-file", function() return vars.x end)
  refused(ini, "$ANSIBLE_VAULT;1.1;AES256\n6162\n", "inventory.encrypted", "site:1:1: the inventory is encrypted by "
    .. "ansible-vault; give its password with --vault-password-file")
end)

test("groups of one depth go by their priority, then by name", function()
  local text = "[a]\nh1\n[b]\nh1\n[c:children]\na\n[a:vars]\nx=a\n[b:vars]\nx=b\ny=b\n[c:vars]\ny=c\n"
  t.equal(ini(text):host("h1").vars, { x = "a", y = "c" })
  local flat = "[a]\nh1\n[b]\nh1\n[a:vars]\nx=a\n%s[b:vars]\nx=b\n"
  t.equal(ini(flat:format("")):host("h1").vars, { x = "b" })
  t.equal(ini(flat:format("ansible_group_priority=10\n")):host("h1").vars, { x = "a" })
  refused(ini, "[a:vars]\nansible_group_priority=high\n[a]\nh1\n", "inventory.value",
    'site:2:1: ansible_group_priority of the group "a" is "high"; expected a whole number')
end)

test("the arguments that Ansible gives ssh are followed", function()
  local function options(arguments, more)
    local host = ini("h1 " .. (more or "") .. "\n[all:vars]\nansible_ssh_common_args=" .. arguments .. "\n"):host("h1")
    return host.vars.ssh_options, host
  end
  t.equal(options("'-o ProxyJump=gw -C -q -J a,b'"), { "ProxyJump=gw", "ProxyJump=a,b" })
  t.equal(options([['-o ProxyCommand="ssh -W %h:%p gw"']]), { "ProxyCommand=ssh -W %h:%p gw" })
  t.equal(options([['-i "/my key" -oIdentitiesOnly=yes']]), { 'IdentityFile="/my key"', "IdentitiesOnly=yes" })
  t.equal(options("'-o ProxyJump=gw'", "ssh_options=IdentitiesOnly=yes"), { "IdentitiesOnly=yes", "ProxyJump=gw" })
  t.equal(ini("h1 ssh_options=ProxyJump=gw\n"):host("h1").vars.ssh_options, { "ProxyJump=gw" })
  t.equal(options([['-o "SetEnv A=1 B=2" -o SendEnv="C D"']]), { "SetEnv=A=1 B=2", "SendEnv=C D" })
  local _, host = options("'-p 2222 -o User=deploy -F site/config'")
  t.equal({ host.port, host.user, host.vars.ssh_config, host.vars.ssh_options }, { 2222, "deploy", "site/config" })
  _, host = options("'-p 2222 -l deploy'", "port=22 user=admin")
  t.equal({ host.port, host.user }, { 22, "admin" })
  local function refused_way(arguments, problem)
    _, host = options(arguments)
    t.raises("inventory.value", 'site:3:1: ansible_ssh_common_args of "h1": ' .. problem,
      function() require("ssh").connect(host) end)
  end
  refused_way("'gw'", '"gw" is not an ssh option')
  _, host = options("'-o ProxyJump={{ bastion }}'")
  t.raises("inventory.template", 'site:3:1: ansible_ssh_common_args of "h1" cannot be evaluated: the variable bastion'
    .. " is undefined; write the value into the inventory", function() require("ssh").connect(host) end)
  refused_way("'-W a:22'", "-W a:22 is not supported here; set the route with `via`, or in ~/.ssh/config")
  refused_way("'-p'", "missing value after -p")
  -- Who says the way in our words beside it is not asked for Ansible's.
  host = ini("gw\nh1 via=gw\n[all:vars]\nansible_ssh_common_args='-o ProxyJump={{ bastion }}'\n"):host("h1")
  t.equal({ host.via.name, host.vars.ssh_options, host.refused }, { "gw" })
  host = ini("h1 port=22\n[all:vars]\nansible_ssh_args='-o Port=2222'\n"):host("h1")
  t.raises("inventory.conflict",
    'site:3:1: ansible_ssh_args of "h1": Port=2222 conflicts with the variable for the same '
    .. "setting; keep one of the two", function() require("ssh").connect(host) end)
end)

-- Writes files below `folder` by their names, and an inventory "site" there.
local function site_with(folder, text, files)
  for name, content in pairs(files) do
    machine.write_file(folder .. "/" .. name, content, { mode = "0644", parents = true })
  end
  machine.write_file(folder .. "/site", text, { mode = "0644", parents = true })
  return inventory.load(folder .. "/site")
end

test("the files of group_vars and host_vars beside an inventory count, in Ansible's order", function()
  local site = site_with("order", "[db]\nh1 a=host z=host\n[site:children]\ndb\n[db:vars]\na=db\nb=db\nc=db\n", {
    ["group_vars/all.yml"] = "b: all files\nc: all files\nd: all files\nansible_user: deploy\n",
    ["group_vars/db/10-first.yml"] = "c: first\ne: first\n",
    ["group_vars/db/20-second"] = "{e: second}\n",
    ["group_vars/db/deeper/file.json"] = '{"f": true}',
    ["group_vars/db/backup.yml~"] = "f: backup\n",
    ["group_vars/db/.hidden.yml"] = "f: hidden\n",
    ["group_vars/db/note.txt"] = "f: note\n",
    ["group_vars/db.yml"] = "f: beside its folder\n",
    ["group_vars/other.yml"] = "a: [\n",
    ["host_vars/h1.yaml"] = "ansible_host: 127.9.0.41\nansible_port: 2222\nz: file\ng: no\n",
  })
  local host = site:host("h1")
  t.equal({ host.address, host.port, host.user }, { "127.9.0.41", 2222, "deploy" })
  t.equal(host.vars, { a = "host", b = "all files", c = "first", d = "all files", e = "second", f = true, z = "file",
    g = false })
end)

test("hosts in no group have the files of ungrouped", function()
  local site = site_with("ungrouped", "h1\n[web]\nw1\n", { ["group_vars/ungrouped.yml"] = "x: 1\n" })
  t.equal({ site:host("h1").vars.x, site:host("w1").vars.x, site:host("h1").groups }, { 1, nil, { "all" } })
end)

test("a file of variables that is wrong hurts the hosts that need it", function()
  local site = site_with("wrong", "[db]\ndb1\n[web]\nw1\n[app]\na1\n", {
    ["group_vars/db.yml"] = "$ANSIBLE_VAULT;1.1;AES256\n6162\n",
    ["group_vars/web"] = "a: [\n",
    ["host_vars/a1/vars.yml"] = "ansible_port: 2222\n",
    ["host_vars/a1/vault.yml"] = "$ANSIBLE_VAULT;1.1;AES256\n6162\n",
  })
  t.raises("inventory.encrypted",
    "wrong/group_vars/db.yml:1:1: the file is encrypted by ansible-vault and may have connection"
    .. ' settings for "db1"; give its password with --vault-password-file', function() site:host("db1") end)
  t.raises("data.syntax", "wrong/group_vars/web:2:1: flow sequence without a closing bracket",
    function() site:host("w1") end)
  local host = site:host("a1")
  t.equal({ host.port, host.encrypted }, { 2222, { "wrong/host_vars/a1/vault.yml" } })
  machine.chmod("wrong/group_vars/db.yml", "0666")
  t.raises("inventory.not_trusted", "everybody may write to wrong/group_vars/db.yml, so anybody could redirect"
    .. " connections;"
    .. " chmod o-w wrong/group_vars/db.yml", function() inventory.load("wrong/site") end)
end)

test("an inventory is read as editors save it", function()
  local function saved(text)
    return { "\u{feff}" .. text, (text:gsub("\n", "\r\n")), (text:gsub("\n", "\r")),
      "\255\254" .. text:gsub(".", "%0\0"), "\254\255" .. text:gsub(".", "\0%0") }
  end
  for _, text in ipairs(saved("[db]\ndb1 port=2222\n[db:vars]\nuser=admin\n")) do
    local host = ini(text):host("db1")
    t.equal({ host.port, host.user, host.groups }, { 2222, "admin", { "all", "db" } })
  end
  for _, text in ipairs(saved("db:\n  hosts:\n    db1: {port: 2222}\n  vars: {user: admin}\n")) do
    local host = inventory.parse(text):host("db1")
    t.equal({ host.port, host.user, host.groups }, { 2222, "admin", { "all", "db" } })
  end
  refused(ini, "d\0b\0001\0", "inventory.syntax", "site:1:2: <*>NUL byte<*>")
  refused(ini, "# caf\233\ndb1 x=caf\233\n", "inventory.syntax",
    "site:2:10: this byte is not valid UTF-8; save the file as UTF-8")
end)

test("a no-break space at the ends of a line is none; within a name or an address it is told", function()
  local host = ini("\u{a0}db1 port=2222\u{a0}\n[all:vars]\nuser\u{a0}=\u{a0}admin\n"):host("db1")
  t.equal({ host.port, host.user }, { 2222, "admin" })
  local problem = "<*>U+00A0<*>"
  refused(ini, "db1\u{a0}port=2222\n", "inventory.syntax", 'site:1:1: "db1\u{a0}port=2222": ' .. problem)
  refused(ini, "db1 a\u{a0}b=1\n", "inventory.syntax", 'site:1:5: "a\u{a0}b": ' .. problem)
  refused_host(ini, 'db1 address="10.0.0.1\u{a0}"\n', "inventory.value",
    'site:1:5: address of "db1" is "10.0.0.1\u{a0}": ' .. problem)
end)
