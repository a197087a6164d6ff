-- opshost runs [OPTION...]: lists the runs with their states and pending clean-ups, and deletes old ones.
local native = ...

local filter = native.internal("history/filter")
local index = native.internal("journal/index")
local list = native.internal("history/list")
local text = native.internal("front/text")

local PAGE = 20

--- An unfinished run keeps its hosts locked, so a page must not hide it.
---@param id string  of the last run on the page
---@return string?
local function older_unfinished(id)
  for folder in index.each { with = { "unfinished" }, without = { "script" }, after_run = id } do
    if (index.summary(folder) or {}).unfinished then
      return ("The older run %s is not finished; `opshost runs --state unfinished` lists such runs.\n")
        :format(native.printable(folder.id))
    end
  end
end

---@param _ string[]
---@param options table
---@return integer?
return function(_, options)
  local matches, explain, query = filter.new(options)
  if options.prune then return native.internal("history/prune").command(options, matches) end
  for _, name in ipairs { "--yes", "--plan", "--containers", "--leave-behind" } do
    if options[name:sub(3):gsub("-", "_")] then
      text.fail("usage.option", "%s is for deleting old runs; say which ones with --prune 90d", name)
    end
  end
  local most = not options.json and not options.all and native.screen() and PAGE
  local rows, count, has_more = {}, 0, false
  ---@param run history.Summary
  ---@return boolean  true: the page is full
  local function add(run)
    has_more = count == most
    if has_more then return true end
    count = count + 1
    if options.json then native.write((count == 1 and "[" or ",") .. list.json(run)) end
    rows[count] = not options.json and list.row(run) or nil
    return false
  end
  local of_team, next_of_team = native.internal("team/runs").list(options, most and most + 1 or nil), 1
  ---@param id string
  ---@return boolean
  local function add_team_after(id)
    while of_team[next_of_team] and of_team[next_of_team].folder.id > id do
      if add(of_team[next_of_team]) then return true end
      next_of_team = next_of_team + 1
    end
    return false
  end
  local _, is_denied = list.each(index.each(query), function(run)
    if not matches(run) then return false end
    if add_team_after(run.folder.id) then return true end
    local copy = of_team[next_of_team]
    if not copy or copy.folder.id ~= run.folder.id then return add(run) end
    next_of_team = next_of_team + 1
    return add(copy.last_time > run.last_time and copy or run)
  end)
  if not has_more then add_team_after "" end
  if is_denied and count == 0 then return 1 end
  native.write(options.json and (count > 0 and "]\n" or "[]\n") or count > 0 and list.table(rows)
    or (index.latest() and native.printable(explain()) or "no runs") .. "\n")
  if has_more then
    native.write(("These are the latest %d runs. Add --all to list all, or a filter such as --since 7d.\n"):format(PAGE)
      .. (not options.state and older_unfinished(rows[count].run) or ""))
  end
  if not options.json then native.internal("operator/refusals").report() end
  return is_denied and 1 or 0
end
