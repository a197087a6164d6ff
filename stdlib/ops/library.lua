-- Declares a script library.
local native = ...

local names = native.internal("names")
local registry = native.internal("library/registry")

local module = native.internal("declare").module("ops.library", "Script libraries with settings, hooks and files", {
  doc = [[
A library is a directory of procedures and modules with a file `library.lua`, which returns `library.define{...}`. Its
other files get that value with `require "NAME.library"`. `opshost new --library NAME` writes a working library, and
docs/guides/writing-a-library.md explains it.

A library has the fields `name`, `version` and `settings`. The settings are its defaults with the changes of `site.lua`.
As in a procedure's parameters, a duration is a number of seconds, and reading a name that is not declared raises.]],
  example = [[
local ark = require "ark.library"
print(ark.name, ark.version, ark.settings.times.grace)]],
})

module.error("script.library",
  "a library is invalid, needs a newer opshost or has another one's name; or a copy of its module is outdated",
  "correct the file in the message, or the list of script directories")
module.error("script.project", "opshost.toml is invalid or unsafe", "`opshost help projects` describes the file")

module.record("LibraryDefinition", "A library", {
  { "summary", "string", "one line, for help", required = true },
  { "version", "string", "its own version; runs record it", required = true },
  { "requires", "string", "the oldest version of opshost that can run it" },
  { "oldest_run", "string", "its oldest version whose runs it can continue; raise it when steps or facts change" },
  { "settings", "any", "name -> a kind of `procedure.param`, or a table of them; site.lua changes them" },
  { "settings_files", "any", 'instead, for lists and maps of records: "NAME" or "NAME.PART" -> a module that returns'
    .. " the defaults" },
  { "section_titles", "table<string, string>", "the id of a `ctx:section` -> its title in runbooks" },
  { "settings_warnings", "string", "a module whose function warnings(name, defaults) returns a list of texts about"
    .. " settings that a site has changed; `opshost check`, plans and runs print them" },
  { "settings_errors", "string", "a module whose function errors(name, defaults) returns a list of texts about changed"
    .. " settings that cannot work; `opshost check` fails, and plans and new runs are refused" },
  { "hooks", "any", '"NAME.HOOK" -> what the function with this name in `hooks` of site.lua does, and what it gets' },
  { "checks", "string", "what the functions in `checks.NAME` of site.lua do; without it, site.lua must have none" },
  { "assumptions", "string", "the module that returns its `ops.doctor.declare(...)`, for help" },
})

local handle = module.handle("Library", "A script library: the value of its file library.lua")

handle.method { "path",
  params = { { "relative", "string", 'a file in the library\'s directory: "templates/etcd.conf.j2"' } },
  returns = "string", returns_doc = "its absolute path", raises = { "script.library" },
  doc = "Find a file of the library. A site's file with the same path replaces it. Bundles and fleets have the files"
    .. " in templates/ and files/",
  example = [[
print(require("ark.library"):path "site.lua")]],
  run = function(library, relative) return native.internal("library/files").path(library, relative) end }

handle.method { "read",
  params = { { "relative", "string", "as for `path`" } },
  returns = "string", returns_doc = "its content", raises = { "script.library" },
  doc = "Read a file of the library, such as a program for the hosts. It needs no `uses`, and no stub in a test",
  example = [[
print(#require("ark.library"):read "site.lua")]],
  run = function(library, relative) return native.internal("library/files").read(library, relative) end }

handle.method { "is_planned",
  params = { { "word", "string", "an argument of a command, such as the text of a script" } },
  returns = "boolean", returns_doc = "false also without a saved plan, and outside of a step",
  doc = "Tell whether the saved plan of this run has a command with this word. A library that has replaced a command"
    .. " can then still follow the plans of its older version",
  example = [[
print(require("ark.library"):is_planned "myadm")]],
  run = function(_, word) return native.internal("plan/saved_changes").has_word(word) end }

handle.method { "command",
  params = { { "setting", "string", 'a setting with an argv or a statement: "commands.start"' },
    { "values", "any?", "placeholder in capitals -> its text, or a list of arguments" } },
  returns = "any", returns_doc = "a copy with the placeholders replaced", raises = { "script.library" },
  doc = "Get a command from the library's settings. Call it in the step or undo that sends the command: `plan"
    .. " --details` then names the setting",
  example = [[
print(unpack(require("tianqing.library"):command("commands.unit_stop", { UNIT = "kubelet" })))]],
  run = function(library, setting, values)
    return native.internal("library/commands").filled(library, setting, values or {})
  end }

handle.method { "shell_command",
  params = { { "setting", "string", "a setting with an argv" },
    { "variables", "any?", 'placeholder in capitals -> a variable of the script, such as "$1"' } },
  returns = "string", returns_doc = "the command, quoted for a shell", raises = { "script.library" },
  doc = "Like `command`, for a line of a shell script",
  example = [[
print(require("tianqing.library"):shell_command("commands.unit_start", { UNIT = "$1" }))]],
  run = function(library, setting, variables)
    return native.internal("library/commands").shell_line(library, setting, variables or {})
  end }

handle.method { "hook",
  params = { { "name", "string", "one of its `hooks`" } },
  returns = "any", returns_doc = "the function of site.lua; nil: it has none", raises = { "script.library" },
  doc = "Get the site's function for a hook. For a task that a person does otherwise, use `hook` of ctx:manual",
  example = [[
print(require("ark.library"):hook "ark.butler.green" ~= nil)]],
  run = function(library, name)
    local declared = library.definition.hooks
    if not declared[name] then
      registry.fail(library, "`hooks` lacks %q%s", name, native.nearest(name, names.sorted(declared)))
    end
    return (native.internal("site/file").read_if_module().hooks or {})[name]
  end }

handle.method { "checks",
  params = {},
  returns = "any", returns_doc = "name -> function",
  doc = "Get the site's own health checks for this library",
  example = [[
for name in pairs(require("ark.library"):checks()) do print(name) end]],
  run = function(library) return (native.internal("site/file").read_if_module().checks or {})[library.name] or {} end }

handle.method { "remember",
  params = { { "key", "string", "what the value is about" }, { "value", "any", "plain data, at most 64 KiB as JSON" } },
  raises = { "journal.not_writable" },
  doc = "Keep a value in the state directory, for a plain script that a timer runs. That is no change, so it stores no"
    .. " run. A plan and --observe-only keep nothing. A procedure uses facts and ctx:last instead",
  example = [[
require("ark.library"):remember("last poll", { time = os.time() })]],
  run = function(library, key, value) native.internal("library/memory").remember(library, key, value) end }

handle.method { "recall",
  params = { { "key", "string", "as for `remember`" } },
  returns = "any", returns_doc = "nil: no value was kept", raises = { "journal.not_readable", "journal.damaged" },
  doc = "Get the value that `remember` has kept last",
  example = [[
print(require("ark.library"):recall "last poll" ~= nil)]],
  run = function(library, key) return native.internal("library/memory").recall(library, key) end }

--- Raises unless the field is a table of texts whose keys start with the library's name.
---@param library library.Library
---@param field string
---@param map any
---@return table<string, string>
local function own_texts(library, field, map)
  if map == nil then return {} end
  if type(map) ~= "table" then registry.fail(library, "`%s` must be a table, got %s", field, native.describe(map)) end
  for _, key in ipairs(names.sorted(map)) do
    if type(key) ~= "string" or key:match("^[^.]*") ~= library.name or type(map[key]) ~= "string" then
      registry.fail(library, "`%s` must have names that start with %q, each with a text; got %s = %s", field,
        library.name, native.describe(key), native.describe(map[key]))
    end
  end
  return map
end

---@param library library.Library
---@param definition table
local function add_sections(library, definition)
  local files = own_texts(library, "settings_files", definition.settings_files)
  for name, file in pairs(files) do
    if file:match("^[^.]*") ~= library.name or not registry.original(file) then
      registry.fail(library, "`settings_files` has %q, which is not a module of the library", file)
    end
    library.sections[name] = { name = name, library = library, module = file }
  end
  if definition.settings == nil then return end
  if files[library.name] then
    registry.fail(library, "`settings` and `settings_files` both declare settings.%s; keep one", library.name)
  end
  native.internal("library/typed_settings").check_declaration(library, definition.settings, "settings")
  library.sections[library.name] = { name = library.name, library = library }
end

--- A resume reads the field from the text of the file (operator/outdated_library.lua).
---@param library library.Library
---@param definition table
local function check_oldest_run(library, definition)
  local oldest, compare = definition.oldest_run, native.globals.require("ops.version").compare
  if oldest == registry.literal(library, "oldest_run") and compare(oldest, definition.version) <= 0 then return end
  registry.fail(library, '`oldest_run` must be a version in quotes, such as "1.2.0", and not later than `version`, %q',
    definition.version)
end

module.fn { "define",
  params = { { "definition", "LibraryDefinition", "its description, settings and hooks" } },
  returns = "Library", returns_doc = "for library.lua to return", raises = { "script.library" },
  doc = "Define the library of this file; its name is that of the directory",
  example = [[
local machine = require "local"
machine.mkdir("shop")
machine.write_file("shop/library.lua", [=[
local library, param = require "ops.library", require("ops.procedure").param
return library.define {
  summary = "Operate the shop", version = "1.0.0",
  settings = { port = param.integer { default = 8080, doc = "where it listens" } },
}]=])]],
  run = function(definition)
    local library = registry.defining
    if not library or library.definition then
      error(native.new_error("script.library", "library.define must be called once, by the file NAME/library.lua in a"
        .. ' script directory. Load that file with require "NAME.library". NAME must not be a module of opshost'), 0)
    end
    if definition.requires then registry.check_opshost_version(library, definition.requires) end
    if definition.oldest_run then check_oldest_run(library, definition) end
    definition.hooks = own_texts(library, "hooks", definition.hooks)
    add_sections(library, definition)
    local fields = setmetatable({ name = library.name, version = definition.version }, { __index = function(_, key)
      local section = key == "settings" and library.sections[library.name]
      return section and native.internal("site/settings").for_scripts(section) or nil
    end })
    library.definition, library.handle = definition, handle.new(library, "library " .. library.name, fields)
    return library.handle
  end }

module.record("FunctionDefinition", "A function of a library's module", {
  { "name", "string", 'as a script calls it: "haproxy.drained"', required = true },
  { "doc", "string", "what it does, and what a rollback cannot undo; paragraphs and lists", required = true },
  { "arguments", "string[]", 'their names. The one called "options" is checked', required = true },
  { "options", "any", "name -> a kind of `procedure.param`. For other values, a table with `type`, `doc`, and"
    .. ' `optional` or `default`; `type` is "function", "any", or a type such as "table<string, string>"' },
  { "example", "string", "Lua code, for help" },
  { "run", "function", "gets the arguments. The options have their defaults, and a duration is a number of seconds",
    required = true },
})

module.fn { "fn",
  params = { { "definition", "FunctionDefinition", "its options, help and code" } },
  returns = "any", returns_doc = "the function, for the module to export", raises = { "script.library" },
  doc = "Define a function with typed options. An unknown, missing or wrong option raises before `run` is called, and"
    .. " `opshost help LIBRARY.MODULE` describes the function",
  example = [[
local library, param = require "ops.library", require("ops.procedure").param
local greet = library.fn {
  name = "greet", doc = "Print a greeting.", arguments = { "options" },
  options = { name = param.string { default = "world", doc = "whom to greet" } },
  run = function(options) print("hello, " .. options.name) end,
}
greet { name = "shop" }]],
  run = function(definition) return native.internal("library/functions").define(definition) end }

return module.seal()
