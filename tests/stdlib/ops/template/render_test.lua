-- What differential_slow_test.sh cannot compare with Jinja: Lua's values, secrets, Ansible's filters, errors, limits.
local data, machine, ops = require "data", require "local", require "ops"
local t = require "testing"
local render, test = ops.template.render, t.test

test("Lua's values", function()
  local vars = { v = { z = ops.null, id = ops.int64("9007199254740993"), list = data.list {}, map = {}, [80] = false } }
  t.equal(render("{{ v }}|{{ v.z }}", vars), "{80: False, 'id': 9007199254740993, 'list': [], 'map': {}, 'z': None}|")
  t.equal(render("{{ a }}", setmetatable({ unused = print }, { __index = { a = 1 } })), "1")
end)

test("a float between two shortest texts gets the even one", function()
  t.equal(render("{{ 1325000000000199.25 }} {{ 2 ** -25 }}"), "1325000000000199.2 2.9802322387695312e-08")
end)

test("a template does not change the script's tables", function()
  local vars = { list = { 1 } }
  t.equal(render("{{ list.append(2) }}{{ list }}", vars), "[1, 2]")
  t.equal(vars, { list = { 1 } })
end)

test("braces in a variable stay text, unless expand is set", function()
  local vars = { a = "{{ b }}", b = "{{ [1] + [2] }}", c = "x{{ missing }}", off = "{% if 1 %}False{% endif %}" }
  t.equal(render("{{ a }}", vars), "{{ b }}")
  t.equal(render("{{ a | sum }} {{ c | default('-') }} {{ not off }}", vars, { expand = true }), "3 - True")
  t.raises("template.value", "line 1: in the variable a: the variable a refers to itself; rename one of the two",
    function() render("{{ a }}", { a = "{{ a }}" }, { expand = true }) end)
end)

test("random with a seed has the results of Python's random.Random", function()
  local seeds = { "web1", "db-2.example.org", ("é"):rep(70), "", 7 }
  t.equal(render("{% for seed in seeds %}{{ 59 | random(seed=seed) }} {% endfor %}", { seeds = seeds }),
    "52 45 28 29 20 ")
  t.equal(render("{{ 100 | random(10, 5, 'web1') }} {{ 'abcde' | list | random(seed='web1') }}"), "60 c")
  t.raises("template.unsupported", nil, function() render("{{ 59 | random }}") end)
  t.raises("template.value", "line 1: random has nothing to choose from",
    function() render("{{ [] | random(seed=1) }}") end)
end)

test("a variable that prints a list or dict is that value, as in ansible-core 2.14", function()
  local function expanded(text, a) return render(text, { a = a }, { expand = true }) end
  t.equal(expanded("{{ a | sum }}", "{% set all = [1] %}{% set _ = all.append(2) %}{{ all }}\n"), "3")
  for text, expected in pairs {
    ['{"on": true, "n": {{ 1 }}}'] = "{'on': True, 'n': 1}",
    ['["true", {{ 1 }}]'] = "['true', 1]",
    ['[{% for i in [1, 2] %}{"a": -{{ i }}, "b": null},{% endfor %}]\n'] =
      "[{'a': -1, 'b': None}, {'a': -2, 'b': None}]",
    ['{"a": {{ [1] | to_json }}}'] = "{'a': [1]}",
    ["{{ [true] | to_json }}\n"] = "[true]\n",
    ["{% raw %}{{ .Status }}{% endraw %}"] = "{{ .Status }}",
    ["[{{ 'web' }}]"] = "[web]",
    ["[{{ '::1' }}]:80"] = "[::1]:80",
  } do t.equal(expanded("{{ a }}", text), expected) end
  for _, text in ipairs { '{"a", {{ 1 }}}', '["a\n{{ 1 }}"]', '["a"][{{ 0 }}]',
    "{% if 1 %}{{ [1] | to_json }}{% else %}{{ 2 }}{% endif %}" } do
    t.raises("template.unsupported", nil, function() expanded("{{ a }}", text) end)
  end
end)

test("the result is a secret only if the template has used one", function()
  local vars = { db = { user = "shop", password = ops.secret.hide("hunter2") } }
  t.equal(render("{{ db.user }}", vars), "shop")
  local text = render("{{ db.password | b64encode }}", vars)
  t.equal(type(text), "userdata")
  machine.write_file("out", text)
  t.equal(machine.read_file("out"), "aHVudGVyMg==")
  t.raises("template.undefined", "line 1: the dict has no item ***; define it, or use the filter default",
    function() render("{{ db[db.password] }}", vars) end)
end)

test("a byte order mark, CRLF and UTF-16 give the same text", function()
  local text = "{% if 1 %}\na\n{% endif %}\nb\n"
  for _, saved in ipairs { text, "\u{feff}" .. text:gsub("\n", "\r\n"), "\255\254" .. text:gsub(".", "%0\0") } do
    t.equal(render(saved), "a\nb\n")
  end
  t.raises("data.syntax", "x:2:1: <*>not UTF-8<*>",
    function() render("\n\xe4 ", nil, { file = "x" }) end)
end)

test("Ansible's filters and tests", function()
  for expression, expected in pairs {
    ["ansible_managed | comment"] = "#\n# Ansible managed\n#",
    ["'a\n\nb' | comment('xml')"] = "<!--\n -\n - a\n -\n - b\n -\n-->",
    ["['Yes', 'no', 1, 2] | map('bool') | list"] = "[True, False, True, False]",
    ["0 | ansible.builtin.ternary(missing, false)"] = "False",
    ["{'a': {'b': 1}} | combine({'a': {'c': 2}}, recursive=true)"] = "{'a': {'b': 1, 'c': 2}}",
    ["{'a': {'b': 1}} | combine({'a': 2}) | dict2items"] = "[{'key': 'a', 'value': 2}]",
    ["[{'key': 'a', 'value': 2}] | items2dict"] = "{'a': 2}",
    ["[1, [none, [2]]] | flatten, [[[2]]] | flatten(1)"] = "([1, 2], [[2]])",
    ["[2, 1] | union([3, 1]), [2, 1, 2] | difference([1]), [2, 1] | intersect([1])"] = "([2, 1, 3], [2], [1])",
    ["['a'] | map('extract', {'a': {'b': 7}}, 'b') | list"] = "[7]",
    ["'1.10' is version('1.9', '>'), '1.0' is version('1.0.0', 'ge'), [1] is contains 1"] = "(True, False, True)",
    ["['', 'ab', 'abc'] | map('b64encode') | join(' ')"] = " YWI= YWJj",
  } do
    t.equal(render("{{ " .. expression .. " }}"), expected)
  end
end)

test("an error names the file and the line", function()
  local in_lua = " is not supported; compute the value in Lua and pass it as a variable"
  for text, expected in pairs {
    ["a\n{{ port.a }}"] = { "undefined", "2: the variable port is undefined; define it, or use the filter default" },
    ["{% if 0 %}\n{% elif {}.a %}{% endif %}"] =
      { "undefined", "2: the dict has no item 'a'; define it, or use the filter default" },
    ["{% if 0 %}\n{{ 1 | ipaddr }}{% endif %}"] = { "unsupported", "2: the filter ipaddr" .. in_lua },
    ["{{ lookup('file', 'a') }}"] = { "unsupported", "1: the lookup file outside of a template file" .. in_lua },
    ["{{ lookup('pipe', 'date') }}"] = { "unsupported", "1: the lookup pipe" .. in_lua },
    ["{{ '7' | int(base=8) }}"] = { "unsupported", "1: the argument base of int" .. in_lua },
    ["{{ 'ä' | upper }}"] = { "unsupported", "1: changing or ignoring the case of letters outside ASCII" .. in_lua },
    ["{{ 2 ** 60 }}"] = { "unsupported", "1: arithmetic with integers from 2^53 on" .. in_lua },
    ["{% import 'a' as a %}"] =
      { "unsupported", "1: the statement import is not supported; use if, for, set, macro, block, include and raw" },
    ["\n{% for a in b %}\n\n"] = { "syntax", "2: this for is not closed; add {% endfor %}" },
    ["{{ a\n\n\n"] = { "syntax", "1: this tag is not closed; add }}" },
    ["{{ .Name }}"] = { "syntax", "1: expected an expression, found '.'" },
    ["${#list}"] = { "syntax", "1: this comment is not closed; add #}, or write a literal {# as {{ '{#' }}" },
    ["{{ '1' < 2 }}"] = { "value", "1: cannot compare string with integer; convert one with the filter int or string" },
  } do
    t.raises("template." .. expected[1], "x.j2:" .. expected[2], function() render(text, {}, { file = "x.j2" }) end)
  end
end)

test("what is too large or never ends is refused", function()
  local circle = {}
  circle[1] = circle
  for _, text in ipairs { "{{ 'a' * 10 ** 9 }}", "{{ range(10 ** 9) }}", "{{ circle }}",
    "{% macro m() %}{{ m() }}{% endmacro %}{{ m() }}", "{{ " .. ("("):rep(20000) .. " }}" } do
    t.raises("template.limit", nil, function() render(text, { circle = circle }) end)
  end
end)
