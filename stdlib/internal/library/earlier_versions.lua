-- What the built-in libraries declare about their earlier versions, each in its file internal/earlier_versions.lua.
-- Only the built-in file counts. It is data for opshost, so it is no file of a run and `require` never loads it.
local native = ...

local text = native.internal("front/text")

local earlier_versions = {}

--- A read that older recordings and stubs lack. The list part has patterns for the statement, or for an argument of
--- the command.
---@class library.AddedRead
---@field file string  below scripts/; it has the text
---@field mark "sql"|"check"|"position_check"|"first_line"|"script_name"|"last_argument"|"none"
---@field sender ("file"|"callee")?  for a text that others send too: the file, or a function that it calls, sends it
---@field former string[]?  a pattern and its replacement, which give the statement that 0.3.0 sent instead
---@field [integer] string

--- The reply to a read for which a test has no answer: `empty` is its result, and `error_code` makes it fail.
---@class library.DefaultAnswer
---@field empty table?
---@field error_code string?

--- Tells whether the file or folder that matches a pattern below scripts/ has made the call.
---@alias library.IsFrom fun(place: string): boolean

---@class library.EarlierVersions
---@field always_api_2 string[]?  its other procedures had api = 1 up to version 0.6.0
---@field added_reads library.AddedRead[]?
---@field added_checks table<string, string>?  module -> a function whose reads also occur elsewhere, so that no mark
---  can separate them. Without a recording that is `unmarked`, it makes no call and returns false
---@field default_answer (fun(call: test.Call, is_from: library.IsFrom): library.DefaultAnswer?)?  for other added reads
---@field adapt_module (fun(name: string, module: table, revision: integer?))?  gets each loaded module in a test, and
---  the revision of the recording's calls; nil: it has none, or is older than 0.6.0
---@field is_growing_command (fun(argv: any): boolean)?  true for a command whose arguments 3 and 5 are programs that
---  grow with each version. An older recording answers it although they differ

local FILE = "%s/internal/earlier_versions.lua"

---@param library string
---@return library.EarlierVersions?
local function load(library)
  local source = native.built_in_text(FILE:format(library))
  return source and assert(native.load(source, "=[" .. FILE:format(library) .. "]"))()
end

---@type library.EarlierVersions[]?
local all

--- Those of all built-in libraries, in the order of their names.
---@return library.EarlierVersions[]
function earlier_versions.all()
  all = all or text.map(text.keys(native.built_in_paths()), function(module)
    local library = module:match("^([^.]+)%.internal%.earlier_versions$")
    return library and load(library)
  end)
  return all
end

--- True if a run that version 0.6.0 has begun had api = 1 in this built-in procedure.
---@param procedure string
---@return boolean
function earlier_versions.had_api_1(procedure)
  local declared = load(procedure:match("^[^.]*"))
  return declared ~= nil and not text.find(declared.always_api_2 or {}, procedure)
end

--- The options that the built-in steps need with api = 2. Version 0.6.0 has none of them.
local OF_API_2 = { "trust_done = true", "recheck = false", " api = 1," }

---@param source string
---@return boolean
local function has_options_of_api_2(source)
  return text.map(OF_API_2, function(option) return source:find(option, 1, true) end)[1] ~= nil
end

--- True for a site's file that has the steps of a built-in module, but not their options for api = 2.
---@param file { path: string, relative: string }
---@return boolean
local function is_older_copy(file)
  local original = native.built_in_text((file.relative:gsub("/copy_%x+/", "/")))
  if not original or not has_options_of_api_2(original) then return false end
  local copy = native.text_if_exists(file.path) or ""
  local has_steps = copy:find(":step%(") or copy:find(":wait%(") or copy:find(":require%(")
  -- A procedure names its own version.
  return has_steps ~= nil and not copy:find("procedure.define", 1, true) and not has_options_of_api_2(copy)
end

---@type string[]?  the first part of their paths
local with_older_copies

--- True if the site replaces a module of this procedure's library, or a shared one, by a copy of version 0.6.0 or
--- older. With api = 2 a resume would repeat the changes of its steps.
---@param procedure string
---@return boolean
function earlier_versions.has_older_copy(procedure)
  with_older_copies = with_older_copies or text.map(native.script_folder_files(), function(file)
    return is_older_copy(file) and file.relative:match("^[^/]*")
  end)
  return (text.find(with_older_copies, procedure:match("^[^.]*")) or text.find(with_older_copies, "shared")) ~= nil
end

return earlier_versions
