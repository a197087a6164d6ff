-- Finds where a Compose project has the tag of its application, in a variable or in a Compose file, and changes it.
local data, ensure = require "data", require "ops.ensure"
local keys = require("ops.table").keys

---@class everyday.ComposeTagChange
---@field images table<string, string>  the new image of each service that gets the tag
---@field edits table[]  each has `path` and `new`, and either a `variable` or the `old` line

local tag = {}

--- In the order in which Compose looks for them.
local DEFAULT_FILES = { "compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml" }

--- Replaces each variable by as many "$", so that the colons and slashes of its default do not count.
---@param text string
---@return string
local function without_variables(text)
  local function blank(variable) return ("$"):rep(#variable) end
  return (text:gsub("%$%b{}", blank):gsub("%$[%a_][%w_]*", blank))
end

---@param image string  it may have variables
---@return string repository
---@return string rest  the tag and the digest, without the first colon
local function split(image)
  local plain = without_variables(image)
  local name = plain:match("^[^@]*")
  local colon = name:find(":[^/]*$")
  if colon then return image:sub(1, colon - 1), image:sub(colon + 1) end
  return image:sub(1, #name), image:sub(#name + 1)
end

---@param text string
---@return string?  the name, if the text is exactly one variable
local function variable_of(text)
  if text:find("^%$%b{}$") then return text:match("^%${([%w_]+)") end
  return text:match("^%$([%w_]+)$")
end

--- How one service gets the tag.
---@param written string  its `image` in the files
---@param image string  the same with the variables' values
---@param wanted string
---@return string? image  the new one; nil: its tag has several variables, or a variable and a digest
---@return table? edit  without `path`
local function plan_service(written, image, wanted)
  local repository = split(image)
  local new_image = repository .. ":" .. wanted
  if variable_of(written) then return new_image, { variable = variable_of(written), new = new_image } end
  local written_repository, written_tag = split(written)
  if not written_tag:find("$", 1, true) then
    return new_image, { old = written, new = written_repository .. ":" .. wanted }
  end
  local prefix, middle, suffix = written_tag:match("^([%w_.-]*)(%$%b{})([%w_.-]*)$")
  if not prefix then prefix, middle, suffix = written_tag:match("^([%w_.-]*)(%$[%w_]+)([%w_.-]*)$") end
  if not prefix then return nil end
  return ("%s:%s%s%s"):format(repository, prefix, wanted, suffix), { variable = variable_of(middle), new = wanted }
end

---@param project everyday.ComposeProject
---@param flag string
---@return string[]  the absolute paths that the project's command has with that flag
local function paths_of(project, flag)
  local paths = {}
  for _, word in ipairs(project.layout.flags or {}) do
    local path = word:sub(1, #flag) == flag and word:sub(#flag + 1)
    if path then table.insert(paths, path:find("^/") and path or project.directory .. "/" .. path) end
  end
  return paths
end

---@param project everyday.ComposeProject
---@return string[]
local function compose_files(project)
  local paths = paths_of(project, "--file=")
  if paths[1] then return paths end
  local function add(name)
    local path = name:find("^/") and name or project.directory .. "/" .. name
    if project.host:exists(path) then table.insert(paths, path) end
  end
  local env = project.directory .. "/.env"
  local env_text = project.host:exists(env) and project.host:read_file(env) or ""
  for name in (("\n" .. env_text):match("\nCOMPOSE_FILE=[\"']?([^\"'\r\n]*)") or ""):gmatch("[^:]+") do add(name) end
  if paths[1] then return paths end
  for _, name in ipairs(DEFAULT_FILES) do
    if not paths[1] then add(name) end
  end
  for _, name in ipairs(DEFAULT_FILES) do add((name:gsub("%.", ".override."))) end
  return paths
end

---@param text string
---@return string
local function pattern_of(text) return (text:gsub("%p", "%%%0")) end

--- A literal image is changed by line, because `setting` refuses a value that services share through a YAML anchor.
---@param project everyday.ComposeProject
---@param edit table
---@return table[]  the edits of files that make it
local function locate(project, edit)
  if edit.variable then
    local env_files = paths_of(project, "--env-file=")
    local path = env_files[#env_files] or project.directory .. "/.env"
    return { { path = path, variable = edit.variable, new = edit.new } }
  end
  local pattern = "^([^#]*image:[^#]-[%s\"'])" .. pattern_of(edit.old) .. "([%s\"',}].*)"
  local files, found = compose_files(project), {}
  for _, path in ipairs(files) do
    local is_listed = {}
    for line in project.host:read_file(path):gmatch("[^\r\n]+") do
      local head, tail = (line .. " "):match(pattern)
      if head and not is_listed[line] then
        table.insert(found, { path = path, old = line, new = head .. edit.new .. tail:sub(1, -2) })
      end
      is_listed[line] = true
    end
  end
  if not found[1] then
    project.ctx:refuse(("no line of %s has the image %s. Where it is set, write ${TAG} in place of its tag, and put TAG"
      .. " into .env"):format(table.concat(files, " or "), edit.old))
  end
  return found
end

--- Only reads. The other services with the same image, or with the same variable in their tag, get the tag too.
---@param project everyday.ComposeProject
---@param names string[]  the application's services
---@param wanted string
---@return everyday.ComposeTagChange
function tag.plan(project, names, wanted)
  local ctx, services = project.ctx, project:services()
  project:check_names(services, names)
  if not (wanted:gsub("@sha256:%x+$", "")):find("^[%w_][%w_.-]*$") then
    ctx:refuse(("%q is not a tag; give only the part after the image's colon, such as 2.1"):format(wanted))
  end
  local written = data.from_json(project:read { "config", "--no-interpolate", "--format", "json" }.stdout).services
  local function plan(name)
    local text = (written[name] or {}).image
    if text then return plan_service(text, services[name].image, wanted) end
  end

  local change, sources, old_images = { images = {}, edits = {} }, {}, {}
  for _, name in ipairs(names) do
    local image, edit = plan(name)
    if not image or not edit then
      ctx:refuse(("cannot set the tag of %s, whose image is %s. Write it as NAME:${TAG}, and put TAG into .env")
        :format(name, (written[name] or {}).image or "only built"))
    else
      sources[edit.variable or edit.old], old_images[services[name].image] = true, true
    end
  end
  local is_edited = {}
  for _, name in ipairs(keys(services)) do
    local image, edit = plan(name)
    local source, old = edit and (edit.variable or edit.old), services[name].image
    if edit and (sources[source] or old_images[old]) then
      local is_current = old == image or old .. ":latest" == image
      change.images[name] = is_current and old or image
      if not is_current and not is_edited[source] then
        for _, located in ipairs(locate(project, edit)) do table.insert(change.edits, located) end
        is_edited[source] = true
      end
    end
  end
  return change
end

---@param project everyday.ComposeProject
---@param change everyday.ComposeTagChange
function tag.apply(project, change)
  local on = ensure.on(project.ctx, project.host)
  for number, edit in ipairs(change.edits) do
    local name = ("set the tag in %s%s"):format(edit.path, number > 1 and (" (%d)"):format(number) or "")
    if edit.variable then
      on:setting(edit.path, edit.variable, edit.new, { name = name, format = "shell", create = true })
    else
      on:line(edit.path, edit.new, { name = name, match = "^" .. pattern_of(edit.old) .. "$" })
    end
  end
end

return tag
