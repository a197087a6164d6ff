-- What a call does to a file: the declarations of host/runtime/base/file_effects.cpp, and the programs that are known.
local native = ...

local file_effects = {}

---@alias file_effects.Action
---| "read"  returns the content
---| "checksum"
---| "stat"  tells whether the path exists
---| "download"  copies it to this machine
---| "write"  replaces the path: with the argument `content`, or else with something unknown
---| "upload"  replaces it with the file `source` of this machine
---| "append"
---| "edit"  reads it, and writes it in a call of its own
---| "rename"  moves `source` to the path
---| "mkdir"
---| "chmod"
---| "delete"
---| "run"  its first argument is a command that may change anything
---| "query"  the same for a command that changes nothing
---| "set_node"  creates or replaces a ZooKeeper node
---| "ensure_node"
---| "transaction"  its first argument lists operations on nodes

--- The integers are positions of arguments, without the handle. host/runtime/base/file_effects.hpp explains the fields.
---@class file_effects.Effect
---@field action file_effects.Action?  nil: the function is not declared
---@field path integer?
---@field source integer?
---@field content integer?
---@field options integer?
---@field is_staged boolean?

---@type table<string, file_effects.Effect?>, file_effects.Effect
local DECLARED, NONE = {}, {}
for _, effect in ipairs(native.file_effects()) do
  for _, name in ipairs(effect.functions) do DECLARED[name] = effect end
end

---@class file_effects.Program
---@field removes boolean?  a path in its arguments is gone afterwards
---@field only_operands boolean?  it changes only the paths in its arguments
---@field replaces_last boolean?  it replaces its last argument
---@field content "deletes"|"copies"|"stores"|"prints"|nil  what it does with the content of its operands or its input

---@type table<string, file_effects.Program?>
file_effects.PROGRAMS = {
  rm = { removes = true, only_operands = true, content = "deletes" },
  unlink = { removes = true, only_operands = true, content = "deletes" },
  rmdir = { removes = true, only_operands = true },
  touch = { only_operands = true },
  mv = { removes = true, replaces_last = true, content = "copies" },
  cp = { replaces_last = true, content = "copies" },
  install = { replaces_last = true, content = "copies" },
  ln = { replaces_last = true },
  tee = { content = "stores" },
  cat = { content = "prints" },
}

---@param name string  "Host:write_file"
---@return file_effects.Effect
function file_effects.of(name) return DECLARED[name] or NONE end

--- The same, but only for the files of a machine: not for those in a container, and not for nodes.
---@param name string
---@return file_effects.Effect
function file_effects.on_machine(name)
  return (name:find("^local%.") or name:find("^Host:")) and DECLARED[name] or NONE
end

--- True if an argument of the function is the whole new content of a file.
---@param name string
---@return boolean
function file_effects.writes_content(name)
  local effect = file_effects.of(name)
  return effect.action == "write" and effect.content ~= nil
end

---@param owner string  "local", or the type of a handle
---@return table<string, file_effects.Effect>  by the name of the function without its owner
function file_effects.of_owner(owner)
  local found = {}
  for name, effect in pairs(DECLARED) do
    if name:match("^%a+") == owner then found[name:sub(#owner + 2)] = effect end
  end
  return found
end

return file_effects
