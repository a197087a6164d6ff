-- The field `inputs` of a saved plan. host/cli/plan/saved_plan.cpp calls this after the plan.
local native = ...

local text = native.internal("front/text")

---@class inputs.Planned
---@field site { file: string, sha256: string }|false
---@field modules { name: string, copy: string? }[]  the loaded library modules, and the files that replace them
---@field sources { file: string, sha256: string, is_download: boolean? }[]
---@field hosts string[]?  since version 2: the selected hosts of the inventory, see plan_hosts.lua
---@field skippable string[]?  the paths of the steps with `skip_if_unplanned` that have a change in the plan

---@return inputs.Planned
return function()
  local planned, loaded = native.internal("inputs/sources").planned, native.globals.package.loaded
  local notes, changing = native.internal("plan/notes").steps, native.internal("engine/plans/planned").changing
  local skippable = text.map(text.keys(changing), function(path) return (notes[path] or {}).is_skippable and path end)
  return {
    skippable = skippable[1] and skippable or nil,
    site = native.internal("site/file").identity() or false,
    modules = text.map(text.keys(native.built_in_paths()), function(name)
      local script = loaded[name] and native.find_script(name)
      return script and { name = name, copy = not script.is_built_in and native.absolute_path(script.file) or nil }
    end),
    sources = text.map(text.keys(planned), function(file)
      return { file = file, sha256 = planned[file], is_download = not native.real_path(file) or nil }
    end),
    hosts = native.chosen_inventory() and native.internal("inputs/plan_hosts")() or nil,
  }
end
