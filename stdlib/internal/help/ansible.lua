-- Help for the names of Ansible's modules and keywords. The tables of docs/guides/from-ansible.md are the only list.
local native = ...

local pages = native.internal("help/pages")
local text = native.internal("front/text")

local ansible = {}

--- The variables in that page, and their types or modules.
local OWNERS = { on = "Ensure:", host = "Host:", ctx = "Context:", db = "Database:", engine = "Engine:",
  container = "Container:", cluster = "k8s.Cluster:", node = "k8s.Node:", service = "ops.service.",
  inventory = "ops.inventory.", ensure = "ops.ensure." }
local VARIABLES = "`host` is `ssh.connect(NAME)`, and `on` is `ensure.on(ctx, host)`. `opshost help ansible` lists all "
  .. "names."

---@alias help.AnsibleRow { names: string[], instead: string, note: string? }

---@return help.AnsibleRow[]
local function all_rows()
  local page = native.embedded_below("internal/docs/guides/from-ansible.md")[1].text
  local source = page:gsub("%[([^%]]*)%]%([^)]*%)", "%1")
  return text.map(text.lines(source), function(line)
    local cells = text.words(line:find("^| `") and line:sub(2) or "", " (.-) ?%f[|]|")
    return cells[2] and { names = text.words(cells[1], "`(.-)`"), instead = cells[2], note = cells[3] }
  end)
end

---@param catalog help.Catalog
---@param row help.AnsibleRow
---@return table[]  the declared functions that the row names
local function functions_of(catalog, row)
  local found = {}
  for owner, mark, name in row.instead:gmatch("`([%w_.]+)([:.])([%w_]+)") do
    found[#found + 1] = catalog:callable((OWNERS[owner] or owner .. mark) .. name)
  end
  return text.unique(found)
end

---@param page help.Page
function ansible.add_all(page)
  page:paragraph("Ansible's modules and keywords, and what to use in opshost. " .. VARIABLES:match("^.-%)`%."))
  page:blank()
  page:rows(text.map(all_rows(), function(row) return { table.concat(row.names, ", "), row.instead } end))
end

--- Adds nothing if Ansible has no such name, or if the page already has one of the functions to use.
---@param page help.Page
---@param catalog help.Catalog
---@param asked string  "get_url", "daemon-reload", "ansible.builtin.apt", "ansible copy"
function ansible.add(page, catalog, asked)
  local name = asked:lower():gsub("^ansible ", ""):gsub("^[%l_]+%.[%l_]+%.", ""):gsub("[- ]", "_")
  local row = text.map(all_rows(), function(one) return text.find(one.names, name) and one end)[1]
  if not row then return end
  local functions, shown = functions_of(catalog, row), page:text()
  if text.map(functions, function(fn) return shown:find(fn.qualified, 1, true) end)[1] then return end
  page:blank()
  page:paragraph(("For Ansible's `%s`, use:"):format(table.concat(row.names, "`, `")))
  page:blank()
  page:paragraph(row.instead, 2)
  if row.note and row.note ~= "" then page:paragraph("Note: " .. row.note, 2) end
  page:blank()
  page:paragraph(VARIABLES)
  page:section("Functions", pages.function_rows(functions))
end

return ansible
