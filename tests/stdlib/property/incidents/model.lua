-- What the steps of an incident mean, without opshost. Files are a table:
-- "web1/conf" -> text, DIRECTORY or "-> TARGET".
local copy = require("stdlib.property.shrink").copy

local model = { HOOKS = { "before", "replace", "after" }, DIRECTORY = "(directory)", PASSWORD = "second-password" }

--- Raised for a shrunk procedure that cannot succeed.
model.IMPOSSIBLE = "the procedure writes into a missing directory"

local HOOK_GROUPS = { before = "site: before ", replace = "site: instead of ", after = "site: after " }

function model.all_hosts(case) return { "lb", "spare", unpack(case.hosts) } end

function model.first_files(case)
  local files = {}
  for _, host in ipairs(model.all_hosts(case)) do
    files[host .. "/conf"] = "password=first-password\nvalue=0\n"
    if host ~= "web2" and host ~= "spare" then
      files[host .. "/extra"], files[host .. "/current"] = "value=1\n", "-> release1"
      files[host .. "/data"], files[host .. "/data/rows"] = model.DIRECTORY, "old rows\n"
    end
  end
  return files
end

local function with(outer, fields) return setmetatable(fields, { __index = outer }) end

--- The steps in the order of a serial run. They are also found by "HOST ID", and by `name`, their path in the run.
--- Each has the `handlers`, `guards` and `flags` around it.
function model.steps(case)
  local steps, is_final = {}, false
  local function new_step(node, scope)
    return with(node, { host = scope.host, name = scope.prefix .. node.id, handlers = scope.handlers,
      guards = scope.guards, flags = scope.flags, is_parallel = scope.is_parallel, hook_of = scope.hook_of })
  end
  local function add(step)
    step.index, step.is_final = #steps + 1, is_final
    steps[step.index], steps[step.host .. " " .. step.id], steps[step.name] = step, step, step
  end
  local function walk(body, scope)
    for _, node in ipairs(body) do
      local step = new_step(node, scope)
      if node.kind == "no_return" then
        is_final = true
        for _, flag in ipairs(scope.flags) do flag.encloses_point = true end
      elseif node.width then
        for _, host in ipairs(case.hosts) do
          walk(node.body, with(scope, { host = host, prefix = step.name .. "/" .. host .. "/",
            is_parallel = node.width > 1 }))
        end
      elseif node.kind == "guard" then
        walk(node.body, with(scope, { guards = { step, unpack(scope.guards) } }))
      elseif node.kind == "handler" then
        walk(node.body, with(scope, { handlers = { step, unpack(scope.handlers) } }))
        add(step)
      elseif node.kind == "maintenance" then
        local prefix = step.name .. "/"
        step.name, step.cleanup = prefix .. "set flag", prefix .. "remove flag"
        add(step)
        walk(node.body, with(scope, { prefix = prefix, flags = { step, unpack(scope.flags) } }))
      else
        for _, hook in ipairs(model.HOOKS) do
          if hook == "after" then add(step) end
          walk({ node[hook] }, with(scope, { prefix = scope.prefix .. HOOK_GROUPS[hook] .. node.id .. "/",
            hook_of = step }))
        end
      end
    end
  end
  walk(case.body, { host = "lb", prefix = "", handlers = {}, guards = {}, flags = {} })
  return steps
end

--- The file of a step; nil for handlers and flags. Own steps have another file in each run.
function model.file(step, run_number)
  return step.path and step.host .. "/" .. step.path .. (step.kind == "own" and "-" .. run_number or "")
end

function model.is_within(path, top) return path == top or path:sub(1, #top + 1) == top .. "/" end

function model.overlap(one, other) return model.is_within(one, other) or model.is_within(other, one) end

function model.subtree(files, top)
  local tree = {}
  for path, content in pairs(files) do tree[path] = model.is_within(path, top) and content or nil end
  return tree
end

function model.replace(files, top, tree)
  for path in pairs(model.subtree(files, top)) do files[path] = nil end
  for path, content in pairs(tree) do files[path] = content end
end

local function with_line(text, key, value)
  local line = key .. "=" .. value .. "\n"
  local replaced, count = (text or ""):gsub(key .. "=[^\n]*\n", line)
  return count > 0 and replaced or replaced .. line
end

--- The kinds of steps that edit one line, and the key of that line.
model.LINE_KEYS = { line = "value", secret = "password" }

--- The text with the step's own line as it was in `before`. All other lines stay.
function model.without_edit(step, text, before)
  local line = model.LINE_KEYS[step.kind] .. "=[^\n]*\n"
  return (text:gsub(line, (before or ""):match(line) or ""))
end

local CONTENT = {
  file = function(step) return "value=" .. step.value .. "\n" end,
  line = function(step, old) return with_line(old, "value", step.value) end,
  secret = function(_, old) return with_line(old, "password", model.PASSWORD) end,
  template = function(step, _, _, version) return ("template %d for %s\n"):format(version, step.id) end,
  copy = function(step, _, files) return files[step.host .. "/conf"] end,
  link = function(step) return "-> release" .. step.value end,
  directory = function() return model.DIRECTORY end,
  own = function() return "created\n" end,
}

--- Changes `files` as the step does, with this version of the template. Returns whether they differ now.
function model.apply(step, files, run_number, version)
  local path = model.file(step, run_number)
  local old = files[path]
  if step.kind == "absent" then
    model.replace(files, path, {})
  else
    files[path] = CONTENT[step.kind](step, old, files, version)
  end
  return files[path] ~= old
end

--- The files after an undisturbed run, without those of hooks; and the steps that may send a change.
function model.goal(steps, first, run_number, version_of)
  local files, changes = copy(first), {}
  for _, step in ipairs(steps) do
    if step.path and step.path:find("/") and not files[step.host .. "/data"] then error(model.IMPOSSIBLE, 0) end
    if not step.path or step.hook_of or model.apply(step, files, run_number, version_of(step)) then
      changes[#changes + 1] = step
    end
  end
  return files, changes
end

--- The text as a format of printf. The test's own output would mask what follows "password=".
function model.escaped(text) return (text:gsub("\n", "\\n"):gsub("password=", "password\\075")) end

--- Describes the first path that differs, unless accepts(path); nil: there is none.
function model.difference(expected, seen, accepts)
  local paths = {}
  for _, files in ipairs { expected, seen } do
    for path in pairs(files) do
      if expected[path] ~= seen[path] and not (accepts and accepts(path)) then paths[#paths + 1] = path end
    end
  end
  table.sort(paths)
  local function shown(content) return content and '"' .. model.escaped(content) .. '"' or "absent" end
  return paths[1] and ("%s is %s instead of %s"):format(paths[1], shown(seen[paths[1]]), shown(expected[paths[1]]))
end

return model
