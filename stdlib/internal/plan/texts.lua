-- The texts that planned writes leave in files, so that a later change of the same file is planned on top of them.
-- Only diffs and edits use them: the script's own reads get the current state.
local native = ...

local texts = {}

---@class plan.Text
---@field text string
---@field mode string?  nil: the write keeps the mode
---@field is_ready boolean?  written by a ready step
---@field is_changed boolean?  that step changes the text, so its undo expects this one

---@type table<string, table<string, plan.Text>>  by place and path
local by_place = {}

---@param at any  the module `local` or a handle; another table names itself in `plan_id`
---@param path string
---@param options table
---@return table<string, plan.Text> files
---@return string path  in its shortest form
local function locate(at, path, options)
  local id = type(at) == "table" and (rawget(at, "plan_id") or "local") or tostring(at) .. (options.container or "")
  by_place[id] = by_place[id] or {}
  return by_place[id], id == "local" and native.absolute_path(path) or path:gsub("/+", "/"):gsub("/%./", "/") .. ""
end

---@param at any
---@param path string
---@param options table  of the call
---@return plan.Text?  nil in a run, and for a file without a planned text
function texts.find(at, path, options)
  if not next(by_place) then return nil end
  local files, key = locate(at, path, options)
  return files[key]
end

--- Notes a planned change of the path, which also replaces everything below it.
---@param at any
---@param path string
---@param options table  of the call
---@param file plan.Text?  nil: the text is unknown or secret
function texts.set(at, path, options, file)
  local files, key = locate(at, path, options)
  local earlier = files[key] or {}
  if file then file.mode = file.mode or earlier.mode end
  if earlier.is_changed and file and not file.is_ready and file.text ~= earlier.text then
    native.internal("plan/notes").overwrites[native.step_path() or ""] = path
  end
  for other in pairs(file and {} or files) do
    if other:sub(1, #key + 1) == key .. "/" then files[other] = nil end
  end
  files[key] = not (options.sensitive or native.in_sensitive_step()) and file or nil
end

--- The planned text, or else the result of read(). That is always called, so that the plan marks the uncertainty.
---@param at any
---@param path string
---@param options table  of the call
---@param read fun(): string
---@return string
function texts.read(at, path, options, read)
  local file = texts.find(at, path, options)
  if not file then return read() end
  local ok, failure = native.pcall(read)
  if not ok and not (native.is_error(failure) and failure.code:find("%.not_found$")) then error(failure, 0) end
  return file.text
end

return texts
