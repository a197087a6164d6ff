-- Templates in a subset of Jinja. The engine is in internal/template/, and is loaded on first use.
local native = ...

local module = native.internal("declare").module("ops.template", "Templates in a subset of Jinja, as in Ansible", {
  doc = [[
A template has expressions, `if`, `for`, `set`, `macro`, `block`, `raw`, comments, and the common filters and tests of
Jinja and Ansible. Whitespace follows Ansible's defaults. An undefined variable is an error, and so is anything
outside the subset. A dict of an inventory keeps its written order, and any other table is sorted by key.
docs/reference/templates.md lists the subset and all differences.]],
  example = [[
local template = require "ops.template"
print(template.render("listen {{ port | default(80) }}", { port = 8080 }))]],
})

module.error("template.syntax", "the template is not valid Jinja",
  "edit the line in the message; put literal braces between {% raw %} and {% endraw %}")
module.error("template.unsupported", "the template uses a part of Jinja or Ansible that opshost does not have",
  "compute the value in Lua and pass it as a variable")
module.error("template.undefined", "the template uses a variable or an item that does not exist",
  "define it, or use the filter default")
module.error("template.value", "the template got a value that it cannot use, or the name of a missing file",
  "check the value or the file in the message; a filter such as int, string or list converts a value")
module.error("template.limit", "the template, or a value in it, is too large or nested too deeply",
  "look for a loop or a macro that does not end")

module.record("RenderOptions", "How to render a template", {
  { "file", "string", "path or name of the template's source, for errors and to find its Ansible role" },
  { "host", "string", "name of a host; if `--inventory` has it, the template also sees its variables, "
    .. "inventory_hostname, group_names, groups and hostvars" },
  { "expand", "boolean", "true: templates inside all variables are rendered, not only those from an inventory",
    default = false },
  { "dict_order", '"written"', "the only order of an inventory's dicts; to sort, use `dictsort`" },
})

module.fn { "render",
  params = {
    { "text", "string", "the template" },
    { "vars", "any?", "a table of variables: texts, numbers, booleans, tables, ops.null and secrets" },
    { "options", "RenderOptions?", "source and host" },
  },
  returns = "any",
  returns_doc = "the text; a secret if the template has used a secret",
  raises = { "template.syntax", "template.unsupported", "template.undefined", "template.value", "template.limit",
    "data.syntax", "data.limit" },
  doc = "Render a template",
  example = [[
local template = require "ops.template"
print(template.render("{% for name in servers %}server {{ name }};\n{% endfor %}", { servers = { "a", "b" } }))]],
  run = function(text, vars, options)
    native.internal("inputs/rendered_files").note_render(text)
    options.path = options.file and native.path_exists(options.file) and native.absolute_path(options.file) or nil
    options.on_role = native.internal("inputs/rendered_files").note_role
    options.on_failure = native.is_plan() and native.internal("plan/certain").of_template or nil
    return native.internal("template/render")(text, vars, options)
  end,
}

return module.seal()
