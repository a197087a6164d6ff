-- Tests a configuration before the daemon reads it: a bad one ends the daemon, which leaves the address behind.
local native = ...

local addresses = native.internal("keepalived/addresses")
local dump = native.internal("keepalived/dump")
local in_place = native.internal("place")
local look = native.internal("keepalived/look")
local module = native.internal("keepalived/records")
local reading = native.internal("keepalived/reading")
local status = native.internal("keepalived/status")

local conf_test = {}

module.record("ConfTest", "The result of a configuration test", {
  { "usable", "boolean",
    "false: the daemon would exit, or drop an instance. An instance in FAULT counts as usable: the test runs no "
    .. "scripts, and reports an address that the host lacks now as a changed line", required = true },
  { "fatal", "string[]", "why it is not usable", required = true },
  { "changed", "string[]", "lines that keepalived alters or ignores", required = true },
  { "notes", "string[]", "other messages of keepalived", required = true },
  { "tested_by", '"keepalived"|"opshost"',
    "which program ran the test; \"opshost\" if keepalived cannot: before version 2.0.7, or in a container with its "
      .. "own files", required = true },
})
module.error("keepalived.conf", "keepalived would reject, alter or ignore a part of the configuration",
  "edit the lines in the message; accept_changes = true accepts all except fatal ones", "ConfTest")

module.error("keepalived.needs_restart", "a setting changed that keepalived only reads at startup",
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
$3 timeout 60 "$4" -t -i "$2" -f "$copy" 2>&1
code=$?
echo
echo "exit $code"]=]

-- From this version on `keepalived -t` tests.
local FIRST_WITH_TEST = 20007

-- Words of keepalived's lines, the first that fits decides. Any other line counts as a change.
local CLASSES = {
  { "fatal", { "non%-existent interface", "missing a parameter", "virtual router id must be set", "duplicate vrid",
    "already been used", "unterminated quote", "unmatched quote", "missing terminating", "missing '}'s",
    "no vip specified", "both use vrid", "unknown interface!", "not supported in strict mode", "if interface omitted",
    "must have unicast_src_ip or interface" } },
  { "notes", { "security violation", "since own interface", "without any unicast peers", "deprecated",
    "cannot track route", "rule has no preference" } },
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

-- Returns false where the program cannot be run.
local function ask_keepalived(node, seen, text, result)
  -- A reload is done by the running program, which may be outside of PATH, or replaced on the disk.
  local program = seen.pid and seen.is_root and ("/proc/%d/exe"):format(seen.pid) or seen.program or "keepalived"
  local how = look.how(node, { accept = "any", timeout = 90,
    stdin = native.hidden_text(text, "a text of " .. seen.file) })
  local answer = in_place.call(node.place, "read",
    { "sh", "-c", TEST, "test", seen.file, seen.config_id, seen.enter or "", program }, how)
  local copy, output, code = answer.stdout:match("^([^\n]+)\n(.*)\nexit (%d+)\n$")
  if not copy then
    look.fail(node.target, "no_answer", ("%s: the configuration could not be tested beside %s: %s"):format(node.target,
      seen.file, answer.stderr:match("[^\n]+") or "it wrote nothing"))
  end
  code = tonumber(code)
  if code == 126 or code == 127 then return false end
  sort_lines(result, output, copy, seen.file)
  if code == 124 then table.insert(result.fatal, "the test did not end within 60s") end
  -- 143: 2.2.7 ends itself so where scripts run as another user.
  if code > 128 and code ~= 143 then table.insert(result.fatal, "keepalived -t was ended by signal " .. code - 128) end
  return true
end

-- Problems of a text that means what it says.
local AS_WRITTEN = { no_router_id = true, never_takes_over = true, strict_blocks = true }

-- Errors that end the daemon or cost it an instance, whatever its own test says.
local FATAL = { missing_vrid = true, missing_interface = true, duplicate_vrid = true, address_skipped = true,
  include_fatal = true, strict_unicast = true }

-- Errors with which every instance runs.
local SURVIVED = { not_tracked = true, missing_script = true, ignored_entry = true }

local function class_of_problem(problem, tested_by)
  if problem.severity == "note" or AS_WRITTEN[problem.code] then return "notes" end
  if problem.severity ~= "error" or SURVIVED[problem.code] then return "changed" end
  local skips_instance = (problem.code == "wrong_name" or problem.code == "duplicate_name")
    and problem.text:find("vrrp_instance", 1, true)
  return (FATAL[problem.code] or skips_instance or tested_by == "opshost") and "fatal" or "changed"
end

local function add_once(list, text, ...)
  text = text:format(...)
  for _, known in ipairs(list) do
    if known == text then return end
  end
  list[#list + 1] = text
end

-- From this version on every interface in the file has to exist, and the host may get its own address later.
local FIRST_WITH_FAULTS = 20000

local function has_address_on(seen, interface)
  for address, known in pairs(seen.addresses) do
    if known.interface == interface and not address:find(":", 1, true) then return true end
  end
  return false
end

-- The interfaces of an instance, which `keepalived -t` would check.
local function check_interfaces(seen, instance, result)
  local is_old = look.version_number(seen.version) < FIRST_WITH_FAULTS
  if not is_old and reading.setting(seen, { "global_defs", "dynamic_interfaces" }) then return end
  local function check(class, interface)
    if not interface or seen.interfaces[interface] then return end
    add_once(result[class], "the interface %s of %s does not exist", interface, instance.name)
  end
  check("fatal", instance.interface)
  local vmac = reading.setting(seen, { 'vrrp_instance "' .. instance.name .. '"', "use_vmac" })
  for _, entry in ipairs(instance.addresses) do
    if is_old and entry.interface == "lo" then
      add_once(result.fatal, "keepalived %s cannot put the address %s on lo", seen.version, entry.address)
    elseif not vmac or entry.interface ~= vmac and not (entry.interface or ""):find("^vrrp") then
      check("fatal", entry.interface)
    end
  end
  for _, tracked in ipairs(instance.interfaces) do check(is_old and "changed" or "fatal", tracked.name) end
  if instance.interface == "lo" then
    add_once(result.fatal, "the interface of %s is lo, which cannot send adverts", instance.name)
  end
  local is_ipv4 = instance.addresses[1] and not instance.addresses[1].address:find(":", 1, true)
  -- Every host has a loopback address, so an empty list means that the addresses are not known.
  if is_old and is_ipv4 and next(seen.addresses) and seen.interfaces[instance.interface] and not instance.unicast_source
    and not has_address_on(seen, instance.interface) then
    add_once(result.fatal, "the interface %s of %s has no IPv4 address", instance.interface, instance.name)
  end
end

local function check_instances(seen, conf, result)
  if #conf.instances == 0 and ("\n" .. seen.files[seen.file]):find("\n[ \t]*virtual_ipaddress") then
    add_once(result.fatal, "the text has virtual addresses, and keepalived reads no vrrp_instance in it")
  end
  local has_mistakes = #result.changed > 0
  for _, instance in ipairs(conf.instances) do
    if #instance.addresses == 0 and (has_mistakes or instance.version == 3 or conf.strict)
      and not reading.setting(seen, { 'vrrp_instance "' .. instance.name .. '"', "no_virtual_ipaddress" }) then
      add_once(result.fatal, "keepalived reads no virtual address in %s", instance.name)
    end
    if not instance.vrid and #result.fatal == 0 then
      add_once(result.fatal, "%s has no `virtual_router_id` from 1 to 255", instance.name)
    end
    if seen.interfaces and result.tested_by == "opshost" then check_interfaces(seen, instance, result) end
    local source = instance.unicast_source
    if source and not seen.addresses[addresses.normal(source)] then
      add_once(result.changed, "the host does not have the `unicast_src_ip` %s, so %s may go into FAULT", source,
        instance.name)
    end
  end
end

-- What our own reader sees, and keepalived does not say.
local function ask_reader(node, seen, result)
  local conf, unread = status.configuration(node, seen)
  if not conf then
    table.insert(result.fatal, unread.message)
    return
  end
  for _, problem in ipairs(conf.problems) do
    local where = problem.line and ("%s: line %d: "):format(problem.file or seen.file, problem.line) or ""
    table.insert(result[class_of_problem(problem, result.tested_by)], where .. problem.text)
  end
  check_instances(seen, conf, result)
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
  if is_new and text ~= seen.files[seen.file] and text:find("include", 1, true) then
    seen = look.at(node, "conf", text)
  end
  -- Raises what the login cannot read, also for a new text: its includes would count as empty.
  if not is_new or #seen.unreadable > 0 then text = status.text_of(node, seen) end
  local result = { fatal = {}, changed = {}, notes = {} }
  local can_test = look.version_number(seen.version) >= FIRST_WITH_TEST and not seen.has_own_mounts
  result.tested_by = can_test and ask_keepalived(node, seen, text, result) and "keepalived" or "opshost"
  local skips = add_skipped(seen, ask_reader(node, look.with_text(seen, text), result), is_new, result)
  result.usable = #result.fatal == 0
  return result, skips
end

-- What stays the same of a finding when other lines move: its words, and the text of its line in place of the number.
local function key_of(finding, seen, text)
  local path, number = finding:match("^%(?(.-): [Ll]ine (%d+)[:)]")
  number = number or finding:match("^%(Line (%d+)%)")
  local line = number and look.line_of(path and path ~= seen.file and seen.files[path] or text, tonumber(number))
  return finding:gsub("[Ll]ine %d+", "") .. "\n" .. (line or ""):match("^%s*(.-)%s*$")
end

-- The changed lines of `text` that `baseline` does not have.
local function added_changes(node, seen, result, text, baseline)
  if text == baseline then return {} end
  local known, added = {}, {}
  for _, finding in ipairs(conf_test.run(node, seen, baseline).changed) do
    local key = key_of(finding, seen, baseline)
    known[key] = (known[key] or 0) + 1
  end
  for _, finding in ipairs(result.changed) do
    local key = key_of(finding, seen, text)
    known[key] = (known[key] or 0) - 1
    if known[key] < 0 then added[#added + 1] = finding end
  end
  return added
end

local function why_refused(result, skips)
  if result.usable then return "keepalived would alter or ignore a part of the configuration" end
  if skips then return "keepalived would skip a part of its configuration, and release its addresses" end
  return "keepalived would exit with this configuration, and leave its addresses behind"
end

--- The same; raises keepalived.conf unless the daemon takes the text as it is written. Changed lines that the text
--- `baseline` has as well are accepted.
function conf_test.require_usable(node, seen, text, accept_changes, baseline)
  local result, skips = conf_test.run(node, seen, text)
  local lines = result.usable and not accept_changes and result.changed or result.fatal
  if #lines > 0 and result.usable and baseline then
    lines = added_changes(node, seen, result, text or seen.files[seen.file], baseline)
  end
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
  local conf_text = look.editor(seen, seen.files[seen.file])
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
