-- Warns of the unfinished runs on the hosts of this one, after a plan or a false precondition. They may be the reason
-- for what it has found there. A plan must be complete by then, or these reads would count as its own.
local native = ...

local run = native.internal("process/run")
local record_setup = native.internal("locks/other_runs/record_setup")
local text = native.internal("front/text")

---@param told table<string, true?>
local function warn_of_stored(told)
  local ok, holders = native.pcall(native.lock_holders, text.keys(run.targets))
  if not ok and native.is_stop(holders) then error(holders, 0) end
  if not ok then native.warn("the locks of the hosts cannot be read: " .. native.to_error(holders).message) end
  for _, holder in ipairs(ok and holders or {}) do
    if not told[holder.run] and not holder.is_shared then
      told[holder.run] = true
      native.warn(("the run %s is not finished, and locks %s; `%s` shows it"):format(holder.run, holder.target,
        native.internal("operator/command").plain("show", holder.run)))
    end
  end
end

---@param told table<string, true?>
local function warn_of_foreign(told)
  local connect = native.internal("locks/other_runs/connect")
  local unfinished = native.internal("locks/other_runs/unfinished")
  local names = text.unique(text.append(native.internal("ssh/logins").names(), text.keys(run.targets)))
  local hosts = text.map(text.append({}, names, unfinished.MOST_ASKED), function(name) return { name = name } end)
  native.internal("locks/other_runs/host_record").in_parallel(hosts, function(host)
    local handle, account = connect(host.name)
    host.runs = handle and unfinished.on_host(handle, assert(record_setup.own_key), account)
  end)
  -- The host with a block tells more.
  for _, wants_blocks in ipairs { true, false } do
    for _, host in ipairs(hosts) do
      for _, other in ipairs(host.runs or {}) do
        local is_new = not told[other.id] and not unfinished.local_folder(other.id)
        if is_new and (other.blocks[1] or not wants_blocks) then
          told[other.id] = true
          native.warn(text.join(".\n", unfinished.describe(other, host.name), unfinished.takeover(other)))
        end
      end
    end
  end
end

return function()
  local told = { [run.id or ""] = true }
  if run.definition.makes_changes then warn_of_stored(told) end
  if record_setup.own_key then warn_of_foreign(told) end
end
