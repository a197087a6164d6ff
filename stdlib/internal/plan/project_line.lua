-- Names the project and the inventory that apply without a flag, for the plan page and the prompt.
local native = ...

---@return string  empty: neither a project nor OPSHOST_INVENTORY applies
return function()
  local project = native.project
  if not project and (os.getenv("OPSHOST_INVENTORY") or "") == "" then return "" end
  local inventory = native.chosen_inventory()
  if not project then return native.printable("Inventory: " .. (inventory or "none")) end
  local directory = project.file:match("^.*/"):gsub("%p", "%%%0")
  return native.printable(("Project: %s, %s"):format(project.file,
    inventory and "inventory " .. ("," .. inventory):gsub("," .. directory, ","):sub(2) or "no inventory"))
end
