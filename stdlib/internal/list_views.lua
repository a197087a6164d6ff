-- Lets a binding choose the table that a terminal shows for a list of its results. Pipes and JSON are not affected.
local list_views = {}

---@class ListView
---@field rows table[]  one for each record
---@field columns string[]  those without any value are left out
---@field is_whole boolean?  long lines wrap, because a shortened name or message would be useless

--- Each returns nil for a list that is not its own.
---@type (fun(records: table[]): ListView?)[]
list_views.all = {}

--- Iterators that end by themselves, as keys. The prompt shows them as lists.
---@type table<any, true?>
list_views.is_finite = setmetatable({}, { __mode = "k" })

---@param records table[]
---@return ListView?
function list_views.of(records)
  for _, view_of in ipairs(list_views.all) do
    local view = view_of(records)
    if view then
      local used, columns = {}, {}
      for _, row in ipairs(view.rows) do
        for name, value in next, row do used[name] = used[name] or value ~= "" end
      end
      for _, name in ipairs(view.columns) do columns[#columns + 1] = used[name] and name or nil end
      view.columns = columns
      return view
    end
  end
end

return list_views
