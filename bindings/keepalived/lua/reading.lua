-- Reads the files of a look as the host's version of keepalived does.
local native = ...

local addresses = native.internal("keepalived/addresses")
local look = native.internal("keepalived/look")
local old_syntax = native.internal("keepalived/old_syntax")

local reading = {}

local FIRST_WITH_ALL_SYNTAX = 20200
--- Between these versions an include without a match ends the daemon.
local FIRST_TO_NEED_INCLUDES, FIRST_WITH_OPTIONAL_INCLUDES = 10221, 10308
--- From the first version on strict mode allows unicast on interfaces without multicast, from the second on all.
local FIRST_TO_CHECK_MULTICAST, FIRST_WITH_STRICT_UNICAST = 20000, 20205

--- The first word behind a keyword; true for a keyword alone, or for one that is there twice; nil: it is not there.
---@param seen table a look with the configuration
---@param path string[]
---@return string|true|nil
function reading.setting(seen, path)
  local is_named = false
  for _, text in pairs(seen.files) do is_named = is_named or text:find(path[#path], 1, true) ~= nil end
  if not is_named then return nil end
  local ok, words = native.pcall(function() return look.editor(seen, seen.files[seen.file]):get(path) end)
  if ok then return words and (words[1] or true) end
  if not native.is_error(words) or words.code ~= "keepalived.edit" then error(words, 0) end
  return words.message:find(path[#path], 1, true) and true or nil
end

---@param conf table a Configuration
---@param severity "error"|"warning"
---@param code string
---@param at { line: integer?, file: string? }
---@param text string
local function add(conf, severity, code, at, text)
  table.insert(conf.problems, { code = code, severity = severity, text = text, line = at.line, file = at.file,
    members = {} })
end

--- Names the addresses of `written` that `conf` lacks.
---@param conf table the Configuration as the version reads it
---@param written table the Configuration as the newest version reads it
---@param version string
local function add_skipped_addresses(conf, written, version)
  local kept = {}
  for _, instance in ipairs(conf.instances) do
    for _, entry in ipairs(instance.addresses) do kept[addresses.normal(entry.address)] = true end
  end
  for _, instance in ipairs(written.instances) do
    for _, entry in ipairs(instance.addresses) do
      if not kept[addresses.normal(entry.address)] then
        add(conf, "error", "address_skipped", { line = entry.line, file = instance.file }, ("keepalived %s does not "
          .. "read the address %s of %s, because of a line that needs a newer version"):format(version, entry.address,
          instance.name))
      end
    end
  end
end

--- The Configuration that a version runs which does not know all of the syntax.
---@param seen table
---@param written table the Configuration as the newest version reads it
---@return table
local function as_old_version(seen, written)
  local is_read = { [seen.file] = true }
  for _, include in ipairs(written.includes) do
    for _, path in ipairs(include.files) do is_read[path] = true end
  end
  local files, places = {}, {}
  for path in pairs(is_read) do
    local text, altered = old_syntax.rewrite(seen.files[path], look.version_number(seen.version), seen.config_id)
    files[path] = text
    for _, line in ipairs(altered) do
      places[#places + 1] = { line = line, file = path ~= seen.file and path or nil }
    end
  end
  if #places == 0 then return written end
  table.sort(places, function(a, b)
    if a.file ~= b.file then return (a.file or "") < (b.file or "") end
    return a.line < b.line
  end)
  local conf = look.from_conf({ file = seen.file, config_id = seen.config_id, files = files })
  for _, at in ipairs(places) do
    local line = look.line_of(seen.files[at.file or seen.file], at.line)
    local advice = "Give each statement and each } a line of its own, and put a blank before each {"
    if line:find("^%s*@") then
      advice = "It reads @ID only at the very start of a line, and with its option -i; remove @ID from the line"
    elseif line:find("^%s*[$~]") or line:find("^%s*include") then
      advice = "Update keepalived, or expand the line by hand"
    end
    add(conf, "warning", "needs_version", at, ("keepalived %s does not read the line as it is written. %s"):format(
      seen.version, advice))
  end
  add_skipped_addresses(conf, written, seen.version)
  return conf
end

--- Includes without a match, which in these versions are also all with braces or a $NAME.
---@param conf table
---@param seen table
local function add_fatal_includes(conf, seen)
  for _, include in ipairs(conf.includes) do
    local line = look.line_of(seen.files[include.file or seen.file], include.line) or ""
    if #include.files == 0 or line:find("^[^#!]*[{$]") then
      add(conf, "error", "include_fatal", include,
        ('keepalived %s finds no file for "%s", and exits; fix the path or delete '
        .. "the line"):format(seen.version, line:match("include%s+(%S+)") or include.path))
    end
  end
end

---@param conf table
---@param seen table
local function add_strict_unicast(conf, seen)
  for _, instance in ipairs(conf.instances) do
    local flags = seen.interfaces and seen.interfaces[instance.interface] or ""
    local is_checked = look.version_number(seen.version) < FIRST_TO_CHECK_MULTICAST or flags:find("MULTICAST", 1, true)
    if #instance.unicast_peers > 0 and is_checked then
      local own = reading.setting(seen, { 'vrrp_instance "' .. instance.name .. '"', "strict_mode" })
      if (own or conf.strict) and own ~= "off" and own ~= "false" and own ~= "no" then
        add(conf, "error", "strict_unicast", instance, ('"%s" has "unicast_peer" in strict mode, and keepalived exits; '
          .. 'delete "%s"'):format(instance.name, own and "strict_mode" or "vrrp_strict"))
      end
    end
  end
end

--- The Configuration of a look, with the problems that its version has. Raises keepalived.syntax and data.limit.
---@param seen table a look with the configuration
---@return table
function reading.of(seen)
  local conf, number = look.from_conf(seen), look.version_number(seen.version)
  if number > 0 and number < FIRST_WITH_ALL_SYNTAX then conf = as_old_version(seen, conf) end
  local problems, is_strict = {}, false
  for _, problem in ipairs(conf.problems) do
    if not problem.since or number < look.version_number(problem.since) then
      problems[#problems + 1] = problem
      is_strict = is_strict or problem.code == "strict_blocks"
    end
  end
  conf.problems, conf.strict = problems, is_strict
  if number >= FIRST_TO_NEED_INCLUDES and number < FIRST_WITH_OPTIONAL_INCLUDES then
    add_fatal_includes(conf, seen)
  end
  if number > 0 and number < FIRST_WITH_STRICT_UNICAST then add_strict_unicast(conf, seen) end
  return conf
end

return reading
