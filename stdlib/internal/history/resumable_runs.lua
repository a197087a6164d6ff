-- The runs that `opshost resume` offers if its command line names none.
local native = ...

local index = native.internal("journal/index")
local list = native.internal("history/list")
local text = native.internal("front/text")

local MOST_RUNS = 20
local MOST_HOSTS = 3

---@param run history.Summary
---@return string[]
local function cells_of(run)
  local age = math.max(os.time() - (native.parse_timestamp(run.last_time) or 0), 1)
  local hosts = text.named(native.run_hosts(run.folder), " ", MOST_HOSTS)
  return text.map({ run.folder.id, run.start.procedure, hosts == "" and "-" or hosts, run.state,
    native.human_duration(math.floor(age)) .. " ago" }, function(cell) return native.printable(cell) end)
end

---@param rows string[][]
---@return string
local function aligned(rows)
  local widths = {}
  for _, row in ipairs(rows) do
    for i, cell in ipairs(row) do widths[i] = math.max(widths[i] or 0, text.width(cell)) end
  end
  return table.concat(text.map(rows, function(row)
    local cells = text.map(row, function(cell, i) return cell .. (" "):rep(widths[i] - text.width(cell)) end)
    return ("  " .. table.concat(cells, "  ")):gsub(" +$", "") .. "\n"
  end))
end

--- Leaves out runs that a process works on: a resume would refuse them.
---@param is_numbered boolean
---@return { ids: string[], table: string }  latest first
return function(is_numbered)
  local ids, rows, has_more = {}, { { "run", "procedure", "hosts", "state", "stopped" } }, false
  list.each(index.each { with = { "unfinished" }, without = { "script" } }, function(run)
    if not run.unfinished or run.start.script == true or run.process then return false end
    has_more = #ids == MOST_RUNS
    if has_more then return true end
    rows[#rows + 1] = cells_of(run)
    ids[#ids + 1] = run.folder.id
    return false
  end)
  for i, row in ipairs(is_numbered and rows or {}) do table.insert(row, 1, i == 1 and "" or tostring(i - 1)) end
  return { ids = ids,
    table = aligned(rows) .. (has_more and "`opshost runs --state unfinished` also lists the older ones.\n" or "") }
end
