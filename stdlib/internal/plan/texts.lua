-- The texts that planned writes leave in files, so that a later change of the same file is planned on top of them.
-- Only diffs and edits use them: the script's own reads get the current state.
local native = ...

local texts = {}

local NOT_FOUND = { "local.not_found", "ssh.not_found", "docker.not_found", "k8s.not_found" }

---@class plan.Text
---@field text string?  nil: it is unknown, or the plan has hidden it, so no later diff may show it
---@field mode string?  nil: the write keeps the mode
---@field lookup function?  see set_directory; its key ends with "/"
---@field is_ready boolean?  written by a ready step
---@field expected string?  the SHA-256 that the undo of an earlier ready step accepts
---@field overwritten_by string?  the step since which the text is not the expected one

---@type table<string, table<string, plan.Text>>  by place and path
local by_place = {}

---@type table<table, table<string, string[]?>?>  the files of a place -> "directory/" -> the keys at any depth below it
local below = {}

--- Iterates over "/", "/a/" and "/a/b/" for "/a/b/c".
---@param key string
---@return fun(): string?
local function directories_of(key)
  local position = 0
  return function()
    local slash = key:find("/", position + 1, true)
    if not slash then return nil end
    position = slash
    return key:sub(1, slash)
  end
end

---@param files table<string, plan.Text>
---@param key string
---@param file plan.Text
local function store(files, key, file)
  local directories = below[files] or {}
  for directory in directories_of(files[key] and "" or key) do
    directories[directory] = directories[directory] or {}
    table.insert(directories[directory], key)
  end
  files[key], below[files] = file, directories
end

---@param at any  the module `local` or a handle; another table names itself in `plan_id`
---@param path string
---@param options table
---@return table<string, plan.Text> files
---@return string path  in its shortest form, without the "/" at the end that marks the key of a directory
local function locate(at, path, options)
  local id = type(at) == "table" and (rawget(at, "plan_id") or "local") or tostring(at) .. (options.container or "")
  by_place[id] = by_place[id] or {}
  local shortest = id == "local" and native.absolute_path(path) or path:gsub("/+", "/"):gsub("/%./", "/")
  return by_place[id], (shortest:gsub("/$", ""))
end

---@param at any
---@param path string
---@param options table  of the call
---@return plan.Text?  nil in a run, and for a file without a planned text
function texts.find(at, path, options)
  if not next(by_place) then return nil end
  local files, key = locate(at, path, options)
  local file, directory = files[key], key
  while not file and directory:find("./") do
    directory = directory:match("^(.*)/")
    file = files[directory .. "/"] and (files[directory .. "/"].lookup(key:sub(#directory + 1)) or {})
  end
  return file and file.text and file or nil
end

--- Notes a directory that gets its content from an archive. lookup("/conf/a") returns a plan.Text, or nil.
---@param at any
---@param path string
---@param options table  of the call
---@param lookup fun(below: string): plan.Text?
function texts.set_directory(at, path, options, lookup)
  local files, key = locate(at, path, options)
  store(files, key .. "/", { lookup = lookup })
end

--- Notes a planned write.
---@param at any
---@param path string
---@param options table  of the call
---@param file plan.Text
function texts.set(at, path, options, file)
  local files, key = locate(at, path, options)
  local earlier, overwrites = files[key] or {}, native.internal("plan/notes").overwrites
  file.mode, file.expected = file.mode or earlier.mode, file.expected or earlier.expected
  if file.expected and not file.is_ready then
    local step = earlier.overwritten_by or native.step_path() or ""
    file.overwritten_by = not (file.text and native.sha256(file.text) == file.expected) and step or nil
    overwrites[step] = file.overwritten_by and path or overwrites[step] ~= path and overwrites[step] or nil
  end
  if options.sensitive or native.in_sensitive_step() then file.text = nil end
  store(files, key, file)
end

--- Ends the plan with which a rollback looks ahead.
function texts.forget_all() by_place, below = {}, {} end

--- Forgets the texts of the files and directories that the arguments of a planned call name, as in "cp old new".
---@param at any
---@param argument any
---@param options table  of the call
function texts.forget(at, argument, options)
  if not next(by_place) or native.is_unknown(argument) then return end
  if type(argument) == "table" then
    for _, part in ipairs(argument) do
      if not native.is_unknown(part) and type(part) ~= "table" then texts.forget(at, part, options) end
    end
    return
  end
  local line = tostring(argument)
  local names = native.internal("front/text").words(line, "[^%s%z'\";<>|&=]+")
  for _, name in ipairs(native.internal("front/text").append(names, { line:match("^[^%c]+$") })) do
    local files, key = locate(at, name, options)
    local directories = below[files] or {}
    for _, other in ipairs(directories[key .. "/"] or {}) do files[other] = nil end
    files[key], directories[key .. "/"] = nil, nil
    -- The archives that contain it.
    for directory in directories_of(key) do files[directory] = nil end
  end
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
  -- The planned text explains a missing file, so the plan does not report that read as failed.
  native.push_scope { caught = NOT_FOUND }
  local ok, failure = native.pcall(read)
  native.pop_scope()
  if not ok and not (native.is_error(failure) and failure.code:find("%.not_found$")) then error(failure, 0) end
  return file.text
end

return texts
