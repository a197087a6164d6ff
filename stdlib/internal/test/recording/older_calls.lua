-- The reads of the built-in libraries that older recordings and stubs lack. Each library declares its own
-- (library/earlier_versions.lua).
--
-- A mocked run gives each such read a mark, as opshost 0.4.0 did in the libraries themselves. So the recordings and
-- stubs of that version still match, and an older answer to the same text is not taken for it. A marked read without an
-- answer gets an empty one (site/replies.lua). A recording with `unmarked` in its header has no marks.
local native = ...

local codec = native.internal("test/seam/codec")
local context = native.internal("test/seam/context")
local earlier_versions = native.internal("library/earlier_versions")
local text = native.internal("front/text")

-- Taken before a plan replaces it by one that tells the future type of an unknown value.
local type = type

local older_calls = {}

local MARK, CHECK = "opshost: health check", " /* opshost check */"

--- Each changes a list that has the matching text at `i`.
---@type table<string, fun(list: any[], i: integer)>
local MARKS = {
  sql = function(list, i) list[i] = ("%s /* %s */"):format(list[i], MARK) end,
  -- No stub answers a query with one of these two.
  check = function(list, i) list[i] = list[i] .. CHECK end,
  position_check = function(list, i) list[i] = list[i] .. " /* position */" .. CHECK end,
  first_line = function(list, i) list[i] = ("# %s\n%s"):format(MARK, list[i]) end,
  script_name = function(list, i) list[i + 1] = MARK end,
  last_argument = function(list) list[#list + 1] = list[#list] ~= MARK and MARK or nil end,
  none = function() end,
}

---@type library.AddedRead[]
local added_reads = {}
for _, library in ipairs(earlier_versions.all()) do text.append(added_reads, library.added_reads or {}) end

--- A site may have its own copy of a file, in another folder.
---@param path string
---@param read library.AddedRead
---@return boolean
local function is_file_of(path, read) return path:gsub("/copy_[^/]*/", "/"):find(read.file, 1, true) ~= nil end

---@param read library.AddedRead
---@param call test.Call
---@return boolean
local function has_sent(read, call)
  if not read.sender then return true end
  if context.current().outer then return false end
  if read.sender == "file" then return is_file_of(call.at, read) end
  for level = 2, 200 do
    local frame = native.get_info(level, "S")
    if not frame then break end
    if is_file_of(frame.source, read) then return true end
  end
  return false
end

--- A site's copy of a file of 0.4.0 has its marks already.
---@param texts any[]
---@param call test.Call
---@return library.AddedRead?
---@return integer? position of the text
local function find(texts, call)
  for i, sent in ipairs(texts) do
    local is_plain = type(sent) == "string" and sent:sub(-2) ~= "*/"
    for _, read in ipairs(is_plain and added_reads or {}) do
      for _, pattern in ipairs(read) do
        if sent:find(pattern) and has_sent(read, call) then return read, i end
      end
    end
  end
  return nil
end

---@param list any[]
---@param first any
---@return any[]  a copy with another first item
local function with_first(list, first) return codec.list { first, unpack(list, 2) } end

--- Gives a call of a mocked run its mark. `plain_args` then has the arguments as they were.
---@param call test.Call
function older_calls.mark(call)
  local args, first = call.args, call.args[1]
  if call.change or not (call.call:find("[.:]read$") or call.module == "mysql") then return end
  if context.current().is_mysql_check and type(first) == "string" then
    call.plain_args, call.args = args, with_first(args, first .. CHECK)
    return
  end
  local is_command = type(first) == "table"
  local texts = is_command and with_first(first, first[1]) or { first }
  local read, position = find(texts, call)
  if not read or not position then return end
  MARKS[read.mark](texts, position)
  call.plain_args, call.args, call.may_be_empty = args, with_first(args, is_command and texts or texts[1]), true
  call.former_args = read.former and with_first(args, (first:gsub(read.former[1], read.former[2])))
end

--- Prepares a mocked run.
---@param is_unmarked boolean?  of its recording
---@param revision integer?  of that recording's calls; nil: before 0.6.0
function older_calls.install(is_unmarked, revision)
  -- The safety checks of the binding continue without an answer.
  context.on_load("mysql/replication", function(replication)
    for _, name in ipairs { "check", "check_channels" } do
      local check = replication[name]
      replication[name] = function(...) return context.with({ is_mysql_check = true }, check, ...) end
    end
  end)
  native.on_require = function(name, module)
    local original = name:gsub("%.copy_[^.]*", "")
    for _, library in ipairs(type(module) == "table" and earlier_versions.all() or {}) do
      local check = not is_unmarked and (library.added_checks or {})[original]
      if check then module[check] = function() return false end end
      if library.adapt_module then library.adapt_module(original, module, revision) end
    end
  end
end

return older_calls
