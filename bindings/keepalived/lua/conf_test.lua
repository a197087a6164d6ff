-- Tests a configuration before the daemon reads it: a bad one ends the daemon, which leaves the address behind.
local native = ...

local dump = native.internal("keepalived/dump")
local in_place = native.internal("place")
local look = native.internal("keepalived/look")
local module = native.internal("keepalived/records")
local status = native.internal("keepalived/status")

local conf_test = {}

module.record("ConfTest", "What a configuration would do", {
  { "usable", "boolean", "false: the daemon would end, or give up an instance", required = true },
  { "fatal", "string[]", "why it is not usable", required = true },
  { "changed", "string[]", "lines that keepalived takes otherwise than they are written, or skips", required = true },
  { "notes", "string[]", "what else keepalived says", required = true },
  { "tested_by", '"keepalived"|"opshost"',
    "opshost: this keepalived cannot test; that is so before version 2.0.7", required = true },
})
module.error("keepalived.conf", "keepalived would not take the configuration as it is written",
  "correct the lines in the message; accept_changes = true takes all but fatal ones", "ConfTest")

module.error("keepalived.needs_restart", "a setting changed that keepalived only takes when it starts",
  "restart it: node:stop(), then node:start(); the address moves meanwhile")

-- The copy stands beside the file, because the paths of includes are relative. The exit code is no verdict: versions
-- have different numbers, and one finding hides another.
local TEST = [=[
PATH=$PATH:/usr/sbin:/sbin:/usr/local/sbin
copy=$(mktemp "$(dirname -- "$(readlink -f -- "$1")")/.opshost-XXXXXX") || exit 99
trap 'rm -f -- "$copy"' EXIT
trap 'exit 143' HUP INT TERM
cat >"$copy"
echo "$copy"
$3 timeout 60 keepalived -t -i "$2" -f "$copy" 2>&1
code=$?
echo
echo "exit $code"]=]

-- From this version on `keepalived -t` tests.
local FIRST_WITH_TEST = 20007

-- Words of keepalived's lines, the first that fits decides. Any other line counts as a change.
local CLASSES = {
  { "fatal", { "non%-existent interface", "missing a parameter", "virtual router id must be set", "duplicate vrid",
    "already been used", "unterminated quote", "unmatched quote", "missing terminating", "missing '}'s",
    "no vip specified" } },
  { "notes", { "security violation", "since own interface", "without any unicast peers", "deprecated" } },
  { "skipped", { "^starting ", "^opening file", "^running on ", "^command line", "^configuration file",
    "^keepalived v", "^%s*$",
    -- What the shell says of a test that 2.2.7 ends itself, where scripts run as another user.
    "^terminated$", "line %d+: +%d+ terminated " } },
}

local function class_of(line)
  line = line:lower()
  for _, class in ipairs(CLASSES) do
    for _, words in ipairs(class[2]) do
      if line:find(words) then return class[1] end
    end
  end
  return "changed"
end

local function sort_lines(result, output, copy, file)
  local known = {}
  for line in output:gmatch("[^\n]+") do
    local from, to = line:find(copy, 1, true)
    while from do
      line = line:sub(1, from - 1) .. file .. line:sub(to + 1)
      from, to = line:find(copy, from + #file, true)
    end
    local class = class_of(line)
    if result[class] and not known[line] then table.insert(result[class], line) end
    known[line] = true
  end
end

local function ask_keepalived(node, seen, text, result)
  local how = look.how(node, { accept = "any", timeout = 90,
    stdin = native.hidden_text(text, "a text of " .. seen.file) })
  local answer = in_place.call(node.place, "read",
    { "sh", "-c", TEST, "test", seen.file, seen.config_id, seen.enter or "" }, how)
  local copy, output, code = answer.stdout:match("^([^\n]+)\n(.*)\nexit (%d+)\n$")
  if not copy then
    look.fail(node.target, "no_answer", ("%s: the configuration could not be tested beside %s: %s"):format(node.target,
      seen.file, answer.stderr:match("[^\n]+") or "it wrote nothing"))
  end
  sort_lines(result, output, copy, seen.file)
  code = tonumber(code)
  if code == 124 then table.insert(result.fatal, "the test did not end within 60s") end
  -- 143: 2.2.7 ends itself so where scripts run as another user.
  if code > 128 and code ~= 143 then table.insert(result.fatal, "keepalived -t was ended by signal " .. code - 128) end
end

-- Problems of a text that means what it says.
local AS_WRITTEN = { no_router_id = true, never_takes_over = true, strict_blocks = true }

local function class_of_problem(problem, tested_by)
  if problem.severity == "note" or AS_WRITTEN[problem.code] then return "notes" end
  return problem.severity == "error" and tested_by == "opshost" and "fatal" or "changed"
end

-- What our own reader sees, and keepalived does not say.
local function ask_reader(node, seen, text, result)
  local files = {}
  for path, content in pairs(seen.files) do files[path] = content end
  files[seen.file] = text
  local conf, unread = status.configuration(node, { file = seen.file, files = files, config_id = seen.config_id,
    unreadable = {} })
  if not conf then
    table.insert(result.fatal, unread.message)
    return
  end
  for _, problem in ipairs(status.problems_of(conf, seen.version)) do
    local where = problem.line and ("%s: line %d: "):format(problem.file or seen.file, problem.line) or ""
    table.insert(result[class_of_problem(problem, result.tested_by)], where .. problem.text)
  end
  local interfaces = result.tested_by == "opshost" and seen.interfaces
  for _, instance in ipairs(interfaces and conf.instances or {}) do
    if instance.interface and not interfaces[instance.interface] then
      table.insert(result.fatal, ("the interface %s of %s does not exist"):format(instance.interface, instance.name))
    end
  end
  return conf
end

-- Files that keepalived would skip. Its own test does not see the file itself, as it runs on a copy. `is_new`: the text
-- is to be written, and the file loses its execute bit then.
local function add_skipped(seen, conf, is_new, result)
  local is_read = { [seen.file] = not is_new }
  for _, include in ipairs(conf and conf.includes or {}) do
    for _, path in ipairs(include.files) do is_read[path] = true end
  end
  local count = 0
  for _, path in ipairs(status.skipped(seen)) do
    if is_read[path] then
      count = count + 1
      table.insert(result.fatal, count, ("%s has an execute bit, so keepalived skips it: chmod a-x %s"):format(path,
        path))
    end
  end
  return count > 0
end

--- Tests the text, or the file that the look read. Returns a ConfTest, and whether keepalived would skip a file.
function conf_test.run(node, seen, text)
  local is_new = text ~= nil
  -- Raises what the login cannot read, also for a new text: its includes would count as empty.
  if not is_new or #seen.unreadable > 0 then text = status.text_of(node, seen) end
  local can_test = look.version_number(seen.version) >= FIRST_WITH_TEST
  local result = { fatal = {}, changed = {}, notes = {}, tested_by = can_test and "keepalived" or "opshost" }
  if can_test then ask_keepalived(node, seen, text, result) end
  local skips = add_skipped(seen, ask_reader(node, seen, text, result), is_new, result)
  result.usable = #result.fatal == 0
  return result, skips
end

local function why_refused(result, skips)
  if result.usable then return "keepalived would take the configuration otherwise than it is written" end
  if skips then return "keepalived would skip a part of its configuration, and give its addresses up" end
  return "keepalived would end with this configuration, and leave its addresses behind"
end

--- The same; raises keepalived.conf unless the daemon takes the text as it is written.
function conf_test.require_usable(node, seen, text, accept_changes)
  local result, skips = conf_test.run(node, seen, text)
  local lines = result.usable and not accept_changes and result.changed or result.fatal
  if #lines > 0 then
    look.fail(node.target, "conf", ("%s: %s: %s"):format(node.target, why_refused(result, skips),
      table.concat(lines, "; ")), { detail = result })
  end
  return result
end

-- Settings that keepalived only takes when it starts: with another value it refuses the whole reload. The path in the
-- file, the name in keepalived.data, the value there without the setting, and that of the bare keyword. There is one
-- more, tmp_config_directory, which keepalived.data does not have.
local AT_START = {
  { path = { "net_namespace" }, key = "Network namespace", without = "(default)" },
  { path = { "instance" }, key = "Instance name" },
  { path = { "global_defs", "disable_local_igmp" }, key = "Disable local IGMP", without = "no", bare = "yes" },
  -- The daemon names a table when it needs one, also without the setting.
  { path = { "global_defs", "nftables" }, key = "nftables table name", without = "keepalived", bare = "keepalived" },
}

--- Raises keepalived.needs_restart where a reload cannot take the file. The look has the daemon's data, or nothing is
--- known and the comparison after the reload has to find it.
function conf_test.require_reloadable(node, seen)
  if not seen.data then return end
  local running = dump.globals(seen.data)
  local conf_text = native.globals.require("keepalived").edit_conf(seen.files[seen.file],
    { file = seen.file, config_id = seen.config_id, files = seen.files })
  for _, setting in ipairs(AT_START) do
    local words = conf_text:get(setting.path)
    local wanted = words and (words[1] or setting.bare) or setting.without
    local value = running[setting.key]
    local is_unknown = value == nil and wanted == setting.without  -- older versions do not print all of them
    if wanted ~= value and not is_unknown then
      look.fail(node.target, "needs_restart", ("%s: `%s` is %s in the file, and keepalived runs with %s: it refuses a "
        .. "reload"):format(node.target, setting.path[#setting.path], wanted or "not set", value or "none"))
    end
  end
end

return conf_test
