-- Finds out whether the body of Ensure:stopped has nothing to do, while its service still runs. That needs a trial call
-- of the body, so the body must consist of ready steps: any other code may need the stopped service, or may not be
-- called twice. Its bytecode shows that.
local native = ...

local difference = native.internal("ensure/resume/difference")
local text = native.internal("front/text")

local util = native.open_jit_util()

local idle_body = {}

local STEPS = text.words("file copy tree template directory link absent line block setting archive download user group"
  .. " package sysctl")

-- The opcodes of LuaJIT 2.1, from lj_bc.h.
local MOV, KSTR, UGET, TNEW, TDUP, GGET, TGETS, ITERC, ITERN = 18, 39, 45, 52, 53, 54, 57, 69, 70
--- USETV to USETP, FNEW, GSET, TSETM and TSETR
local FORBIDDEN = { [46] = true, [47] = true, [48] = true, [49] = true, [51] = true, [55] = true, [63] = true,
  [64] = true }
--- TSETV, TSETS and TSETB
local STORES = { [60] = true, [61] = true, [62] = true }
--- CALLM, CALL, CALLMT and CALLT
local CALLS = { [65] = true, [66] = true, [67] = true, [68] = true }

--- True if the function calls only ready steps, `ipairs`, `pairs` and the `format` of a literal, and assigns only to
--- its own variables and tables.
---@param fn function
---@return boolean
local function has_only_ready_steps(fn)
  ---@type table<integer, string?>  by register: what it holds
  local holds, has_step = {}, false
  for position = 1, (util.funcinfo(fn).bytecodes or 0) - 1 do
    local instruction, modes = util.funcbc(fn, position)
    local op, a = bit.band(instruction, 255), bit.band(bit.rshift(instruction, 8), 255)
    local b, c, d = bit.rshift(instruction, 24), bit.band(bit.rshift(instruction, 16), 255), bit.rshift(instruction, 16)
    if FORBIDDEN[op] or STORES[op] and holds[b] ~= "new table" then return false end
    if (op == ITERC or op == ITERN) and holds[a - 3] ~= "iterator" then return false end
    if CALLS[op] then
      if holds[a] ~= "step" and holds[a] ~= "pairs" and holds[a] ~= "format" then return false end
      has_step, holds[a] = has_step or holds[a] == "step", holds[a] == "pairs" and "iterator" or nil
    elseif op == TGETS then
      local key = util.funck(fn, -c - 1)
      holds[a] = holds[b] == "Ensure" and text.find(STEPS, key) and "step"
        or holds[b] == "literal" and key == "format" and "format" or nil
    elseif op == GGET then
      holds[a] = text.find({ "ipairs", "pairs" }, util.funck(fn, -d - 1)) and "pairs" or nil
    elseif op == UGET then
      holds[a] = getmetatable((select(2, native.get_upvalue(fn, d + 1)))) == "Ensure" and "Ensure" or nil
    elseif bit.band(modes, 7) == 1 then  -- A is its destination
      holds[a] = op == MOV and holds[d] or op == KSTR and "literal" or (op == TNEW or op == TDUP) and "new table" or nil
    end
  end
  return has_step
end

--- True if all steps of the body have reached their goals. It changes nothing, and records no step.
---@param path string  of the block
---@param body function
---@return boolean
function idle_body.is_idle(path, body)
  if not has_only_ready_steps(body) then return false end
  local trials, fiber = native.internal("ensure/resume/record").trials, native.fiber()
  trials[fiber] = function(key, goals)
    local step = setmetatable({ path = path .. "/" .. key }, native.internal("ensure/step_memory"))
    for _, goal in ipairs(goals) do
      if not difference.is_none(difference.probe(goal.check, step)) then error(idle_body, 0) end
    end
    return { changed = false, path = step.path }
  end
  -- The real call of the body raises any other error again.
  local ok, failure = native.pcall(body)
  trials[fiber] = nil
  if not ok and native.is_stop(failure) then error(failure, 0) end
  return ok
end

return idle_body
