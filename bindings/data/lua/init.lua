-- The Lua part of `data`: INI, CSV, .env, and JSON in place. The parsers are loaded on first use.
local native = ...

local module = native.internal("declare").module("data", "Documents")
local data = module.exports

module.fn { "edit_json",
  params = { { "text", "string", "an object or a list; an empty text is an empty object" },
    { "options", "ReadOptions?", "source of the text" } },
  returns = "YamlText",
  returns_doc = "the document, with the methods and paths of edit_yaml; its text() returns JSON",
  raises = { "data.syntax", "data.duplicate_key", "data.number", "data.limit", "data.mismatch" },
  doc = "Edit a JSON text in place: everything else keeps its order, indentation and spelling",
  example = [[
local data = require "data"
local daemon = data.edit_json('{\n  "mtu": 1500\n}\n')
daemon:set("log-opts.max-size", "10m")
print(daemon:text())]],
  run = function(text, options)
    if not text:find("%S") then text = "{}\n" end
    if type(data.from_json(text, options)) ~= "table" then
      native.internal("data/source").new(text, options.file):fail("data.mismatch", 1,
        "the document is neither an object nor a list; write its new value with to_json")
    end
    return data.edit_yaml(text, options)
  end,
}

module.record("CsvOptions", "Options for reading CSV", {
  { "file", "string", "name of the text's source, for errors" },
  { "separator", "string", "one character; by default the comma, semicolon or tab of the first row" },
  { "header", "boolean", "the first row has the names of the columns", default = true },
})

module.fn { "from_csv",
  params = { { "text", "string", "the rows" }, { "options", "CsvOptions?", "source, separator and header" } },
  returns = "any",
  returns_doc = "a list of rows: each maps column names to strings, or is a list of strings with header = false",
  raises = { "data.syntax", "data.duplicate_key", "data.mismatch", "usage.argument" },
  doc = "Read CSV (RFC 4180), also as spreadsheets save it",
  example = [[
local data = require "data"
for _, row in ipairs(data.from_csv('host,note\nweb-1,"old, slow"\n')) do print(row.host, row.note) end]],
  run = function(text, options) return native.internal("data/csv").read(text, options, data.list) end,
}

module.record("CsvWriteOptions", "Options for writing CSV", {
  { "columns", "string[]", "the fields to write, in order; for rows that are lists, their titles. Default: the columns "
    .. "of a query, or all fields sorted by name" },
  { "separator", "string", "one character", default = "," },
  { "header", "boolean", "write the names of the columns first", default = true },
  { "escape_formulas", "boolean", "put ' before a text that begins with =, or that begins with +, - or @ and can call "
    .. "a function, a program or another file. Phone numbers and -Xmx1g stay. Use false for a file that a program "
    .. "reads", default = true },
})

module.fn { "to_csv",
  params = { { "rows", "any", "a list of records, or of lists" },
    { "options", "CsvWriteOptions?", "columns and form" } },
  returns = "string",
  returns_doc = "a line for each row; nil and ops.null are empty fields",
  raises = { "usage.argument" },
  doc = "Write CSV (RFC 4180) for a spreadsheet; a formula is escaped, so that it stays text",
  example = [[
local data = require "data"
io.write(data.to_csv({ { host = "web-1", note = "=old, slow" } }, { columns = { "host", "note" } }))]],
  run = function(rows, options) return native.internal("data/csv_writer").text(rows, options) end,
}

module.record("IniOptions", "Options for reading an INI text", {
  { "file", "string", "name of the text's source, for errors and the default dialect" },
  { "dialect", '"plain"|"mysql"|"systemd"|"python"', "by default mysql for .cnf, systemd for units, and python "
    .. "(configparser) for .repo. Otherwise plain, which reads values literally and rejects those that the other "
    .. "dialects would read differently" },
  { "keep_quotes", "boolean", "true: in the plain dialect, `set` puts a value into the quotes of the old one, or into "
    .. "those that PHP needs", default = false },
})

module.record("IniSetting", "A setting of an INI text", {
  { "section", "string", "its section; empty above the first one", required = true },
  { "name", "string", "its name, as written", required = true },
  { "value", "any", "its value; true for a name without one", required = true },
  { "line", "integer", "the line where it begins, from 1", required = true },
})

local ini = module.handle("IniText", "An INI text that is being edited")
local PATH = { "path", "any", '"section.name", or { section, name }; the section above the first one is ""' }
local REFUSES = { "data.duplicate_key", "data.edit", "data.mismatch", "data.unwritable", "usage.argument" }

module.fn { "edit_ini",
  params = { { "text", "string", "the lines" }, { "options", "IniOptions?", "source and dialect of the text" } },
  returns = "IniText",
  returns_doc = "the settings; their text() returns the changed text",
  raises = { "data.syntax", "data.limit", "usage.argument" },
  doc = "Edit an INI text in place, such as my.cnf or a systemd unit: everything else is preserved byte for byte",
  example = [[
local data = require "data"
local settings = data.edit_ini("[mysqld]\nport = 3306 # default\n", { file = "my.cnf" })
settings:set("mysqld.port", 3307)
settings:set("mysqld.skip-name-resolve", true)
print(settings:text())]],
  run = function(text, options)
    return ini.new(native.internal("data/ini/editor").new(text, options), options.file or "INI")
  end,
}

ini.method { "get", params = { PATH },
  returns = "any",
  returns_doc = "a string; nil if there is none; true for a name without a value",
  raises = { "data.mismatch", "usage.argument" },
  doc = "Read a value of this text; if a name appears twice, the last one wins. Includes and [DEFAULT] are not "
    .. "followed",
  run = function(editor, path) return editor:get(path) end,
}

ini.method { "set",
  params = { PATH, { "value", "any", "a string or a number; true writes the name alone" } },
  raises = REFUSES,
  doc = "Set a value, or add it at the end of its section; a missing section is added at the end of the text. The"
    .. " plain dialect adds it before a final `include`",
  run = function(editor, path, value)
    if type(value) == "number" or type(value) == "cdata" then value = data.to_json(value) end
    if type(value) ~= "string" and value ~= true then
      error(native.new_error("usage.argument", ('argument 2 "value": expected a text, a number or true, got %s; for '
        .. 'false give the text that the program reads, such as "0" or "no"'):format(native.describe(value))), 0)
    end
    editor:set(path, value)
  end,
}

ini.method { "delete", params = { PATH },
  raises = REFUSES,
  doc = "Delete a setting with its lines, if there is one",
  run = function(editor, path) editor:delete(path) end,
}

ini.method { "list", params = {},
  returns = "IniSetting[]",
  raises = { "data.mismatch" },
  doc = "List all settings, in the order of the text",
  run = function(editor) return editor:list() end,
}

ini.method { "text", params = {},
  returns = "string",
  doc = "The current text",
  run = function(editor) return editor.source.text end,
}

local dotenv = module.handle("DotenvText", "A .env file that is being edited")
local VARIABLE = { "name", "string", "the variable" }

module.fn { "edit_dotenv",
  params = { { "text", "string", "lines NAME=value" }, { "options", "ReadOptions?", "source of the text" } },
  returns = "DotenvText",
  returns_doc = "the variables; their text() returns the changed text",
  raises = { "data.syntax" },
  doc = "Read or edit a .env file of Docker Compose or python-dotenv, also with CRLF: everything else is preserved",
  example = [[
local data = require "data"
local settings = data.edit_dotenv("TITLE = My shop # shown\r\nTAG=1\r\n")
settings:set("TAG", "2")
print(settings:get("TITLE"), settings:text())]],
  run = function(text, options)
    return dotenv.new(native.internal("data/dotenv").new(text, options.file), options.file or ".env")
  end,
}

dotenv.method { "get", params = { VARIABLE },
  returns = "any",
  returns_doc = "a string; nil if it is not set; a ShellExpression if it uses a variable, or if programs read it "
    .. "differently",
  raises = { "usage.argument" },
  doc = "Read a variable; of two lines the last one counts",
  run = function(editor, name) return editor:get(name) end,
}

dotenv.method { "set", params = { VARIABLE, { "value", "any", "a string, or a ShellExpression" } },
  raises = { "data.duplicate_key", "data.edit", "data.syntax", "data.unwritable", "usage.argument" },
  doc = "Set a variable, or add it: at the end, or before the first value that uses it",
  run = function(editor, name, value)
    if type(type(value) == "table" and value.expression or value) ~= "string" then
      error(native.new_error("usage.argument", 'argument 2 "value": expected a string or a ShellExpression, got '
        .. native.describe(value)), 0)
    end
    editor:set(name, value)
  end,
}

dotenv.method { "delete", params = { VARIABLE },
  raises = { "data.duplicate_key", "data.edit", "usage.argument" },
  doc = "Delete a variable with its line, if there is one",
  run = function(editor, name) editor:delete(name) end,
}

dotenv.method { "list", params = {},
  returns = "ShellAssignment[]",
  doc = "List the assignments, in the order of the text",
  run = function(editor) return editor:list() end,
}

dotenv.method { "text", params = {},
  returns = "string",
  doc = "The current text",
  run = function(editor) return editor.source.text end,
}

return module.seal()
