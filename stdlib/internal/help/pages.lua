-- The help pages of modules, functions, types and errors, and the first page.
local native = ...

local text = native.internal("front/text")
local types = native.internal("help/types")

local pages = {}

local FIRST_SCRIPT = [[
local machine, procedure = require "local", require "ops.procedure"

return procedure.define {
  summary = "Note the kernel", uses = { ["local"] = "change" },
  run = function(ctx)
    local kernel = machine.read({ "uname", "-r" }).stdout
    ctx:step("write the note", function()
      machine.run({ "mkdir", "-p", "notes" }, { repeatable = true })
      machine.write_file("notes/kernel", kernel)
    end)
  end,
}
]]

---@param catalog help.Catalog
---@param record table?
---@param is_nested boolean?
---@return help.Row[]
local function field_rows(catalog, record, is_nested)
  local is_argument = catalog.is_argument[record]
  return text.map(record and record.fields or {}, function(field)
    return { field.name, types.with_rules(field.doc, types.choices(field.type),
      is_argument and field.required and "required",
      is_argument and field.default_text and "default " .. field.default_text), type = field.type.name,
        is_field = is_nested }
  end)
end

---@param functions table[]
---@return help.Row[]
function pages.function_rows(functions)
  return text.map(functions, function(fn) return { types.call_name(fn), fn.doc, type = fn.effect } end)
end

---@param errors table[]
---@param prefix string
---@return help.Row[]
function pages.error_rows(errors, prefix)
  return text.map(errors, function(one) return text.starts(one.code, prefix) and { one.code, one.meaning } end)
end

---@param page help.Page
---@param code string?
local function example(page, code)
  if not code then return end
  page:heading("Example")
  page:code(code)
end

---@param page help.Page
---@param catalog help.Catalog
function pages.start(page, catalog)
  local function summary(one) return { one.name, one.summary } end
  page:paragraph("opshost runs runbooks as Lua procedures that you can plan, resume and roll back.")
  page:section("A first procedure", "Save this as kernel.lua:")
  page:blank()
  page:code(FIRST_SCRIPT, 6)
  page:heading("  Then:")
  page:blank()
  page:rows { { "opshost check kernel.lua", "look for mistakes without running it" },
    { "opshost plan kernel.lua", "show its changes without making them" },
    { "opshost run kernel.lua", "run it" }, { "opshost resume last", "continue it after a failure or a crash" } }
  page:blank()
  page:paragraph("`read` is for programs that change nothing. `run` is for programs that change something: put it into"
    .. " a step, which may make several changes. To drain a host or silence its alerts while steps run, use ctx:during."
    .. " `opshost help procedures` has the rules. A file without procedure.define is a plain script, as for a"
    .. " check or a cron job: `opshost help plain-scripts`.", 2)
  page:section("Modules", text.map(catalog.modules, summary))
  page:section("Topics", text.map(native.internal("help/topics"), summary))
  page:section("More", {
    { "opshost help local", "a module, and what it can do" },
    { "opshost help local.read", "one function: parameters, result, errors" },
    { "opshost help error CODE", "what an error means, and what to do" },
    { "opshost help everyday", "ready steps for patching, releases and rotations: HAProxy, Compose, Helm" },
    { "opshost help mysql_ha", "the library for MySQL and MariaDB: switchover, failover, repair, upgrade" },
    { "opshost help zookeeper", "the library for ZooKeeper: restart, recovery, backup, upgrade" },
    { "opshost scripts", "the procedures of all libraries" },
    { "opshost new NAME", "create a starter procedure" },
    { "opshost --help", "the commands and their options" },
  })
end

---@param page help.Page
---@param module table
function pages.module(page, module)
  page:paragraph(module.name .. ": " .. module.summary)
  page:heading(('  require "%s"'):format(module.name))
  page:markdown(module.doc and "\n" .. module.doc or "")
  page:section("Functions", pages.function_rows(module.functions))
  for _, handle in ipairs(module.handles) do
    page:section(text.join(": ", handle.type.name, handle.type.doc), pages.function_rows(handle.methods))
  end
  page:section("Records and choices", text.map(module.named_types, function(type)
    return type.kind ~= "handle" and { type.name, type.doc, type = type.kind == "record" and "record" or "choice" }
  end))
  page:section("Errors", pages.error_rows(module.errors, ""))
  example(page, module.example)
end

---@param page help.Page
---@param fn table
---@param catalog help.Catalog
function pages.callable(page, fn, catalog)
  page:heading(types.signature(fn))
  page:blank()
  page:paragraph(types.sentence(fn.doc))
  local rows, result, waiting = {}, types.result(fn), types.waiting(fn)
  for _, param in ipairs(fn.params) do
    rows[#rows + 1] = { param.name, types.with_rules(types.doc(param.doc, param.type), types.choices(param.type)),
      type = param.type.name }
    text.append(rows, field_rows(catalog, types.record_inside(param.type), true))
  end
  page:section("Parameters", rows)
  local by_name = native.internal("takes_host_name")[fn.qualified]
  page:section("Short form", by_name and "It also takes " .. by_name .. "." or "")
  if result then
    local name = result.kind == "stream" and result.element and "an iterator of " .. result.element.name or result.name
    page:section("Returns", text.join(": ", name, types.doc(fn.result_doc, result)))
    page:rows(field_rows(catalog, types.record_inside(result)))
  end
  page:section("What it does", { { "effect", types.effect(fn) }, waiting and { "time", waiting } })
  page:section("Raises", text.map(fn.raises, function(code) return { code, (catalog.error[code] or {}).meaning } end))
  example(page, fn.example)
end

---@param page help.Page
---@param type table
---@param catalog help.Catalog
function pages.type(page, type, catalog)
  page:blank()
  page:paragraph(text.join(": ", catalog:class(type), type.doc))
  if type.kind == "enumeration" then
    page:blank()
    page:paragraph(types.choices(type), 2)
  end
  page:section("Fields", field_rows(catalog, type))
  local handle = text.map(catalog.modules, function(module) return text.find(module.handles, type, "type") end)[1]
  page:section("Methods", pages.function_rows(handle and handle.methods or {}))
  page:section("Used by", table.concat(catalog:users(type), ", "))
end

---@param page help.Page
---@param failure table
---@param catalog help.Catalog
function pages.error(page, failure, catalog)
  page:paragraph("Error " .. failure.code)
  page:section("What it means", types.sentence(failure.meaning))
  page:section("What to do", types.sentence(failure.advice))
  page:section("In err.detail", field_rows(catalog, failure.detail))
  page:section("Raised by", table.concat(text.map(catalog.callables, function(fn)
    return text.find(fn.raises, failure.code) and fn.qualified
  end), ", "))
end

---@param page help.Page
---@param topic table
function pages.topic(page, topic)
  page:paragraph(topic.name .. ": " .. topic.summary)
  page:markdown("\n" .. topic.text)
end

return pages
