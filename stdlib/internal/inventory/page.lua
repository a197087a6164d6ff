-- The text of `opshost inventory`.
local native = ...

local text = native.internal("front/text")
local unrendered = native.internal("inventory/unrendered")

local page = {}

--- A longer value does not widen its column, and a longer list or dict gets several lines.
local WIDEST_CELL, WIDEST_VALUE = 48, 90

local here, home = native.absolute_path("."):gsub("/%.?$", "") .. "/", (native.globals.os.getenv("HOME") or "") .. "/"

---@param path string
---@return string
local function short_path(path)
  if #here > 1 and text.starts(path, here) then return path:sub(#here + 1) end
  return #home > 2 and text.starts(path, home) and "~/" .. path:sub(#home + 1) or path
end

---@param setting inventory.ShownSetting
---@return string[]
local function row_of(setting)
  return { (setting.name:gsub("^jump_", "jump "):gsub("^sudo_", "sudo ")), tostring(setting.value),
    text.join(":", short_path(setting.source), setting.line and tostring(setting.line)) }
end

---@param rows string[][]  of three cells
---@return string
local function aligned(rows)
  local widths = { 0, 0 }
  for _, row in ipairs(rows) do
    for i = 1, 3 do row[i] = native.printable(row[i]) end
    for i = 1, 2 do
      local width = text.width(row[i])
      if width <= WIDEST_CELL then widths[i] = math.max(widths[i], width) end
    end
  end
  return table.concat(text.map(rows, function(row)
    return ("  %s%s  %s%s  %s\n"):format(row[1], (" "):rep(widths[1] - text.width(row[1])), row[2],
      (" "):rep(widths[2] - text.width(row[2])), row[3])
  end))
end

---@param variable inventory.ShownVariable
---@return string
local function assignment(variable)
  local value = native.json_text(variable.value)
  if #value <= WIDEST_VALUE or type(variable.value) ~= "table" then
    return ("    %s: %s\n"):format(native.printable(variable.name), native.printable(value))
  end
  local lines = text.lines(native.globals.require("data").to_yaml { [variable.name] = variable.value })
  return table.concat(text.map(lines, function(line) return "    " .. native.printable(line) .. "\n" end))
end

--- Many hosts share a variable.
---@type table<inventory.ShownVariable, string?>
local assignments = setmetatable({}, { __mode = "k" })

---@param host inventory.ShownHost
---@return string
local function variables_by_file(host)
  local files = {}
  for _, variable in ipairs(host.vars or {}) do
    assignments[variable] = assignments[variable] or assignment(variable)
    files[variable.source] = files[variable.source] or {}
    table.insert(files[variable.source], assignments[variable] .. (variable.problem and ("      no value: %s\n"):format(
      native.printable(unrendered.explain(host.name, variable.name, variable.problem))) or ""))
  end
  return table.concat(text.map(text.keys(files), function(file)
    return "  variables from " .. native.printable(short_path(file)) .. "\n" .. table.concat(files[file])
  end))
end

---@param host inventory.ShownHost
---@return string
function page.host(host)
  local groups = text.map(host.groups, function(name) return name ~= "all" and "@" .. name end)
  return native.printable(text.join("  ", host.name, table.concat(groups, " "))) .. "\n"
    .. (host.problem and "  problem: " .. native.printable(host.problem) .. "\n" or "")
    .. aligned(text.map(host.settings, row_of)) .. variables_by_file(host)
end

--- "host_vars/*.yml" for the host's own file, so that hosts with such files count as alike.
---@param source string
---@param host string
---@return string
local function general_source(source, host)
  local first, last = source:find("host_vars/" .. host, 1, true)
  return first and source:sub(1, first - 1) .. "host_vars/*" .. source:sub(last + 1) or source
end

--- The common settings once, then a line for each host.
---@param hosts inventory.ShownHost[]
---@return string
local function alike_hosts(hosts)
  local first, common = hosts[1], {}
  for i = 2, #first.settings do
    local setting = first.settings[i]
    local shown = { name = setting.name, value = setting.value, source = setting.source, line = setting.line }
    for _, host in ipairs(hosts) do
      local own = host.settings[i]
      if own.source ~= setting.source then shown.source = general_source(setting.source, first.name) end
      if own.source ~= setting.source or own.line ~= setting.line then shown.line = nil end
    end
    common[i - 1] = row_of(shown)
  end
  return ("%d hosts with the same settings\n"):format(#hosts) .. aligned(common) .. "\n"
    .. aligned(text.append({ { "HOST", "ADDRESS", "FROM" } }, text.map(hosts, function(host)
      return { host.name, select(2, unpack(row_of(host.settings[1]))) }
    end)))
end

--- Hosts that differ only in their addresses share a section. Those with problems come last.
---@param hosts inventory.ShownHost[]
---@return string
function page.hosts(hosts)
  local sections, by_settings, problems = {}, {}, {}
  for _, host in ipairs(hosts) do
    local key = table.concat(text.map(host.settings, function(setting, i)
      return i > 1 and ("%s\n%s\n%s"):format(setting.name, setting.value, general_source(setting.source, host.name))
    end), "\n")
    if host.problem then
      problems[#problems + 1] = ("  %s: %s\n"):format(native.printable(host.name), native.printable(host.problem))
    elseif by_settings[key] then
      table.insert(by_settings[key], host)
    else
      by_settings[key] = { host }
      sections[#sections + 1] = by_settings[key]
    end
  end
  local texts = text.map(sections, function(alike) return alike[2] and alike_hosts(alike) or page.host(alike[1]) end)
  texts[#texts + 1] = problems[1] and text.counted(#problems, "host") .. " with a problem\n" .. table.concat(problems)
  return table.concat(texts, "\n")
end

return page
