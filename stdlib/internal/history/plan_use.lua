-- Warns if the saved plan of a new run has run before: a step without `done` would do its work a second time.
local native = ...

local index = native.internal("history/index")

--- Limits the cost with many stored runs.
local MOST_RUNS = 100

---@param folder { id: string, path: string }
---@param checksum string
---@return string?  "20260301-050211-3f9a (done)"; nil: it had another plan, or has changed nothing
local function use_by(folder, checksum)
  local summary = native.run_summary(folder)
  if not summary or not summary.start.plan then return nil end
  if (summary.start.plan_checksum or summary.start.plan.sha256) ~= checksum then return nil end
  for _, change in ipairs(native.read_run(folder).changes) do
    if not change.state:find("^not applied") then return ("%s (%s)"):format(folder.id, summary.state) end
  end
end

---@param checksum string
---@param procedure string
---@return string?
local function find(checksum, procedure)
  local is_seen = {}
  local function search(next_folder)
    for _ = 1, MOST_RUNS do
      local folder = next_folder()
      if not folder then return nil end
      if not is_seen[folder.id] then
        is_seen[folder.id] = true
        -- `runs` reports a damaged journal.
        local ok, use = native.pcall(use_by, folder, checksum)
        if not ok and (native.is_stop(use) or not native.is_error(use)) then error(use, 0) end
        if ok and use then return use end
      end
    end
  end
  -- In another checkout the procedure has another path, so the latest runs of all procedures count, too.
  return search(index.runs_of(procedure, { "changing" })) or search(index.each { with = { "changing" } })
end

---@param name string  of the plan's file
---@param checksum string
---@param procedure string
return function(name, checksum, procedure)
  local ok, use = native.pcall(find, checksum, procedure)
  if not ok and (native.is_stop(use) or not native.is_error(use)) then error(use, 0) end
  if not ok then
    native.warn(("cannot check whether the plan %s has run before: %s"):format(name, use.message))
  elseif use then
    native.warn(("the plan %s has already run, in the run %s. This run repeats each change whose step has no `done`")
      :format(name, use))
  end
end
