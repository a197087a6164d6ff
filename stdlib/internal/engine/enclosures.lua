-- The locks, deadlines and guards around a step. A rollback runs after their blocks have ended, so it enters them again
-- around the step's undo.
local native = ...

local frames = native.internal("process/frame")

local raw_pcall, raw_error = native.pcall, error

--- One block around a step. It has the fields of a lock, or `seconds`, `guard` or `check`.
---@class procedure.Enclosure
---@field outer procedure.Enclosure? the next block around this one
---@field key string? identifies a lock: its servers and its path
---@field take (fun(body: fun(lock: table): ...): ...)? runs `body` while the lock is held
---@field lock table? what the script's function got, such as the token
---@field seconds number? the length of a deadline
---@field guard (fun(body: function, ...): ...)? runs `body` under a guard with `in_rollback`
---@field check procedure.Check? any other guard; a rollback evaluates it only before a restart

local enclosures = {}

--- key -> the lock, while the rollback holds it
---@type table<string, table>
local held = {}

--- The blocks with this field, outermost first.
---@param innermost procedure.Enclosure?
---@param field "key"|"seconds"|"guard"
---@return procedure.Enclosure[]
local function with_field(innermost, field)
  local list, block = {}, innermost
  while block do
    if block[field] then table.insert(list, 1, block) end
    block = block.outer
  end
  return list
end

--- Runs fn(lock) under a lock of a binding. An undo that takes a lock of its step itself gets the one that is held.
---@param key string
---@param take fun(body: fun(lock: table): ...): ...
---@param fn fun(lock: table): ...
---@return any ...
function enclosures.lock(key, take, fn)
  if held[key] then return fn(held[key]) end
  return take(function(lock) return frames.enclosed({ key = key, take = take, lock = lock }, fn, lock) end)
end

--- Calls `fn` within the deadlines of a step. Each one has its full length again.
---@param innermost procedure.Enclosure?
---@param fn function
function enclosures.within_deadlines(innermost, fn)
  local shortest
  for _, block in ipairs(with_field(innermost, "seconds")) do
    shortest = math.min(shortest or math.huge, block.seconds)
  end
  if shortest then native.internal("waiting").deadline(shortest, fn) else fn() end
end

--- Calls fn(...) under those guards of a step that apply to its undo.
---@param innermost procedure.Enclosure?
---@param fn function
---@param ... any
---@return any ...
function enclosures.guarded(innermost, fn, ...)
  if not innermost then return fn(...) end
  if not innermost.guard then return enclosures.guarded(innermost.outer, fn, ...) end
  return enclosures.guarded(innermost.outer, innermost.guard, fn, ...)
end

--- The locks of a list of undos.
---@class procedure.LockNeeds
---@field [integer] procedure.Enclosure[] the locks of each undo, outermost first
---@field last table<string, integer> key -> the last undo that needs the lock

--- The last undo of the span that begins at `first`. Locks are held by nested calls, so a span includes all undos of
--- every lock that is taken inside it.
---@param needs procedure.LockNeeds
---@param first integer
---@return integer
local function end_of_span(needs, first)
  local last, i = first, first
  while i <= last do
    for _, block in ipairs(needs[i]) do
      if not held[block.key] then last = math.max(last, needs.last[block.key]) end
    end
    i = i + 1
  end
  return last
end

---@param locks procedure.Enclosure[]
---@return procedure.Enclosure?
local function first_not_held(locks)
  for _, block in ipairs(locks) do
    if not held[block.key] then return block end
  end
end

--- `wanted`, or a lock that the run took around it for an undo of the span. Another order could deadlock with a run.
---@param needs procedure.LockNeeds
---@param first integer
---@param last integer
---@param wanted procedure.Enclosure
---@return procedure.Enclosure
local function lock_to_take(needs, first, last, wanted)
  for i = first, last do
    for _, block in ipairs(needs[i]) do
      if block.key == wanted.key then wanted = first_not_held(needs[i]) or wanted end
    end
  end
  return wanted
end

---@param block procedure.Enclosure
---@param body function
local function hold(block, body)
  block.take(function(lock)
    held[block.key] = lock
    local ok, failure = raw_pcall(body)
    held[block.key] = nil
    if not ok then raw_error(failure, 0) end
  end)
end

---@param needs procedure.LockNeeds
---@param first integer
---@param last integer
---@param undo fun(index: integer)
local function run_span(needs, first, last, undo)
  local i = first
  while i <= last do
    local missing, from, to = first_not_held(needs[i]), i, i
    if missing then
      to = end_of_span(needs, from)
      hold(lock_to_take(needs, from, to, missing), function() run_span(needs, from, to, undo) end)
    else
      -- An undo may use the `lock` of its script, whose token has to be that of the present holder.
      for _, block in ipairs(needs[i]) do
        for name, value in pairs(held[block.key]) do block.lock[name] = value end
      end
      undo(i)
    end
    i = to + 1
  end
end

--- Calls `undo` for each entry in order, with the locks of its step held. A lock is taken once: before the first undo
--- that needs it, and it is kept until the last one has ended.
---@generic Entry
---@param entries Entry[] each has the field `enclosure`: the innermost block around its step, or nil
---@param undo fun(entry: Entry)
function enclosures.each_with_locks(entries, undo)
  ---@type procedure.LockNeeds
  local needs = { last = {} }
  for i, entry in ipairs(entries) do
    needs[i] = with_field(rawget(entry, "enclosure"), "key")
    for _, block in ipairs(needs[i]) do needs.last[block.key] = i end
  end
  run_span(needs, 1, #entries, function(index) undo(entries[index]) end)
end

return enclosures
