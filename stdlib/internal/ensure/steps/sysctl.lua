-- Ensure:sysctl: a kernel parameter has this value, now and after a reboot.
local native = ...

local content = native.internal("ensure/content/content")
local model = native.internal("ensure/model")
local parameters = native.internal("ensure/kernel_parameters")
local resource = native.internal("ensure/resource")
local resource_obstacles = native.internal("ensure/resource_obstacles")
local split_lines = native.internal("ensure/content/split_lines")
local step = native.internal("ensure/step")

local DEFINITIONS = "definitions:\n"
-- After the value come the lines of configuration files that may define the parameter, as FILE:LINE. A file hides those
-- with its name in later directories. systemd reads /etc/sysctl.conf only through a link in one of them.
local READ = [[
[ -f "$1" ] || fail 74 "the kernel has no such parameter"; cat "$1"; echo definitions:
names=/ is_linked=
for file in /etc/sysctl.d/*.conf /run/sysctl.d/*.conf /usr/local/lib/sysctl.d/*.conf /usr/lib/sysctl.d/*.conf \
  /lib/sysctl.d/*.conf /etc/sysctl.conf; do
  case $names in */"${file##*/}"/*) continue;; esac
  names=$names${file##*/}/
  if [ -L "$file" ]; then
    real=$(readlink -f "$file") || :; printf '%s -> %s\n' "$file" "$real"
    [ "$real" != /etc/sysctl.conf ] || is_linked=yes
  fi
  grep -sHF -- "${1##*/}" "$file" || :
done
[ -n "$is_linked" ] || [ ! -d /run/systemd/system ] || echo "a boot ignores /etc/sysctl.conf"
]]
-- Arguments: patterns. Prints PATH=VALUE.
local READ_COUPLED = [[
for pattern; do
  for path in /proc/sys/$pattern; do if [ -f "$path" ]; then printf '%s=%s\n' "$path" "$(cat "$path")"; fi; done
done
]]
-- Arguments: PATH VALUE, and the same for coupled parameters. Those are written twice, because "default" sets others.
-- The kernel rejects a 0 for vm.dirty_bytes, and sets it when it gets vm.dirty_ratio.
local WRITE = [[
put() { printf '%s\n' "$2" | cat >"$1"; }
put_others() { while [ $# -gt 0 ]; do [ ! -f "$1" ] || [ "$(cat "$1")" = "$2" ] || put "$1" "$2"; shift 2; done; }
path=$1 value=$2; shift 2
case $#,$value,$path in [1-9]*,0,*/vm/*bytes) put "$1" "$2";; *) put "$path" "$value";; esac
put_others "$@"; put_others "$@"
]]
-- The kernel may accept a part of a value, or report it in another form, which would be set again in each run.
local SET = [[
set -f; old=$(cat "$1")
if printf '%s\n' "$2" | cat >"$1" && now=$(echo $(cat "$1")) && [ "$now" = "$2" ]; then exit; fi
[ "$(cat "$1")" = "$old" ] || printf '%s\n' "$old" >"$1"
fail 1 "${now:+the kernel reports this value as $now; write it in that form}"
]]

--- The value that a line of a configuration file gives to the parameter.
---@param line string
---@param name string  with points
---@return string?
local function value_in(line, name)
  local key, value = line:match("^%s*%-?([^%s=]+)%s*=(.*)$")
  return key and parameters.dotted(key) == name and parameters.normalized(name, value) or nil
end

--- Files are applied in the order of their names. `sysctl --system` reads /etc/sysctl.conf last, and a boot as
--- 99-sysctl.conf.
---@param target ensure.Target
---@param definitions string
---@param name string
---@param value string
---@param own string  the step's file
---@return string?  why the parameter would have another value after a boot
local function problem_at_boot(target, definitions, name, value, own)
  if own == "/etc/sysctl.conf" and definitions:find("a boot ignores /etc/sysctl.conf\n", 1, true) then
    return "this system does not read /etc/sysctl.conf at a boot; give a `file` in /etc/sysctl.d"
  end
  local links, planned = {}, model.of(target).paths
  for link, real in definitions:gmatch("([^:\n]+) %-> ([^\n]*)") do links[link] = real end
  local own_rank = own == "/etc/sysctl.conf" and "99-sysctl.conf" or own:match("[^/]*$")
  local last, last_rank, last_value
  for file, line in definitions:gmatch("([^:\n]+):([^\n]*)") do
    local rank, given = file == "/etc/sysctl.conf" and "\255" or file:match("[^/]*$"), value_in(line, name)
    local real = links[file] or file
    local is_later = real ~= (links[own] or own) and rank > own_rank and (file == last or rank > (last_rank or ""))
    if given and is_later and not planned[file] and not planned[real] then
      last, last_rank, last_value = file, rank, given
    end
  end
  return last and last_value ~= value and ("%s sets it to %s, which overrides %s at a boot or with `sysctl --system`;"
    .. " remove that line first%s"):format(last, last_value, own,
    last ~= "/etc/sysctl.conf" and ", or give a `file` whose name sorts after that one" or "") or nil
end

---@param target ensure.Target
---@param name string
---@param path string
---@return table<string, string>  path -> value
local function read_coupled(target, name, path)
  local patterns = parameters.coupled(name)
  local found = resource.parse(patterns and target:read { script = READ_COUPLED, what = "read " .. name,
    args = { "coupled parameters", unpack(patterns) }, touches = model.read_path("/proc/sys") } or "")
  found[path] = nil
  return found
end

--- Records the parameters that the kernel sets with this one.
---@param target ensure.Target
---@param own ensure.Step
---@param name string
---@param value string
---@return string  for the description of the change
local function record_coupled(target, own, name, value)
  local coupled, names = read_coupled(target, name, parameters.path(name)), {}
  if next(coupled) then own:remember("coupled parameters", coupled) end
  for path, old in pairs(coupled) do
    local other, planned = parameters.name(path), model.of(target).resources
    local subject, new = "kernel parameter " .. other, parameters.coupled_value(other, value)
    if (planned[subject] or { value = old }).value ~= new then names[#names + 1] = other end
    planned[subject] = { value = new }
  end
  table.sort(names)
  return names[1] and "; the kernel also sets " .. resource.short_list(names) or ""
end

---@param target ensure.Target
---@param name string  with points
---@param value string
---@param options table
---@return ensure.Goal
local function running_goal(target, name, value, options)
  local path, problem = parameters.path(name), nil
  local function write(script, to, current, more, ...)
    target:change { script = script, args = { "sysctl", path, to, ... }, touches = path, timeout = options.timeout,
      what = ("set %s (%s -> %s)%s"):format(name, current.value, to, more) }
  end
  local goal = resource.goal(target, {
    subject = "kernel parameter " .. name, touches = path, wanted = { value = value },
    read = function(touches)
      local output = target:read { script = READ, args = { "sysctl", path }, what = "read " .. name, touches = touches }
      local current, definitions = output:match("^(.-)" .. DEFINITIONS .. "(.*)$")
      problem = problem_at_boot(target, definitions or "", name, value, options.file)
      return { value = parameters.normalized(name, current or output) }
    end,
    apply = function(current, own)
      local is_new = current.value ~= value
      local loss = is_new and parameters.loss(name, value)
      if loss and native.is_plan() then
        local note = native.internal("plan/notes").steps[own.path]
        note.irreversible, note.restores_part = loss, true
      end
      write(SET, value, current, is_new and record_coupled(target, own, name, value) or "")
    end,
    restore = function(before, current, own)
      local coupled, words = own:recall("coupled parameters") or {}, {}
      for _, other in ipairs(native.internal("names").sorted(coupled)) do
        words[#words + 1], words[#words + 2] = other, coupled[other]
      end
      write(WRITE, before.value, current, words[1] and " and the parameters that it has changed" or "", unpack(words))
      local loss = before.value ~= value and parameters.loss(name, value)
      if loss then resource_obstacles.cannot_restore(target, "the IPv6 addresses and routes", loss) end
    end,
    has_rest = function(own)
      local before = own:recall("coupled parameters")
      for other, now in pairs(before and read_coupled(target, name, path) or {}) do
        if (before[other] or now) ~= now then return true end
      end
      return false
    end,
  })
  local check = goal.check
  goal.compare = check
  function goal.check(own)
    local reached, seen = check(own)
    if problem then target:fail("ensure.refused", "set " .. name, problem, model.is_complete()) end
    return reached, seen
  end
  return goal
end

---@param target ensure.Target
---@param given_name string
---@param given any
---@param options table
---@return table
return function(target, given_name, given, options)
  resource.check_name(target, "kernel parameter", given_name)
  if native.is_int64(given) then given = tostring(given) end
  if type(given) ~= "string" and (type(given) ~= "number" or given % 1 ~= 0 or math.abs(given) > 2 ^ 53) then
    target:fail("usage.argument", "set " .. given_name,
      "the value must be a text or an integer, got " .. native.describe(given))
  end
  local name = parameters.dotted(given_name)
  if parameters.path(name):find("/%.%.%f[/%z]") then
    target:fail("usage.argument", "set " .. given_name, "this is not a valid name")
  end
  local value = type(given) == "number" and ("%.0f"):format(given) or parameters.normalized(name, given)
  local function edit(text)
    local file, is_set = split_lines(text), false
    for i, line in ipairs(file.lines) do
      local old = value_in(line, name)
      is_set = is_set or old ~= nil
      if old and old ~= value then file.splice(i, i, { name .. " = " .. value }) end
    end
    if not is_set then file.splice(#file.lines + 1, #file.lines, { name .. " = " .. value }) end
    return file.text()
  end
  local part = content.line_part(('the key "%s"'):format(name), edit,
    function(line) return value_in(line, name) ~= nil end)
  local lasting = content.edit_goal(target, options.file, { create = true, timeout = options.timeout }, false, edit,
    { part })
  return step(target, "sysctl " .. given_name, options, running_goal(target, name, value, options), lasting)
end
