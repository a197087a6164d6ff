local t, promql = require "ops.test", require "everyday.lib.promql"

for query, expected in pairs {
  ["up"] = { 0, "up" },
  ['sum by (job) (rate(a{b="[9h]"}[1m30s])) / on (job) group_left (c) d{e="}"} # f[2h]'] = { 90, 'd{e="}"}' },
  ["sum(a) without (b) or vector(0) * 1e3"] = { 0, "a" },
  ["max_over_time(rate(a[1m])[5m:10s])"] = { 360 },
  ["max_over_time(a[5m:])"] = { 300, "a" },
  ["rate(a[1m]) / rate(a[1h] offset 1d) + b @ 100"] = { 60 },
  ['job:errors:rate5m{a="b"}'] = { 300, 'job:errors:rate5m{a="b"}' },
  ['{__name__="a"} > bool 1'] = { 0, '{__name__="a"}' },
  ["count(a > 1)"] = { 0, "a" },
} do
  t.test("the window and the instant selectors of " .. query, function()
    t.equal(promql.reads(query), { window = expected[1], selectors = { unpack(expected, 2) }, filters = false })
  end)
end

t.test("an outermost comparison is found", function()
  for _, query in ipairs { "a < 1", '(a{b="c"} == 1)', "(a) != (b)" } do t.truthy(promql.reads(query).filters) end
end)

t.test("a variable stays text", function()
  t.equal(promql.expand([[a{b="$x:1", c=~'$x|$y', d!~`$x\d`}]], { x = 'e."' }),
    [[a{b="e.\x22:1", c=~'e\x5c.\x22|$y', d!~"e\x5c.\x22\\d"}]])
end)
