-- The `get` of a group writes to DIRECTORY/HOST/PATH. Stubs and older recordings may name DIRECTORY instead.
local native = ...

local codec = native.internal("test/seam/codec")
local downloads = native.internal("plan/downloads")

--- The position of the local path in the calls of a download.
local LOCAL_PATH = { ["Host:get"] = 2, ["local.exists"] = 1, ["local.list"] = 1, ["ssh.make_local_directory"] = 1,
  ["ssh.make_local_link"] = 1 }

--- The arguments with that directory; nil: the call is no part of such a download.
---@param call test.Call
---@return any[]?
return function(call)
  local position = LOCAL_PATH[call.call]
  local path = position and call.args[position]
  if type(path) ~= "string" then return nil end
  local own = path
  while own and not downloads.of_groups[own] do own = own:match("^(.+)/") end
  local directory = own and downloads.of_groups[own]
  if not directory then return nil end
  local arguments = codec.list { unpack(call.args) }
  arguments[position] = own == path and directory or directory:gsub("/$", "") .. path:sub(#own + 1)
  return arguments
end
