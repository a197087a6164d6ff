-- Carries a site's settings over to a new version. Each setting has up to three values: the default of the old version,
-- the live one, and the default of the new version. The new version's file is the base: its comments, order and new
-- settings stay, and single values are set in it. Never compare the files of two nodes with each other.
local ops = require "ops"
local packages = require "hotdb.lib.package"
local secrets = require "hotdb.lib.secrets"
local settings_file = require "hotdb.lib.settings_file"
local site = require "hotdb.site"
local text = require "ops.text"

local M = {}

--- Key of the entry about all lines of a start script that are no settings.
M.OTHER_LINES = "other lines"
--- Key of the entry about a file that the new version does not have.
M.WHOLE_FILE = "whole file"

local function same(one, other)
  if type(one) == "table" and type(other) == "table" then return one.expression == other.expression end
  return one == other
end

local function has(keys, key)
  if type(keys) ~= "table" then return keys == true end
  return ops.list.contains(keys, key)
end

-- Whose a setting is: "site", whose value always stays; "tuned", whose value stays if the site changed it; nil: the
-- version's.
local function owner_of(about, key)
  if about.site_keys == true or has(about.tuned_keys, key) then return "tuned" end
  return has(about.site_keys, key) and "site" or nil
end

-- The decisions return "live" (the site's value), "new" (the new version's), "set" (a value that follows) or "ask", and
-- the reason.

local function gone_in_new(old, live, owner)
  if old == nil then return "live", "added by the site" end
  if not same(live, old) then return "ask", "changed by the site, and gone in the new version" end
  if owner == "site" then return "ask", "belongs to the site, and gone in the new version" end
  return "new", "gone in the new version"
end

local function three_way(old, live, new, owner)
  if new == nil then return gone_in_new(old, live, owner) end
  if live == nil then
    if old == nil then return "new", "added by the new version" end
    return "ask", "deleted by the site"
  end
  if same(live, new) then return "new", "the site has the new default already" end
  if same(live, old) and owner ~= "site" then return "new", "new default" end
  if same(new, old) then return "live", "changed by the site" end
  if owner then return "live", "belongs to the site; the new version has another default" end
  return "ask", "changed by the site and by the new version"
end

local function two_way(live, new, owner)
  if live == nil then return "new", "only the new version has it" end
  if same(live, new) then return "new", "the site has the new default already" end
  if owner then return "live", "belongs to the site" end
  if new == nil then return "ask", "only the site has it; the old defaults are not known" end
  return "ask", "differs from the new version; the old defaults are not known"
end

-- From 2.5.6 on, the site sets the path of Java 8 itself: the default is still that of an older one.
-- Other upgrades keep a Java that the site may have chosen.
local function java(key, values, versions)
  local has_java_8 = packages.has("java_8", versions.from)
  if packages.has("java_8", versions.to) and not has_java_8 then
    return "set", "the new version needs Java 8", site.java_8[key]
  end
  if values.live == nil then return "new", "added by the new version" end
  if not has_java_8 and values.has_old and same(values.live, values.old) then return "new", "new default" end
  return "live", has_java_8 and "Java 8, as the site has it" or "Java, as the site has it"
end

local function decide(about, key, values, versions)
  if about.format == "shell" and site.java_8[key] and not has(about.tuned_keys, key) then
    return java(key, values, versions)
  end
  if has(about.version_keys, key) then return "new", "belongs to the version" end
  local owner = owner_of(about, key)
  if not values.has_old then return two_way(values.live, values.new, owner) end
  return three_way(values.old, values.live, values.new, owner)
end

-- The keys of the new file in their order, then those that only the live one has.
local function all_keys(files)
  local keys = { unpack(files.new.keys) }
  for _, key in ipairs(files.live.keys) do
    if not files.new.entries[key] then keys[#keys + 1] = key end
  end
  return keys
end

local function is_repeated(file, key)
  local entry = file.entries[key]
  return entry ~= nil and entry.is_repeated == true
end

-- An XML element without a text is made with its attributes and the elements in it. One that the live file does not
-- have, or that is there more than once, is one entry with all that is in it: `whole` collects those.
local function is_part_of_others(files, key, whole)
  local live, new = files.live.entries[key], files.new.entries[key]
  for _, element in ipairs(whole) do
    if key:sub(1, #element + 1) == element .. "/" then return true end
  end
  if not live or is_repeated(files.live, key) or is_repeated(files.new, key) then
    whole[#whole + 1] = key
    return false
  end
  local has_text = live.value ~= "" or new ~= nil and new.value ~= ""
  return not has_text and (live.has_more or new ~= nil and new.has_more)
end

local function values_of(files, key)
  local get = (is_repeated(files.live, key) or is_repeated(files.new, key)) and "get_whole" or "get"
  return {
    old = files.old and files.old[get](files.old, key), live = files.live[get](files.live, key),
    new = files.new[get](files.new, key), has_old = files.old ~= nil,
  }
end

-- The variables that a value uses, if the shell computes it.
local function names_in(value)
  local names = {}
  if type(value) ~= "table" then return names end
  for name in value.expression:gmatch("%${?([%a_][%w_]*)") do names[#names + 1] = name end
  return names
end

-- The site's variables that its values in the new file need, each with one that uses it.
local function users_of(about, files, versions)
  local users = {}
  local function look(user)
    for _, name in ipairs(names_in(files.live:get(user))) do
      if name ~= user and not users[name] and files.live.entries[name] and not files.new.entries[name] then
        users[name] = user
        look(name)
      end
    end
  end
  for _, key in ipairs(files.live.keys) do
    local decision = decide(about, key, values_of(files, key), versions)
    if decision == "live" or decision == "ask" then look(key) end
  end
  return users
end

local function new_item(about, key, files, versions, user, scratch)
  local values = values_of(files, key)
  local decision, reason, value = decide(about, key, values, versions)
  if user and (decision == "new" or decision == "ask") then decision, reason = "live", user .. " uses it" end
  if decision == "live" then value = values.live end
  if decision == "new" then value = values.new end
  if decision == "ask" or decision ~= "new" and not same(value, values.new) then
    local entry = files.live.entries[key] or files.new.entries[key]
    local problem = scratch:write(entry, decision == "ask" and values.live or value)
    if problem then decision, reason, value = "by hand", ("%s; %s"):format(reason, problem), values.new end
  end
  return {
    file = about.file, key = key, old_default = secrets.shown(key, values.old), live = secrets.shown(key, values.live),
    new_default = secrets.shown(key, values.new), result = secrets.shown(key, value), decision = decision,
    reason = reason,
  }
end

local function is_settled(files, key)
  local values = values_of(files, key)
  return same(values.live, values.new) and (not values.has_old or same(values.live, values.old))
end

-- A new variable is written in front of its first use, so the lines that use it have to be there already.
local function users_first(list, live)
  local used, order, later = {}, {}, {}
  for _, item in ipairs(list) do
    for _, name in ipairs(names_in(live:get(item.key))) do used[name] = used[name] or name ~= item.key end
  end
  for _, item in ipairs(list) do
    if used[item.key] then table.insert(later, 1, item) else order[#order + 1] = item end
  end
  for _, item in ipairs(later) do order[#order + 1] = item end
  return order
end

local function write_file(about, texts, list, decisions)
  local new = settings_file.read(about, texts.new, "new " .. about.file)
  local live = settings_file.read(about, texts.live, "live " .. about.file)
  for _, item in ipairs(users_first(list, live)) do
    local decision = item.file == about.file and decisions[M.name(item)]
    if decision == "live" or decision == "set" then
      local entry = live.entries[item.key] or new.entries[item.key]
        or error(("hotdb.carry_over: %s is no longer in the site's file; put it back"):format(M.name(item)), 0)
      -- The list has no passwords, so the values are those of the live file.
      local problem = new:write(entry, decision == "set" and item.result or live:get(entry.key))
      if problem then error(("hotdb.carry_over: %s: %s; change it by hand"):format(M.name(item), problem), 0) end
    end
  end
  return new:text()
end

-- The new version may set a variable only behind the place where a value of the site would use it.
local function refuse_early_uses(about, texts, list)
  local decisions, places = {}, {}
  for _, item in ipairs(list) do decisions[M.name(item)] = item.decision == "ask" and "live" or item.decision end
  local written = settings_file.read(about, write_file(about, texts, list, decisions))
  for place, name in ipairs(written.keys) do places[name] = place end
  for _, item in ipairs(list) do
    local is_carried = item.decision == "live" or item.decision == "ask"
    for _, name in ipairs(is_carried and names_in(written:get(item.key)) or {}) do
      if places[name] and places[name] > places[item.key] then
        item.decision, item.result = "by hand", item.new_default
        item.reason = ("%s; it uses %s, which the new version sets further down"):format(item.reason, name)
        break
      end
    end
  end
end

-- A script without its comments and empty lines. In doubt, as after a backslash or an open quote, a # is code.
local function code_of(script)
  local lines = { script:match("^#![^\n]*") }
  for line in script:gmatch("[^\n]+") do
    local code = (" " .. line):match("^(.-)%s+#")
    local is_comment = code and not code:gsub('"[^"\'\\]*"', ""):gsub("'[^\"']*'", ""):find("[\"'\\`{]")
    code = is_comment and code or " " .. line
    -- Such a line ends a continued command.
    if code:find("%S") or (lines[#lines] or ""):find("\\$") then lines[#lines + 1] = code end
  end
  return table.concat(lines, "\n")
end

-- A start script is a program, too: the site may have changed more than its variables. Compares it with the settings of
-- the other script in it.
local function other_lines(about, texts, base)
  local script, other = settings_file.read(about, texts.live), settings_file.read(about, base)
  for _, key in ipairs(script.keys) do script:write(script.entries[key], other:get(key)) end
  if code_of(script:text()) == code_of(base) then return nil end
  return {
    file = about.file, key = M.OTHER_LINES, decision = "by hand",
    live = secrets.hide(
      text.diff(base, script:text(), { before_name = about.file, after_name = about.file .. " (site)" })),
    reason = texts.has_old and "the site changed other lines than settings; compare them by hand"
      or "other lines than settings differ from the new version; compare them by hand",
  }
end

local function compare_file(about, texts, versions, add)
  if not texts.live then return end
  if not texts.new then
    return add { file = about.file, key = M.WHOLE_FILE, decision = "by hand",
      reason = "the new version has no such file; see whether its settings are needed elsewhere" }
  end
  local files = {
    old = texts.has_old and settings_file.read(about, texts.old, "old " .. about.file) or nil,
    live = settings_file.read(about, texts.live, "live " .. about.file),
    new = settings_file.read(about, texts.new, "new " .. about.file),
  }
  local scratch, whole, list = settings_file.read(about, texts.new, "new " .. about.file), {}, {}
  local users = about.format == "shell" and users_of(about, files, versions) or {}
  for _, key in ipairs(all_keys(files)) do
    local is_part = about.format == "xml" and is_part_of_others(files, key, whole)
    local item = not is_part and new_item(about, key, files, versions, users[key], scratch)
    if item and (item.decision == "set" or not is_settled(files, key)) then list[#list + 1] = item end
  end
  if about.format == "shell" then
    refuse_early_uses(about, texts, list)
    list[#list + 1] = other_lines(about, texts, texts.old or texts.new)
  end
  for _, item in ipairs(list) do add(item) end
end

local function settings_of(program)
  return site.settings[program] or error(("hotdb.site.settings has no program %q"):format(tostring(program)), 0)
end

local function texts_of(texts, file)
  return {
    has_old = texts.old ~= nil, old = texts.old and texts.old[file], live = texts.live[file], new = texts.new[file],
  }
end

--- Compares the settings of a program, which is a name in `site.settings`. `texts`: {old, live, new}, each a table of
--- texts by file name ("conf/server.xml"). `old` is the untouched package of the old version; without it the site's own
--- settings are carried over, and all other differences are asked. `versions`: {from, to}.
--- Returns a list of {file, key, old_default, live, new_default, result, decision, reason}, without settings that are
--- the same everywhere. `decision` is "new" or "live" (whose value counts), "set" (`result`), "ask" (a person decides)
--- or "by hand" (it cannot be written in place). Passwords are shown as "***".
function M.compare(program, texts, versions)
  local list = {}
  for _, about in ipairs(settings_of(program)) do
    compare_file(about, texts_of(texts, about.file), versions, function(item) list[#list + 1] = item end)
  end
  return list
end

--- What an entry is called in questions and answers: "conf/server.xml: idleTimeout".
function M.name(item) return item.file .. ": " .. item.key end

local function decided(list, answers)
  local decisions, open = {}, {}
  for _, item in ipairs(list) do
    local name = M.name(item)
    local decision = item.decision == "ask" and answers[name] or item.decision
    if item.decision == "ask" and decision ~= "live" and decision ~= "new" then open[#open + 1] = name end
    decisions[name] = decision
  end
  if #open == 0 then return decisions end
  error(("hotdb.carry_over: no answer for %s; answer each with \"live\" or \"new\""):format(table.concat(open, ", ")),
    0)
end

--- Writes the settings in `list`, a result of `compare`, into the new version's files. `answers`: "live" or "new" for
--- each entry to ask, by its `name`. Returns the texts of these files by file name. The same again changes nothing.
function M.apply(program, texts, list, answers)
  local decisions, results = decided(list, answers or {}), {}
  for _, about in ipairs(settings_of(program)) do
    local own = texts_of(texts, about.file)
    if own.live and own.new then results[about.file] = write_file(about, own, list, decisions) end
  end
  return results
end

return M
