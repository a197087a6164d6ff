-- The filters and tests for regular expressions. The expected texts are those of ansible-core 2.14.
local ops = require "ops"
local t = require "testing"
local render, test = ops.template.render, t.test

local CASES = {
  { [[{{ 'web-01.example' | regex_replace('^(\\w+)-(?P<n>\\d+)\\..*$', '\\g<n>:\\1') }}]], "01:web" },
  { [[{{ 'abxd' | regex_replace('x*', '-') }}]], "-a-b--d-" },
  { [[{{ 'äÖ' | regex_replace('ö|(z)', '<\\1>', ignorecase=true) | regex_replace('', '.') }}]], ".ä.<.>." },
  { [[{{ 'a\nb\n' | regex_replace('^', '#', multiline=true) }}]], "#a\n#b\n#" },
  { [[{{ 'a\n' | regex_replace('a\\Z', 'b') }}|{{ 'aaa' | regex_replace('^a{,2}', '\\t\\.') }}]], "a\n|\t\\.a" },
  { [[{{ 8080 | regex_replace('0') }}]], "88" },
  { [[{{ 'v1.22' | regex_search('\\d+') }} {{ 'v' | regex_search('\\d') is none }}]], "1 True" },
  { [[x{{ 'v1.22' | regex_search('(\\d+)\\.(?P<minor>\\d+)(-rc)?', '\\g<minor>', '\\1', '\\3') }}]],
    "x['22', '1', None]" },
  { [[x{{ 'a=1 b=' | regex_findall('(\\w)=(\\d)?') }} {{ 'a1b22' | regex_findall('\\d+') }}]],
    "x[('a', '1'), ('b', '')] ['1', '22']" },
  { [[{{ 'a.b-c d_/(' | regex_escape }} {{ 'a.b(' | regex_escape('posix_basic') }}]], [[a\.b\-c\ d_/\( a\.b(]] },
  { [[{{ 'ab' is match('b') }} {{ 'ab' is search('b') }} {{ ['db1', 'web'] | select('regex', '^d') | list }}]],
    "False True ['db1']" },
}

test("the results of Ansible", function()
  for _, case in ipairs(CASES) do t.equal(render(case[1]), case[2]) end
end)

test("mistakes", function()
  t.raises("template.value", "line 1: the regular expression is invalid at offset 2: missing closing parenthesis",
    function() render("{{ 'a' | regex_search('(a') }}") end)
  t.raises("template.value", "line 1: a reference names a group that the regular expression does not have",
    function() render([[{{ 'a' | regex_replace('b', '\\1') }}]]) end)
end)

test("an expression that backtracks without end is stopped", function()
  t.raises("template.limit", "line 1: the regular expression is too complex for this text: match limit exceeded",
    function() render("{{ text is match('(a+)+$') }}", { text = ("a"):rep(50) .. "b" }) end)
end)
