-- Requests for names that only a server knows. Tab waits for them only briefly. They continue while the person types,
-- so the next Tab has the answer of a slow server.
local native = ...

local waiting = native.internal("waiting")

--- Seconds that one Tab waits for all its requests, and that a request may take.
local LONGEST_WAIT, LONGEST_REQUEST = 0.12, 20
local MOST_ANSWERS = 100

local requests = {}

--- True if this Tab lacks an answer. With only some of the names it could insert a wrong one.
requests.is_late = false

local group, give_up = native.group(), 0
--- By key: the latches of this entry's requests, and the latest answers, which stand in for late ones.
local begun, answers, count = {}, {}, 0

--- Call it for each Tab.
function requests.start_clock() give_up, requests.is_late = native.now() + LONGEST_WAIT, false end

--- A server that fails completes nothing; the entered line will show its error.
---@param key string  equal for equal requests
---@param fetch fun(): string[]
---@return string[]  do not change it
function requests.names(key, fetch)
  if not begun[key] then
    local latch, of_entry = native.latch(), begun
    begun[key] = latch
    native.spawn(group, function()
      local ok, names = native.pcall(waiting.deadline, LONGEST_REQUEST, fetch)
      if not answers[key] then count = count + 1 end
      if count > MOST_ANSWERS then answers, count = {}, 1 end
      if ok or not native.is_stop(names) then answers[key] = ok and names or {} else of_entry[key] = nil end
      native.open_latch(latch)
    end)
  end
  local left = give_up - native.now()
  if left > 0 then waiting.bounded(left, native.wait_latch, begun[key], "names for Tab") end
  requests.is_late = requests.is_late or not answers[key]
  return answers[key] or {}
end

--- The entered line may change the names, and must not share the terminal with a request.
function requests.stop()
  native.stop(group)
  begun = {}
end

return requests
