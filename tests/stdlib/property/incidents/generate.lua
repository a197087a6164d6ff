-- Random incidents, as data: a procedure, the fault of its first run, and what the operator does then.
--
--   { hosts =, body = { node, ... }, fault =, actions = { { kind =, pick =, fault = }, ... }, ending =,
--     auto_rollback =, forbid_skips = }
--
-- Every node has a unique `id`, which is its name in the procedure. Steps outside of a fan-out work on the host "lb".
--
--   file, line, secret, template, copy, link, directory, absent   ready steps, with `path` and `value`
--   own           a step that creates `path`; `done`, `undo` and `repeatable` are booleans
--   hooks         `before`, `after` or `replace` of a step: an own step that site.lua adds
--   handler       body; `undo`: it has its own
--   guard         body, in_rollback
--   maintenance   body; a step sets a flag first, and a clean-up removes it
--   each, rolling body, width, max_fail; `connects`: an item contacts its host outside of any step
--   no_return     the point of no return
local model = require "stdlib.property.incidents.model"
local seeded = require("stdlib.property.generate").random
local shrink = require "stdlib.property.shrink"

local generate = {}

local SIGNALS = { "INT", "INT-twice", "TERM-after", "HUP-before", "KILL-before", "KILL-after" }
local FAILURES = { "fail-before", "fail-after", "die-before", "die-after", "pause", "unhealthy" }
local ACTIONS = { "resume", "rollback", "cleanup", "skip host", "skip host in rollback", "skip step",
  "interrupt resume", "interrupt rollback", "rollback without backups", "edit template", "edit file", "one-liner",
  "script", "other procedure", "run again", "abandon", "repair" }
local AFTER_DEATH = { "skip host", "skip host in rollback", "rollback", "repair" }
generate.ACTIONS, generate.FAULTS = ACTIONS, { "unreachable", unpack(SIGNALS) }
for _, kind in ipairs(FAILURES) do table.insert(generate.FAULTS, kind) end

local function chance(g, percent) return g.random(100) <= percent end

local function new_node(g, kind, fields)
  g.last = g.last + 1
  fields.kind, fields.id = kind, ("s%02d"):format(g.last)
  return fields
end

local function own_step(g, directory)
  local node = new_node(g, "own", { done = chance(g, 60), undo = chance(g, 85) })
  node.path, node.repeatable = directory .. node.id, directory == "" and node.done and chance(g, 50)
  return node
end

local function content_step(g, path)
  return new_node(g, g.random { "file", "line", "template" }, { path = path, value = g.random(2) })
end

-- Each returns steps that succeed from every state, because a new run may follow an abandoned one.
local STEPS = {
  function(g) return content_step(g, "conf") end,
  function(g) return content_step(g, g.random { "conf", "extra" }) end,
  function(g) return new_node(g, "template", { path = g.random { "conf", "extra" } }) end,
  function(g) return new_node(g, "secret", { path = "conf" }) end,
  function(g) return new_node(g, "copy", { path = "extra" }), content_step(g, "conf") end,
  function(g) return new_node(g, "link", { path = "current", value = g.random(2) }) end,
  function(g) return new_node(g, "absent", { path = g.random { "extra", "current" } }) end,
  function(g) return own_step(g, "") end,
  function(g) return own_step(g, "") end,
  function(g)
    return new_node(g, "absent", { path = "data" }), new_node(g, "directory", { path = "data" }),
      chance(g, 60) and own_step(g, "data/") or content_step(g, "data/rows")
  end,
}

local function enclosure(g, kind, body)
  local node = new_node(g, kind, { body = body })
  if kind == "guard" then node.in_rollback = chance(g, 50) end
  -- Without an `undo`, the effect log would not show where an automatic rollback begins.
  if kind == "handler" then node.undo = g.auto_rollback or chance(g, 30) end
  if kind == "maintenance" then node.ready, node.deletes = chance(g, 50), chance(g, 50) end
  return node
end

local function new_body(g, size, depth)
  local body = {}
  while size > 0 do
    if depth < 2 and chance(g, 45) then
      local inner = g.random(size)
      local kind = g.random { "handler", "handler", "guard", "maintenance" }
      body[#body + 1], size = enclosure(g, kind, new_body(g, inner, depth + 1)), size - inner
    else
      for _, step in ipairs { g.random(STEPS)(g) } do
        if chance(g, 12) then step[g.random(model.HOOKS)] = own_step(g, "") end
        body[#body + 1], size = step, size - 1
      end
    end
  end
  return body
end

local function fan_out(g, size)
  local width = g.random { 1, 1, 2 }
  g.is_parallel = g.is_parallel or width > 1
  return new_node(g, g.random { "each", "rolling" }, { body = new_body(g, size, 0), width = width,
    max_fail = g.random { 0, 0, 1 }, connects = chance(g, 40) })
end

local function procedure(g)
  local body = chance(g, 25) and new_body(g, 1, 1) or {}
  body[#body + 1] = fan_out(g, g.random { 1, 2, 2, 3 })
  if chance(g, 15) then body = { enclosure(g, "handler", body) } end
  if chance(g, 35) then
    if chance(g, 55) then body[#body + 1] = new_node(g, "no_return", {}) end
    body[#body + 1] = chance(g, 50) and fan_out(g, 1) or content_step(g, "conf")
  end
  return chance(g, 25) and { enclosure(g, "maintenance", body) } or body
end

-- A second signal kills the commands of other items before they are in the effect log.
local function signal(g)
  local kind = g.random(SIGNALS)
  return kind == "INT-twice" and g.is_parallel and "INT" or kind
end

-- Late changes are preferred: there is more to repeat or to undo.
local function first_fault(g, case)
  local _, changes = model.goal(model.steps(case), model.first_files(case), 1, function() return 1 end)
  if #changes == 0 or chance(g, 8) then return nil end
  local step = changes[math.max(g.random(#changes), g.random(#changes))]
  local kind = chance(g, 25) and signal(g) or g.random(FAILURES)
  if kind == "unhealthy" then
    kind = "fail-after"
    for i = #changes, 2, -1 do
      if changes[i].guards[1] and changes[i - 1].host == changes[i].host then
        kind, step = "unhealthy", changes[i - 1]
      end
    end
  end
  return ("%s %s %s 1"):format(kind, step.host, step.id)
end

local function new_action(g, kinds)
  local action = { kind = g.random(kinds), pick = g.random(3600) }
  if action.kind:find("^interrupt") then
    action.fault = ("%s * %s %d"):format(signal(g), g.random { "*", "s*" }, g.random(3))
  elseif chance(g, 30) then
    action.fault = ("%s * s* %d"):format(g.random(FAILURES), g.random(3))
  end
  return action
end

function generate.case(seed)
  local g = { random = seeded(seed), last = 0 }
  g.auto_rollback = chance(g, 10)
  local case = { hosts = { "web1", "web2", chance(g, 25) and "web3" or nil }, body = procedure(g), actions = {},
    auto_rollback = g.auto_rollback, forbid_skips = chance(g, 8), ending = g.random { "resume", "rollback" } }
  case.fault = first_fault(g, case)
  local is_dead = case.fault and case.fault:find("^die")
  for i = 1, g.random(5) do
    local changes_by_hand = i == 1 and chance(g, 30) and { "edit template", "edit file", "other procedure" }
    case.actions[i] = new_action(g, is_dead and chance(g, 40) and AFTER_DEATH or changes_by_hand or ACTIONS)
  end
  return case
end

--- Every case that is smaller by one thing.
function generate.smaller(case)
  local list = {}
  local function variant()
    list[#list + 1] = shrink.copy(case)
    return list[#list]
  end
  for i = #case.actions, 1, -1 do table.remove(variant().actions, i) end
  for i = 1, #case.hosts > 1 and #case.hosts or 0 do table.remove(variant().hosts, i) end
  for number, body in ipairs(shrink.bodies(case.body, {})) do
    local function same_body() return shrink.bodies(variant().body, {})[number] end
    for i, node in ipairs(body) do
      table.remove(same_body(), i)
      if node.body and not node.width then
        local outer = same_body()
        for j, inner in ipairs(table.remove(outer, i).body) do table.insert(outer, i + j - 1, inner) end
      end
      if node.width == 2 then same_body()[i].width = 1 end
      for _, field in ipairs { "connects", unpack(model.HOOKS) } do
        if node[field] then same_body()[i][field] = nil end
      end
    end
  end
  for _, field in ipairs { "fault", "auto_rollback", "forbid_skips" } do
    if case[field] then variant()[field] = nil end
  end
  return list
end

return generate
