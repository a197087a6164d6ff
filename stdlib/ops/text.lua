-- Parses the output of commands.
local native = ...

local declare = native.internal("declare")
local plain_text = native.internal("plain_text")
local module = declare.module("ops.text", "Parse the output of commands; compare, encode, escape and sign texts", {
  doc = [[
Use it for text output. If a program can write JSON, prefer that (`data.from_json`).]],
  example = [[
local text = require "ops.text"
local rows = text.columns("NAME        STATE\nweb 1       Up 2 hours\ndb          Exited\n")
for _, row in ipairs(rows) do print(row.name, row.state) end]],
})

module.error("text.columns", "a table's header lacks an expected column",
  "compare the header in the message with `names`")

module.error("text.encoding", "the bytes are no text in UTF-8, and no byte order mark states another encoding",
  "save the file as UTF-8")

module.error("text.shell", "the script has an open quote, or syntax that needs a shell, such as a pipe or `$`",
  "close the quote, or write the values as text")

module.record("FieldsOptions", "How to split a line", {
  { "separator", "string", "the text between two fields; default: any number of blanks" },
  { "most", "integer", "maximum number of fields; the last one gets the rest of the line" },
})
module.record("ColumnsOptions", "How to read a table", {
  { "by", '"place"|"fields"',
    "place: cells are aligned with their titles (docker, kubectl); fields: cells are separated by blanks, the last"
    .. " one gets the rest (ps, df)", default = "place" },
  { "names", "string[]", "the titles in order, as in the header; default: the header is split at two or more blanks,"
    .. " with by = \"fields\" at every blank but that in df's \"Mounted on\"" },
})
module.record("DiffOptions", "How to show a difference", {
  { "before_name", "string", "name of the old text", default = "before" },
  { "after_name", "string", "name of the new text", default = "after" },
  { "context", "integer", "lines shown around each change", default = 3 },
})

local split_lines, split_fields = native.split_lines, native.split_fields

module.fn { "lines",
  params = { { "text", "string", "the output of a command" } },
  returns = "string[]",
  returns_doc = "the lines without their line breaks, and without a byte order mark",
  doc = "Split a text into its lines",
  run = function(text) return split_lines(text:sub(1, 3) == "\239\187\191" and text:sub(4) or text) end,
}

module.fn { "trim",
  params = { { "text", "string", "any text" } },
  returns = "string",
  doc = "Remove blanks and line breaks at both ends",
  for_text = native.trim,
  run = native.trim,
}

local function positive(value, what)
  if value and value < 1 then
    error(native.new_error("usage.argument",
      "argument 2 \"options." .. what .. "\": expected at least 1, got " .. value), 0)
  end
end

module.fn { "fields",
  params = { { "line", "string", "one line" }, { "options", "FieldsOptions?", "separator and maximum number" } },
  returns = "string[]",
  doc = "Split a line into fields",
  example = [[
local text = require "ops.text"
print(text.fields("tcp   0  127.0.0.1:22")[3], text.fields("root:x:0:0", { separator = ":" })[4])]],
  for_text = split_fields,
  run = function(line, options)
    positive(options.most, "most")
    if options.separator == "" then
      error(native.new_error("usage.argument", 'argument 2 "options.separator": must not be empty'), 0)
    end
    return split_fields(line, options.separator, options.most)
  end,
}

-- "CONTAINER ID" -> container_id
local function field_name(title)
  return (title:lower():gsub("[^%w\128-\255]+", "_"):gsub("^_", ""):gsub("_$", ""))
end

local function header_error(header, problem)
  error(native.new_error("text.columns", "the header " .. native.describe(header) .. " " .. problem), 0)
end

-- The position of a title in the header, as whole words: "NAME" does not match "NAMESPACE".
local function find_title(header, name, from)
  local first, last = header:find(name, from, true)
  while first do
    local begins_word = first == 1 or header:find("^%s", first - 1)
    if begins_word and not header:find("^%S", last + 1) then return first, last end
    first, last = header:find(name, first + 1, true)
  end
  return nil
end

local function named_titles(header, names)
  local titles, from = {}, 1
  for _, name in ipairs(names) do
    local first, last = find_title(header, name, from)
    if not first then header_error(header, "has no column " .. native.describe(name)) end
    titles[#titles + 1] = { name = name, first = first }
    from = last + 1
  end
  return titles
end

-- Titles are separated by two or more blanks; a single blank may be part of a title.
local function all_titles(header)
  local titles, from = {}, 1
  while true do
    local first = header:find("%S", from)
    if not first then return titles end
    local last = (header:find("%s%s", first) or #header + 1) - 1
    titles[#titles + 1] = { name = plain_text.trim_right(header:sub(first, last)), first = first }
    from = last + 1
  end
end

-- The titles with their terminal columns. If the first title is indented, the first cell begins at the start of the
-- line.
local function titles_by_place(header, names)
  local titles = names and named_titles(header, names) or all_titles(header)
  local offsets = {}
  for i, title in ipairs(titles) do offsets[i] = title.first end
  local columns = native.columns_of(header, offsets)
  local is_indented = columns[1] > 1 and not header:sub(1, offsets[1] - 1):find("%S")
  if is_indented then columns[1] = 1 end
  for i, title in ipairs(titles) do
    -- A title with several words may be several titles. Before an indented title there may be a column without one.
    title.may_be_several = i == 1 and is_indented or title.name:find("%s")
  end
  return { list = titles, columns = columns }
end

local function misplaced(line, title, problem)
  error(native.new_error("text.columns", "the line " .. native.describe(line) .. " is not aligned with the titles: "
    .. problem .. " " .. native.describe(title) .. '; for right-aligned numbers use by = "fields"'), 0)
end

-- Uses terminal columns, not bytes, because cells may have wide or accented characters.
local function cells_by_place(line, titles, names)
  local record = {}
  local cells, reaches_into = native.cells_at(line, titles.columns)
  if reaches_into then misplaced(line, titles.list[reaches_into].name, "text reaches into the column") end
  for i, title in ipairs(titles.list) do
    local cell = native.trim(cells[i])
    if title.may_be_several and cell:find("%s%s") then misplaced(line, title.name, "there are two cells below") end
    record[names[i]] = cell
  end
  return record
end

-- The last title of df has a blank.
local function titles_by_field(header)
  local titles = split_fields(header)
  if titles[#titles] == "on" and titles[#titles - 1] == "Mounted" then
    titles[#titles - 1], titles[#titles] = "Mounted on", nil
  end
  return titles
end

local function cells_by_field(line, names)
  local cells, record = split_fields(line, nil, #names), {}
  for i = 1, #names do record[names[i]] = cells[i] or "" end
  return record
end

module.fn { "columns",
  params = { { "text", "string", "a table with a header line" }, { "options", "ColumnsOptions?", "how to read it" } },
  returns = "any[]",
  returns_doc = "one record for each line; its fields are the titles in lower case, with _ for blanks",
  raises = { "text.columns" },
  doc = "Parse a table from the output of a command",
  example = [[
local text = require "ops.text"
local rows = text.columns("  PID CMD\n    1 /sbin/init splash\n", { by = "fields" })
print(rows[1].pid, rows[1].cmd)]],
  run = function(text, options)
    local list = split_lines(text)
    local header = table.remove(list, 1)
    if not header or not header:find("%S") then header_error(header or "", "is empty") end
    local records = {}
    local by_place = options.by == "place"
    local titles = by_place and titles_by_place(header, options.names) or options.names or titles_by_field(header)
    local names = {}
    for i, title in ipairs(by_place and titles.list or titles) do
      names[i] = field_name(by_place and title.name or title)
    end
    local shapes = native.internal("shapes")
    local shape = shapes.new("", names)
    for _, line in ipairs(list) do
      if line:find("%S") then
        local cells = by_place and cells_by_place(line, titles, names) or cells_by_field(line, names)
        records[#records + 1] = shapes.set(cells, shape)
      end
    end
    return records
  end,
}

module.fn { "shell_commands",
  params = { { "script", "string", "shell commands, separated by line breaks or semicolons" } },
  returns = "string[][]", returns_doc = "the words of each command, without their quotes",
  raises = { "text.shell" },
  doc = "Split a simple shell script into commands and words, without running it",
  example = [[
local commands = require("ops.text").shell_commands("docker run -e 'GREETING=good day' web  # the shop")
print(commands[1][4])]],
  run = function(script)
    local commands, problem = native.internal("shell_words").of_script(script)
    return commands or error(native.new_error("text.shell", problem), 0)
  end,
}

module.fn { "decode",
  params = { { "bytes", "string", "the content of a file" } },
  returns = "string", returns_doc = "the text in UTF-8, without a byte order mark",
  raises = { "text.encoding" },
  doc = "Decode a file that an editor has saved: UTF-8, or UTF-16 or UTF-32 with a byte order mark (BOM)",
  example = [[
print(require("ops.text").decode("\255\254o\0k\0"))]],
  run = function(bytes)
    local decoded = native.decode_text(bytes)
    return decoded.text or error(native.new_error("text.encoding", decoded.problem), 0)
  end,
}

module.fn { "is_utf8",
  params = { { "bytes", "string", "any bytes" } },
  returns = "boolean",
  doc = "Check whether bytes are valid UTF-8",
  example = [[
print(require("ops.text").is_utf8("caf\233"))]],
  run = function(bytes) return native.is_utf8(bytes) end,
}

module.fn { "to_base64",
  params = { { "bytes", "string|secret", "any bytes" } },
  returns = "any", returns_doc = "one line with padding; a secret if the bytes are one",
  doc = "Encode bytes in Base64",
  example = [[
print(require("ops.text").to_base64("port = 1\n"))]],
  run = function(bytes)
    local secret = native.reveal(bytes)
    return secret and native.hidden_text(native.to_base64(secret), "a secret in Base64") or native.to_base64(bytes)
  end,
}

module.fn { "from_base64",
  params = { { "text", "string", "with its padding; blanks and line breaks are skipped" } },
  returns = "string?", returns_doc = "the bytes; nil if the text is not Base64",
  doc = "Decode Base64",
  example = [[
print(require("ops.text").from_base64("cG9ydA=="))]],
  run = function(text) return native.from_base64(text) end,
}

local ENCODERS = { hex = native.to_hex, base64 = native.to_base64, bytes = tostring }

module.record("TextChecksumOptions", "Which checksum", {
  { "algorithm", '"sha256"|"sha1"|"sha384"|"sha512"|"md5"|"crc32"', "the hash function", default = "sha256" },
  { "encoding", '"hex"|"base64"|"bytes"', "the form of the result", default = "hex" },
})

module.fn { "checksum",
  params = { { "text", "string|secret", "the text" },
    { "options", "TextChecksumOptions?", "hash function and encoding" } },
  returns = "string",
  returns_doc = "by default its SHA-256, in hexadecimal",
  doc = "Compute the checksum of a text",
  example = [[
print(require("ops.text").checksum("port = 1\n"))]],
  run = function(text, options)
    return ENCODERS[options.encoding](native.digest(options.algorithm, native.reveal(text) or text))
  end,
}

module.record("HmacOptions", "Which HMAC", {
  { "algorithm", '"sha256"|"sha1"|"sha384"|"sha512"|"md5"', "the hash function", default = "sha256" },
  { "encoding", '"hex"|"base64"|"bytes"', "the form of the result", default = "hex" },
})

module.fn { "hmac",
  params = { { "key", "string|secret", "the key" }, { "message", "string|secret", "the text to sign" },
    { "options", "HmacOptions?", "hash function and encoding" } },
  returns = "string",
  doc = "Compute an HMAC, such as the signature of a webhook",
  example = [[
print(require("ops.text").hmac("key", '{"text":"disk full"}', { encoding = "base64" }))]],
  run = function(key, message, options)
    local bytes = native.digest(options.algorithm, native.reveal(message) or message, native.reveal(key) or key)
    return ENCODERS[options.encoding](bytes)
  end,
}

-- byte -> "%XX", filled on first use
local PERCENT = setmetatable({}, { __index = function(known, byte)
  known[byte] = ("%%%02X"):format(byte:byte())
  return known[byte]
end })

local function percent_encoded(text) return (text:gsub("[^%w._~-]", PERCENT)) end

module.fn { "url_encode",
  params = { { "text", "string|secret", "one segment of a path, or one value" } },
  returns = "any",
  returns_doc = "the text with %XX for all but letters, digits and -._~; a secret if the text is one",
  doc = "Escape a text for a URL (urlencode, percent-encoding, quote); the options `query` and `form` of http do it"
    .. " themselves",
  example = [[
print("https://git.example/projects/" .. require("ops.text").url_encode("shop/web app"))]],
  for_text = percent_encoded,
  run = function(text)
    local secret = native.reveal(text)
    return secret and native.hidden_text(percent_encoded(secret), "a URL-encoded secret") or percent_encoded(text)
  end,
}

module.fn { "html_escape",
  params = { { "text", "string", "any text" } },
  returns = "string",
  doc = "Escape a text for HTML or XML, as content or as an attribute in quotes",
  example = [[
print("<td>" .. require("ops.text").html_escape("load > 5 & rising") .. "</td>")]],
  for_text = plain_text.html_escape,
  run = plain_text.html_escape,
}

module.fn { "diff",
  params = {
    { "before", "string", "the old text" },
    { "after", "string", "the new text" },
    { "options", "DiffOptions?", "names and context" },
  },
  returns = "string",
  returns_doc = "the diff in the format of `diff -u`; empty if both are equal",
  doc = "Compare two texts",
  example = [[
local text = require "ops.text"
print(text.diff("port = 1\n", "port = 2\n", { before_name = "a.cnf", after_name = "a.cnf (new)" }))]],
  run = function(before, after, options)
    if options.context < 0 then
      error(native.new_error("usage.argument", 'argument 3 "options.context": expected at least 0'), 0)
    end
    return native.internal("diff").unified(before, after, options.before_name, options.after_name, options.context)
  end,
}

return module.seal()
