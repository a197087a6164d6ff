-- One look at keepalived on one host: a single command reads the daemon, the kernel's addresses, the configuration and
-- the daemon's own state, so that they belong together.
local native = ...

local in_place = native.internal("place")
local addresses = native.internal("keepalived/addresses")
local look_script = native.internal("keepalived/look_script")

local look = {}

-- Splits the answer into its parts: "pid" -> text. "file PATH" becomes files[PATH].
local function parts_of(text)
  local parts, files = {}, {}
  local mark = text:match("^[^\n]*")
  local from = text:find("\n" .. mark .. " ", 1, true)
  while from do
    local head_end = text:find("\n", from + 1, true) or #text + 1
    local name = text:sub(from + #mark + 2, head_end - 1)
    local next_from = text:find("\n" .. mark .. " ", head_end, true)
    local body = text:sub(head_end + 1, (next_from or #text + 1) - 1)
    local path = name:match("^file (.*)$")
    if path then files[path] = body else parts[name] = body end
    from = next_from
  end
  return parts, files
end

local function first_line(text)
  local line = text and text:match("^[^\n]*")
  return line ~= "" and line or nil
end

function look.fail(target, code, message, more)
  more = more or {}
  more.target = target
  error(native.new_error("keepalived." .. code, message, more), 0)
end

-- A part "failed COMMAND" stands behind the output of a command that failed.
local function check_commands(target, parts)
  for name in pairs(parts) do
    local command = name:match("^failed (.*)$")
    if command then
      local said = parts[command:find("link") and "links" or command:find("addr") and "addresses"
        or command:find("inet6") and "inet6" or "routes"]
      look.fail(target, "no_answer", ("%s: `%s` failed, so its addresses are unknown: %s"):format(target, command,
        first_line(said) or "it wrote nothing"))
    end
  end
end

--- Options of one command on the place.
function look.how(node, more)
  local how = { as_user = node.as_user, as_user_password = node.as_user_password, timeout = node.timeout }
  for name, value in pairs(more or {}) do how[name] = value end
  return how
end

--- "2.2.7" -> 20207; 0 where the version is unknown.
function look.version_number(version)
  local major, minor, patch = (version or ""):match("^(%d+)%.(%d+)%.?(%d*)")
  return major and major * 10000 + minor * 100 + (tonumber(patch) or 0) or 0
end

-- The files that parts "WORD PATH" name.
local function marked(parts, word)
  local paths = {}
  for name in pairs(parts) do paths[#paths + 1] = name:match("^" .. word .. " (.*)$") end
  table.sort(paths)
  return paths
end

local function seen_of(parts, files)
  local file = first_line(parts["conf-file"])
  local has_ip = parts.routes == nil
  local unreadable = marked(parts, "unreadable")
  for _, path in ipairs(unreadable) do files[path] = nil end
  local version = first_line(parts.version)
  -- Up to 1.3.7 the name of the host is no default for -i.
  local has_no_id = parts["no-config-id"] and version and look.version_number(version) < 10308
  return {
    pid = tonumber(parts.pid),
    enter = first_line(parts.enter),  -- the command that leads into the daemon's network namespace
    version = version,
    program = first_line(parts.program),
    has_own_mounts = parts["own-mounts"] ~= nil,  -- the files are not those that commands on the host see
    has_no_vrrp = parts["no-vrrp"] ~= nil,  -- only known below 2.0
    installed = parts.installed ~= nil or tonumber(parts.pid) ~= nil,
    is_root = tonumber(parts.user) == 0,
    file = file,
    files = files,  -- path -> text: the file and what it includes
    missing = parts["missing " .. file] ~= nil,
    unreadable = unreadable,
    executable = marked(parts, "executable"),
    config_id = has_no_id and "" or first_line(parts["config-id"]),
    interfaces = has_ip and addresses.interfaces(parts.links) or nil,
    addresses = has_ip and addresses.from_ip(parts.links, parts.addresses)
      or addresses.from_kernel(parts.routes, parts.inet6 or ""),
    data = parts["keepalived.data"],
    stats = parts["keepalived.stats"],
  }
end

local function ask(node, want, patterns)
  local command = { "sh", "-s", "--", node.file or "", want, node.service, node.program or "" }
  for _, pattern in ipairs(patterns) do command[#command + 1] = pattern end
  local result = in_place.call(node.place, "read", command,
    look.how(node, { stdin = look_script.TEXT, accept = "any" }))
  local parts, files = parts_of(result.stdout)
  if not parts["end"] then
    look.fail(node.target, "no_answer",
      ("%s: the status output was cut off after %d bytes, with exit code %s: %s"):format(
      node.target, #result.stdout, tostring(result.exit_code), first_line(result.stderr) or "it wrote no error"))
  end
  check_commands(node.target, parts)
  if parts.hidden and not tonumber(parts.pid) then
    look.fail(node.target, "no_answer", node.target .. ": this login cannot see the processes of others, so it is "
      .. "unknown whether keepalived runs")
  end
  local seen = seen_of(parts, files)
  -- Once the daemon is stopped, nothing else may say where a program outside of PATH is.
  node.program = seen.program or node.program
  return seen
end

local function conf_options(seen) return { file = seen.file, config_id = seen.config_id, files = seen.files } end

--- A ConfText of the text, which stands for the file of this look.
function look.editor(seen, text) return native.globals.require("keepalived").edit_conf(text, conf_options(seen)) end

--- The Configuration of the files of a look, as the newest version reads them.
function look.from_conf(seen)
  return native.globals.require("keepalived").from_conf(seen.files[seen.file], conf_options(seen))
end

-- The same if a file has this Lua pattern, else nil. Also nil for a syntax error, which status reports.
local function conf_with(seen, pattern)
  for _, text in pairs(seen.files[seen.file] and seen.files or {}) do
    if text:find(pattern) then
      local ok, conf = native.pcall(look.from_conf, seen)
      if not ok and not native.is_error(conf) then error(conf, 0) end
      return ok and conf or nil
    end
  end
end

local MOST_PATTERNS = 1000

-- "a{b,c}" adds "ab" and "ac".
local function add_without_braces(list, pattern)
  local head, choices, tail = pattern:match("^(.-){([^{}]*)}(.*)$")
  if not head then return table.insert(list, pattern) end
  for choice in (choices .. ","):gmatch("([^,]*),") do
    if #list < MOST_PATTERNS then add_without_braces(list, head .. choice .. tail) end
  end
end

-- The patterns of includes, where the shell cannot find all of them: it knows neither definitions nor braces.
local function include_patterns(seen)
  local conf = conf_with(seen, "include[^\n]*[${]") or conf_with(seen, "[=)][ \t]*include")
  local list = {}
  for _, include in ipairs(conf and conf.includes or {}) do add_without_braces(list, include.path) end
  return list
end

-- An address on lo belongs to a server behind a load balancer, unless the configuration puts it there.
local function accept_loopback(seen)
  local conf = conf_with(seen, "%f[%w]lo%f[%W]")
  for _, instance in ipairs(conf and conf.instances or {}) do
    for _, entry in ipairs(instance.addresses) do
      local known = seen.addresses[addresses.normal(entry.address)]
      if known and known.interface == "lo" and entry.interface == "lo" then known.flaw = nil end
    end
  end
end

local function has_foreign_loopback(seen)
  for address, known in pairs(seen.addresses) do
    if known.interface == "lo" and not address:find("^127%.") and address ~= "0:0:0:0:0:0:0:1" then return true end
  end
  return false
end

local DEEPEST_INCLUDE = 9

--- Looks once. `want` has the words "conf" and "data" for what is wanted besides the daemon and the addresses. `text`
--- is a configuration that will replace the file: what it includes is read as well.
function look.at(node, want, text)
  want = want or ""
  if not want:find("conf") then
    local seen = ask(node, want, {})
    return has_foreign_loopback(seen) and look.at(node, want .. " conf") or seen
  end
  local seen
  local patterns = not text and node.patterns or {}
  for _ = 0, DEEPEST_INCLUDE do
    seen = ask(node, want, patterns)
    local asked = table.concat(patterns, "\n")
    patterns = include_patterns(seen)
    local future = text and conf_with(look.with_text(seen, text), "include")
    for _, include in ipairs(future and future.includes or {}) do add_without_braces(patterns, include.path) end
    if table.concat(patterns, "\n") == asked then break end
  end
  if not text then node.patterns = patterns end
  if has_foreign_loopback(seen) then accept_loopback(seen) end
  return seen
end

--- The line with this number; nil: the text is shorter.
function look.line_of(text, number)
  for line in (text .. "\n"):gmatch("([^\n]*)\n") do
    number = number - 1
    if number == 0 then return line end
  end
end

--- A copy of the look in which the file has this text.
function look.with_text(seen, text)
  local copy = {}
  for name, value in pairs(seen) do copy[name] = value end
  copy.files, copy.missing = {}, false
  for path, content in pairs(seen.files) do copy.files[path] = content end
  copy.files[seen.file] = text
  return copy
end

return look
