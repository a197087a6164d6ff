-- luajit tools/embed/main.lua LIST BLOB: packs the built-in files, and the bytecode of the Lua modules among them, into
-- one file. LIST has a line "NAME<tab>PATH" for each, sorted by name (cmake/EmbedLua.cmake).
-- host/runtime/lua/source/embedded.cpp reads BLOB, and describes its layout.
local ffi = require "ffi"
local compile = dofile((arg[0]:gsub("main%.lua$", "bytecode.lua")))

local list_path, blob_path = ...

--- The name of a module in messages and tracebacks, as the runtime would load its source.
---@param name string
---@return string?  nil: the file is data, such as a template or a runbook to copy
local function chunk_name_of(name)
  local folder, module = name:match("^(%l+)/(.*)%.lua$")
  if folder == "stdlib" then return "=[opshost] " .. module:gsub("/", ".") end
  if folder == "internal" and not module:find("^examples/") then return "=[opshost] " .. module end
  if folder ~= "scripts" then return nil end
  local subfolder = module:match("^[^/]+/([^/]+)/")
  if subfolder == "templates" or subfolder == "files" then return nil end
  return "@" .. name
end

---@param name string
---@param path string
---@return string text
---@return string bytecode  empty for data
local function read_and_compile(name, path)
  local file = assert(io.open(path, "rb"))
  local text = assert(file:read("*a"))
  file:close()
  local chunk_name = chunk_name_of(name)
  if not chunk_name then return text, "" end
  local bytecode, syntax_error = compile(text, chunk_name)
  return text, bytecode or error(("cannot compile %s: %s"):format(path, syntax_error), 0)
end

--- In the byte order of this machine. Both supported architectures are little-endian.
---@param value integer
---@return string
local function uint32(value) return ffi.string(ffi.new("uint32_t[1]", value), 4) end

local names, texts, bytecodes = {}, {}, {}
for line in io.lines(list_path) do
  local name, path = line:match("^([^\t]+)\t(.+)$")
  local text, bytecode = read_and_compile(name, path)
  table.insert(names, name)
  table.insert(texts, text)
  table.insert(bytecodes, bytecode)
end

local sizes, contents = {}, {}
for _, column in ipairs { names, bytecodes, texts } do
  for _, content in ipairs(column) do
    table.insert(sizes, uint32(#content))
    table.insert(contents, content .. "\0")
  end
end
local blob = assert(io.open(blob_path, "wb"))
assert(blob:write(uint32(#names), table.concat(sizes), table.concat(contents)))
assert(blob:close())
