-- Adds the diff of write_preview.lua to `write_file` and `put` of a handle type.
local native = ...

local classifier = native.internal("secrets/classifier")
local preview = native.internal("plan/write_preview")
local with_local_reads = native.internal("with_local_reads")

---@param methods table
---@param owner string  the name of the type
return function(methods, owner)
  preview.watch_other_changes(methods, owner)
  local write_file, put = methods.write_file, rawget(methods, "put")
  methods.write_file = function(...)
    local arguments, count = { ... }, select("#", ...)
    local at, path, content, options = ...
    if native.is_unknown(at) or type(at) ~= "userdata" then return write_file(...) end
    preview.planned(function() write_file(unpack(arguments, 1, count)) end, at, path, options, preview.given(content))
  end
  if not put then return end
  methods.put = function(...)
    local arguments, count = { ... }, select("#", ...)
    local at, source, path, options = ...
    if native.is_unknown(at) or native.is_unknown(source) then return put(...) end
    if type(at) ~= "userdata" or type(source) ~= "string" then return put(...) end
    local changes_before = native.planned_changes()
    local result
    if classifier.is_password_file(source, false) then
      result = put(...)
    else
      result = preview.planned(function() return put(unpack(arguments, 1, count)) end, at, path, options,
        function() return with_local_reads(preview.read, native.globals.require("local"), source) end)
    end
    if native.planned_changes() > changes_before then native.internal("plan/certain").check_upload(source) end
    return result
  end
end
