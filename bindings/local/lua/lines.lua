-- local.lines: splits the blocks of lines that C++ reads. The reply of a test has one line in each block.
local native = ...

local find, sub, byte = string.find, string.sub, string.byte

local CARRIAGE_RETURN = 13

--- The starts of files whose bytes would match no pattern, with what to do.
local NO_TEXT = {
  ["\31\139"] = "is compressed with gzip; pipe it through zcat, and use local.stdin_lines",
  ["\255\254"] = "is UTF-16; convert it: iconv -f UTF-16 -t UTF-8",
  ["\254\255"] = "is UTF-16; convert it: iconv -f UTF-16 -t UTF-8",
}

---@param block string  the first one
---@param path string
---@return string
local function without_mark(block, path)
  local problem = NO_TEXT[sub(block, 1, 2)]
  if problem then error(native.new_error("local.wrong_type", native.describe(path) .. " " .. problem), 0) end
  return sub(block, 1, 3) == "\239\187\191" and sub(block, 4) or block
end

---@param next_block fun(): string?
---@param path string
---@return fun(): string?
return function(next_block, path)
  if native.is_unknown(next_block) then return next_block end
  local block, from, is_at_start = nil, 1, true
  return function()
    if not block then
      block, from = next_block(), 1
      if not block then return nil end
      if is_at_start then block, is_at_start = without_mark(block, path), false end
    end
    local line_break = find(block, "\n", from, true)
    local last = line_break and line_break - 1 or #block
    if last >= from and byte(block, last) == CARRIAGE_RETURN then last = last - 1 end
    local line = sub(block, from, last)
    if line_break then from = line_break + 1 else block = nil end
    return line
  end
end
