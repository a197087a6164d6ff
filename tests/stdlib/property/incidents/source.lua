-- Writes the procedure of an incident, its site.lua and the operator's other procedure as Lua.
local model = require "stdlib.property.incidents.model"

local source = {}

local PROCEDURE = [[
local parts, procedure = require "parts", require "ops.procedure"
return procedure.define { summary = "Deploy", uses = { ["local"] = "destroy" },%s
  params = { hosts = procedure.param.hosts { doc = "hosts" }, number = procedure.param.string { doc = "of the run" } },
  run = function(ctx, p)
    parts.run_number = p.number
    local host = "lb"
%s
  end }
]]

source.OTHER = [[
local machine, procedure = require "local", require "ops.procedure"
local param = procedure.param
return procedure.define { summary = "Add a line", uses = { ["local"] = "change" },
  params = { host = param.host { doc = "to lock", optional = true }, file = param.string { doc = "to edit" },
    line = param.string { doc = "to add", optional = true } },
  run = function(ctx, p)
    ctx:step("add", { done = not p.line and function() return true end or nil,
      run = function() machine.edit(p.file, function(text) return text .. p.line .. "\n" end) end })
  end }
]]

local READY = {
  file = 'file($at, "value=$value\\n", { name = "$id" })',
  line = 'line($at, "value=$value", { name = "$id", match = "^value=", create = true })',
  secret = 'line($at, parts.secret_line(), { name = "$id", match = "^password", mode = "0644" })',
  template = 'template("conf.j2", $at, { name = "$id", vars = { step = "$id" } })',
  copy = 'copy("hosts/" .. host .. "/conf", $at, { name = "$id" })',
  link = 'link($at, "release$value", { name = "$id" })',
  directory = 'directory($at, { name = "$id" })',
  absent = 'absent($at, { name = "$id", recursive = true })',
}
local OTHERS = {
  own = 'parts.own(ctx, host, "$id", "$path", { done = $done, undo = $undo, repeatable = $repeatable })',
  handler = 'parts.handler(ctx, host, "$id", { undo = $undo }, function()',
  guard = 'parts.guard(ctx, host, "$id", { in_rollback = $in_rollback }, function()',
  maintenance = 'parts.maintenance(ctx, host, "$id", { ready = $ready, deletes = $deletes }, function()',
  each = 'ctx:group("$id", function() ctx:each(p.hosts, { parallel = $width }, function(host)',
  rolling = 'ctx:group("$id", function() '
    .. 'ctx:rolling(p.hosts, { serial = $width, max_fail = $max_fail }, function(host)',
  no_return = 'ctx:point_of_no_return("$id", "the old release cannot read the data")',
}
local HOOK = [[
  %s = { %s = function(ctx, step, original)
    local host = step.path:match("web%%d") or "lb"
    %s%s
  end },
]]

local function call(node)
  local text = OTHERS[node.kind] or 'parts.on(ctx, host, "$id"):' .. READY[node.kind]
  return (text:gsub("%$at", '"hosts/" .. host .. "/$path"')
    :gsub("%$([%l_]+)", function(field) return tostring(node[field]) end))
end

local function write_body(body, indent, lines, hooks)
  for _, node in ipairs(body) do
    lines[#lines + 1] = indent .. call(node)
    if node.connects then lines[#lines + 1] = indent .. "  parts.connect(host)" end
    if node.body then
      write_body(node.body, indent .. "  ", lines, hooks)
      lines[#lines + 1] = indent .. (node.width and "end) end)" or "end)")
    end
    for _, hook in ipairs(model.HOOKS) do
      hooks[#hooks + 1] = node[hook]
        and HOOK:format(node.id, hook, call(node[hook]), hook == "replace" and "\n    original()" or "")
    end
  end
end

--- The texts of deploy.lua and, if the case has hooks, site.lua.
function source.procedure(case)
  local lines, hooks = {}, {}
  write_body(case.body, "    ", lines, hooks)
  local options = (case.auto_rollback and ' on_failure = "rollback",' or "")
    .. (case.forbid_skips and ' forbid_skips = "the hosts form a quorum",' or "")
  return PROCEDURE:format(options, table.concat(lines, "\n")), hooks[1]
    and 'local parts = require "parts"\nreturn { steps = { ["deploy.lua"] = {\n' .. table.concat(hooks) .. "} } }\n"
end

return source
