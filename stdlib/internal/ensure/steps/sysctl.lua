-- Ensure:sysctl: a kernel parameter has this value, now and after a reboot.
local native = ...

local content = native.internal("ensure/content")
local resource = native.internal("ensure/resource")
local step = native.internal("ensure/step")

local READ = '[ -f "$1" ] || fail 74 "the kernel has no such parameter"; cat "$1"'
local WRITE = [[printf '%s\n' "$2" | cat >"$1"]]
-- The kernel may accept a part of a value, or report it in another form, which would be set again in each run.
local SET = [[
set -f; old=$(cat "$1")
if printf '%s\n' "$2" | cat >"$1" && now=$(echo $(cat "$1")) && [ "$now" = "$2" ]; then exit; fi
[ "$(cat "$1")" = "$old" ] || printf '%s\n' "$old" >"$1"
fail 1 "${now:+the kernel reports this value as $now; write it in that form}"
]]

---@param text string
---@return string
local function normalized(text) return (text:gsub("%s+", " "):gsub("^ ", ""):gsub(" $", "")) end

---@param target ensure.Target
---@param name string
---@param given any
---@param options table
---@return table
return function(target, name, given, options)
  resource.check_name(target, "kernel parameter", name)
  if type(given) ~= "string" and (type(given) ~= "number" or given % 1 ~= 0 or math.abs(given) > 2 ^ 53) then
    target:fail("usage.argument", "set " .. name,
      "the value must be a text or an integer, got " .. native.describe(given))
  end
  local value = type(given) == "number" and ("%.0f"):format(given) or normalized(given)
  local path = "/proc/sys/" .. name:gsub("[./]", { ["."] = "/", ["/"] = "." })
  local function write(script, to, current)
    target:change { script = script, args = { "sysctl", path, to }, touches = path, timeout = options.timeout,
      what = ("set %s (%s -> %s)"):format(name, current.value, to) }
  end
  local running = resource.goal(target, {
    subject = "kernel parameter " .. name, touches = path, wanted = { value = value },
    read = function(touches)
      return { value = normalized(target:read { script = READ, args = { "sysctl", path }, what = "read " .. name,
        touches = touches }) }
    end,
    apply = function(current) write(SET, value, current) end,
    restore = function(before, current) write(WRITE, before.value, current) end,
  })
  local lasting = content.edit_goal(target, options.file, { create = true, timeout = options.timeout }, false,
    function(text)
    local file, is_set = content.lines(text), false
    for i, line in ipairs(file.lines) do
      local key, old = line:match("^%s*%-?([^%s=]+)%s*=(.*)$")
      is_set = is_set or key == name
      if key == name and normalized(old) ~= value then file.splice(i, i, { name .. " = " .. value }) end
    end
    if not is_set then file.splice(#file.lines + 1, #file.lines, { name .. " = " .. value }) end
    return file.text()
  end)
  return step(target, "sysctl " .. name, options, running, lasting)
end
