-- Finds the unfinished runs in a host's records, and describes them for people.
local native = ...

local text = native.internal("front/text")

local unfinished = {}

--- Without a change, a process asks no more hosts than these.
unfinished.MOST_ASKED = 10

---@type table<string, history.Folder|false|nil>
local folders = {}

---@param id string
---@return history.Folder?  nil: the state directory does not have that run
function unfinished.local_folder(id)
  if folders[id] == nil then
    local path = ("%s/runs/%s"):format(native.state_folder(), id)
    folders[id] = native.path_exists(path) and { id = id, path = path }
  end
  return folders[id] or nil
end

---@param other others.RecordedRun
---@return string
function unfinished.name(other)
  return ("the run %s of %s on %s"):format(other.id, other.last.user, other.last.machine)
end

---@param name string  of a block, as a record has it
---@param host string
---@return string
function unfinished.block_path(name, host)
  return native.printable((("/" .. name):gsub("/%*/", { ["/*/"] = "/" .. host .. "/" }):sub(2)))
end

---@param other others.RecordedRun
---@param host string
---@return string
function unfinished.describe(other, host)
  local paths = text.map(other.blocks, function(name) return unfinished.block_path(name, host) end)
  return ("%s%s has not finished this procedure on %s (%s)%s"):format(unfinished.name(other),
    unfinished.local_folder(other.id) and "" or ", from another state directory,", host, other.last.time,
    paths[1] and (', and has "%s" in effect'):format(table.concat(paths, '", "')) or "")
end

---@param other others.RecordedRun
---@return string?  nil: only its own machine has its journal
function unfinished.takeover(other)
  return other.last.copy and ("Its journal has a copy on %s. To take that run over: %s"):format(
    other.last.copy, native.internal("operator/command").plain("resume", other.id))
end

---@param id string  of a run that is over
---@param failures table<string, table>  by host: why its record does not say so
function unfinished.warn_of_stale(id, failures)
  local hosts = text.keys(failures)
  if not hosts[1] then return end
  native.warn(("the record on %s%s does not say that the run %s is over: %s. The next run from this state directory"
    .. " corrects that; other runs may need --if-locked replace:RUN"):format(hosts[1],
    hosts[2] and (" and on %s"):format(text.counted(#hosts - 1, "further host")) or "", id, failures[hosts[1]].message))
end

--- The runs in a host's records that are unfinished, or have left a block in effect.
---@param handle any
---@param key string  see others.Request
---@param account string?
---@return others.RecordedRun[]
---@return table? failure
function unfinished.on_host(handle, key, account)
  local record_file = native.internal("locks/other_runs/record_file")
  local reading, failure = record_file.exchange(handle,
    { key = key, account = account, reads = true, timeout = record_file.SHORT_WAIT })
  if not reading then return {}, failure end
  local procedure_of, found = {}, {}
  local by_procedure = text.grouped(reading.entries, function(entry)
    procedure_of[entry.run] = procedure_of[entry.run] or entry.procedure or ""
    return procedure_of[entry.run]
  end)
  for _, procedure in ipairs(text.keys(by_procedure)) do
    local runs = native.internal("locks/other_runs/recorded_runs").of {
      entries = by_procedure[procedure], commands = {}, boot = "-", uptime = 0, received = 0 }
    text.append(found, text.map(runs.list, function(one) return (one.is_unfinished or one.blocks[1]) and one end))
  end
  return found, nil
end

return unfinished
