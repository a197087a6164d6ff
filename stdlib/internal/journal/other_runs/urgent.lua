-- Decides whether an urgent procedure, such as a failover, passes another run.
local native = ...

local text = native.internal("front/text")

---@alias others.Urgency { except: string[]? }

--- True if the run has loaded this procedure, as its own or for a ctx:call.
---@param other history.Run
---@param name string
---@return boolean
local function has_loaded(other, name)
  local ending = "/" .. name:gsub("%.", "/") .. ".lua"
  return other.start.procedure == name
    or text.any(other.files, function(file) return file.name:sub(-#ending) == ending end)
end

--- A block whose path names no host of its run may concern each of them.
---@param other history.Run
---@param hosts string[]  empty: any
---@return boolean
local function has_block_on(other, hosts)
  local all = native.run_hosts { id = other.id, path = other.path }
  return text.any(other.owed, function(cleanup)
    local function is_named(host) return ("/" .. cleanup.block):find("/" .. host .. "/", 1, true) end
    return cleanup.block and (not hosts[1] or text.any(hosts, is_named) or not text.any(all, is_named))
  end)
end

---@param urgent others.Urgency  of the procedure
---@param hosts string[]  that it locks
---@param folder history.Folder  of the other run
---@return boolean
return function(urgent, hosts, folder)
  local other = native.internal("journal/run").read(folder, 0)
  if not other.start or other.start.urgent or has_block_on(other, hosts) then return false end
  return not text.any(urgent.except or {}, function(name) return has_loaded(other, name) end)
end
