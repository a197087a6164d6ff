-- Loads the decision from its source, so that a test can change a rule. The functions on sets of GTIDs are the real
-- ones behind a cache, and those on lists do not check their arguments: both would take most of the time.
local machine, mysql, t = require "local", require "mysql", require "testing"

local rules = {}

local function cached(fn)
  local results = {}
  return function(set, other)
    local known = results[set]
    if not known then
      known = {}
      results[set] = known
    end
    known[other] = known[other] or fn(set, other)
    return known[other]
  end
end

local FAST = {
  mysql = { gtid_union = cached(mysql.gtid_union), gtid_subtract = cached(mysql.gtid_subtract) },
  ["ops.list"] = {
    map = function(list, fn)
      local results = {}
      for i = 1, #list do
        results[i] = fn(list[i])
        assert(results[i] ~= nil, "ops.list.map: the function returned nil")
      end
      return results
    end,
    filter = function(list, fn)
      local kept = {}
      for i = 1, #list do
        if fn(list[i]) then kept[#kept + 1] = list[i] end
      end
      return kept
    end,
    contains = function(list, value)
      for i = 1, #list do
        if list[i] == value then return true end
      end
      return false
    end,
  },
}

--- Returns `decide`. `mutation`: { file = "failover", old = TEXT, new = TEXT } replaces a text in a file of rules.
function rules.load(mutation)
  local loaded = setmetatable({}, { __index = FAST })
  local function load_module(name)
    local is_rule = name:find("^mysql_ha%.lib%.decision") or name == "mysql_ha.lib.salvage.failed_logs"
      or name == "mysql_ha.lib.salvage.sets"
    if not loaded[name] and not is_rule then return require(name) end
    if loaded[name] then return loaded[name] end
    local path = name:gsub("%.", "/") .. ".lua"
    local source = machine.read_file(t.path("../scripts/" .. path))
    if mutation and name == "mysql_ha.lib.decision." .. mutation.file then
      local first, last = source:find(mutation.old, 1, true)
      assert(first and not source:find(mutation.old, last, true), path .. " must have exactly one " .. mutation.old)
      source = source:sub(1, first - 1) .. mutation.new .. source:sub(last + 1)
    end
    loaded[name] = assert(loadstring("local require = ...; " .. source, "@" .. path))(load_module)
    return loaded[name]
  end
  local real = require "mysql_ha.lib.transactions"
  local lacking = setmetatable({}, { __index = function(by_id, id)
    by_id[id] = cached(function(set, other) return real.lacking(set, id, other) end)
    return by_id[id]
  end })
  loaded["mysql_ha.lib.transactions"] = setmetatable({ reaches = cached(real.reaches),
    lacking = function(set, id, other) return lacking[id](set, other) end }, { __index = real })
  return load_module("mysql_ha.lib.decision").decide
end

return rules
