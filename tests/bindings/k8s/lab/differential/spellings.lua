-- Values of YAML in a custom resource that takes anything.
local data = require "data"
local support = require "bindings.k8s.lab.support"
local t = require "testing"

local WORDS = { "y", "Y", "yes", "Yes", "YES", "yEs", "n", "N", "no", "No", "NO", "on", "On", "ON", "oN", "off", "Off",
  "OFF", "true", "True", "TRUE", "tRue", "false", "~", "null", "Null", "nULL", "2001-02-03", "2001-02-03T04:05:06Z",
  "1:30", "1.2.3", "1Gi", "500m", "9007199254740993", "9_007_199_254_740_993", "=", "a b", "größe", "+", "0x", "1e" }
local PIECES = { "0", "0", "1", "7", "8", "12", "644", "_", "_", ".", "e1", "E-2", "x", "f", "b", "o" }

local function word(random)
  if random.one_in(3) then return random.pick(WORDS) end
  local text = random.pick { "", "", "", "-", "+" } .. random.pick { "0", "0", "1", "9", ".5", "0x", "0b", "0o", "0X" }
  for _ = 2, random.number(4) do text = text .. random.pick(PIECES) end
  -- Larger exponents leave the range in which both sides write a number alike.
  return text:find("[eE]%-?%d[%d_]") and word(random) or text
end

local STYLES = { "%s", "%s", "%s", "%s", "'%s'", '"%s"', "!!str %s", "[%s]", "{k: %s }", "%s # comment", "|\n    %s",
  ">-\n    %s", "\n    - %s", "{<<: {k: %s }, m: 1}" }

return function(random, size)
  support.in_namespace(function(cluster, namespace)
    local written, lines = {}, { "spec:" }
    for i = 1, size.scalars do
      written[i] = random.pick(STYLES):format(word(random))
      lines[i + 1] = ("  v%d: %s"):format(i, written[i])
    end
    local spec = table.concat(lines, "\n") .. "\n"
    cluster:create(support.free_form(cluster, "ours") .. spec)
    support.kubectl(namespace, { "create", "-f", "-" }, { stdin = support.free_form(cluster, "theirs") .. spec })
    local ours = support.stored(namespace, "blob", "ours").spec
    local theirs = support.stored(namespace, "blob", "theirs").spec
    local differences = {}
    for i, text in ipairs(written) do
      local one, other = data.to_json { ours["v" .. i] }, data.to_json { theirs["v" .. i] }
      if one ~= other then differences[#differences + 1] = ("%s is %s, for kubectl %s"):format(text, one, other) end
    end
    t.equal(differences, {})
  end)
end
