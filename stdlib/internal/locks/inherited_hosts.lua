-- The hosts that a replaced run has left out of service count against `serial` of the run that replaces it.
local native = ...

local held = native.internal("process/held_locks")
local hosts_out = native.internal("operator/questions/hosts_out")
local text = native.internal("front/text")

--- The hosts of ctx:rolling that are being worked on.
---@class procedure.Batch
---@field names string[]
---@field all string[]  the names of the whole loop
---@field size integer  that `serial` allows

--- The hosts of the loop with an inherited block, except those of the batch.
---@param loop table  its frame
---@return string[]
local function others_out(loop)
  local prefix = loop.path == "" and "" or loop.path .. "/"
  return text.unique(text.map(held.inherited(), function(mark)
    local host = text.starts(mark.block, prefix) and mark.block:sub(#prefix + 1):match("^([^/]+)/")
    local is_of_loop = host and text.find(loop.batch.all, host) and not mark.is_left_on_failure
    return is_of_loop and not text.find(loop.batch.names, host) and host
  end))
end

--- The hosts that have their turn between the batch and this host; none, if it has had its turn.
---@param loop table  its frame
---@param host string
---@return string[]
local function hosts_before(loop, host)
  local names, is_ahead = {}, false
  for _, name in ipairs(loop.batch.all) do
    is_ahead = is_ahead or name == loop.batch.names[1]
    if name == host then break end
    names[#names + 1] = is_ahead and name or nil
  end
  return names
end

--- Call it before a block is entered. Asks if more hosts would be out than `serial` allows.
---@param block procedure.Block
return function(block)
  local item = block.frame
  while item and not (item.is_item and item.parent.batch) do item = item.parent end
  if not item or block.options.on_failure == "leave" then return end
  local loop = item.parent
  local out = others_out(loop)
  if #out + #loop.batch.names <= loop.batch.size or not out[1] then return end
  local cause = ("The replaced run has left %s out of service."):format(table.concat(out, ", "))
  hosts_out.confirm(block, out, cause, hosts_before(loop, out[1]))
end
