-- The filter `random` with a seed. It has Python's results, so that a cron job keeps the minute that Ansible gave it.
local native = ...

local values = native.internal("template/values")

local band, bor, bxor, lshift, rshift = bit.band, bit.bor, bit.bxor, bit.lshift, bit.rshift

local WORDS, WORD = 624, 2 ^ 32

--- The product in 32 bits. A Lua number cannot hold the whole one.
---@param word integer
---@param factor integer
---@return integer
local function scrambled(word, factor)
  word = bxor(word, rshift(word, 30))
  return lshift(rshift(word, 16) * factor % 65536, 16) + band(word, 65535) * factor
end

--- The seed as a number in words of 32 bits, lowest first.
---@param seed any
---@return integer[]
local function key_of(seed)
  if type(seed) == "number" then
    seed = math.abs(seed)
    return { seed % WORD, seed >= WORD and math.floor(seed / WORD) or nil }
  end
  if type(seed) ~= "string" then values.expected("a string or an integer as the seed", seed) end
  local bytes, key = (seed .. native.digest("sha512", seed)):gsub("^%z+", ""):reverse(), {}
  for at = 1, #bytes, 4 do
    local a, b, c, d = (bytes:sub(at, at + 3) .. "\0\0\0"):byte(1, 4)
    key[#key + 1] = a + 256 * (b + 256 * (c + 256 * d))
  end
  return key
end

--- The Mersenne Twister MT19937.
---@param key integer[]
---@return fun(): integer  the next 32 bits
local function generator(key)
  local state, i = { [0] = 19650218 }, 1
  for n = 1, WORDS - 1 do state[n] = bit.tobit(scrambled(state[n - 1], 1812433253) + n) end
  local function mix(factor, added)
    state[i], i = bit.tobit(bxor(state[i], scrambled(state[i - 1], factor)) + added), i + 1
    if i == WORDS then state[0], i = state[WORDS - 1], 1 end
  end
  for n = 0, math.max(WORDS, #key) - 1 do mix(1664525, key[n % #key + 1] + n % #key) end
  for _ = 1, WORDS - 1 do mix(1566083941, -i) end
  state[0], i = 0x80000000, 0
  return function()
    local y = bor(band(state[i], 0x80000000), band(state[(i + 1) % WORDS], 0x7fffffff))
    y = bxor(state[(i + 397) % WORDS], rshift(y, 1), band(y, 1) * 0x9908b0df)
    state[i], i = y, (i + 1) % WORDS
    y = bxor(y, rshift(y, 11))
    y = bxor(y, band(lshift(y, 7), 0x9d2c5680))
    y = bxor(y, band(lshift(y, 15), 0xefc60000))
    return bxor(y, rshift(y, 18))
  end
end

---@param count integer
---@param seed any
---@return integer  from 0 to count - 1
local function below(count, seed)
  if count < 1 then values.fail("value", "random has nothing to choose from") end
  if count >= 2 ^ 31 then values.unsupported("random with 2^31 or more choices") end
  local bits, next_word = select(2, math.frexp(count)), generator(key_of(seed))
  while true do
    local number = rshift(next_word(), 32 - bits)
    if number < count then return number end
  end
end

---@param stop any  or the items to choose from
---@param start integer?
---@param step integer?
---@param seed any
---@return any
local function random(stop, start, step, seed)
  -- A plan, its run and a resume must render the same text.
  if seed == nil or seed == values.NONE then values.unsupported("random without a seed") end
  start = start or 0
  if type(stop) == "number" then
    step = step ~= 0 and step or 1
    return start + step * below(math.ceil((stop - start) / step), seed)
  end
  if start ~= 0 or (step or 0) ~= 0 then values.fail("value", "random takes start and step only with an integer") end
  if values.kind(stop) == "dict" then values.expected("an integer, a list or a string", stop) end
  local items = values.items(stop)
  return items[below(#items, seed) + 1]
end

return { filter = { random = { "input:any start:integer? step:integer? seed:any?", random } } }
