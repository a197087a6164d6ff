-- Texts that would take minutes or gigabytes are refused, and a deadline stops the parser.
local keepalived = require "keepalived"
local ops = require "ops"
local t = require "testing"
local test = t.test

test("texts that are too large", function()
  local too_large = "the text is too large, with what its definitions and includes add"
  for _, case in ipairs {
    { ("~SEQ(i,1,100000) x\n"):rep(20000), "2:1: definitions, sequences and includes make more than 100000 lines" },
    { "~SEQ(a,1,999) ~SEQ(b,1,999) x\n", "1:1: definitions, sequences and includes make more than 100000 lines" },
    { ("x\n"):rep(20e6), "500001:1: there are more than 500000 statements" },
    { "# zeros\n" .. ("\0\n"):rep(1e6), "500002:1: there are more than 500000 statements" },
    { ("x "):rep(1e6), "1:1: the line is longer than 1 MiB" },
    { "~SEQ(i,1,9999) " .. ("x "):rep(5000), "1:1: " .. too_large },
    { "$A=$A\n~SEQ(i,1,99999) x $A\n", "2:1: " .. too_large },
  } do
    for _, read in ipairs { keepalived.from_conf, keepalived.edit_conf } do
      t.raises("data.limit", "k.conf:" .. case[2], function() read(case[1], { file = "k.conf" }) end)
    end
  end
end)

test("a deadline stops the parser", function()
  -- Each line is compared with every file, which takes minutes in all.
  local files = {}
  for i = 1, 2000 do files["/k/" .. i] = "" end
  local text = ("include /k/none{a,b,c,d}{a,b,c,d}{a,b,c,d}\n"):rep(9000)
  for _, read in ipairs { keepalived.from_conf, keepalived.edit_conf } do
    local ok, failure = pcall(ops.deadline, "100ms", read, text, { files = files })
    t.equal({ ok, failure.code }, { false, "deadline.exceeded" })
  end
end)
