-- Ensure:rebooted: the host has booted since the step began.
local native = ...

local step = native.internal("ensure/step")

local waiting = native.internal("waiting")

-- A system container has the boot id of its host, so the start time of process 1 is added.
local BOOT = [[
boot=$(cat /proc/sys/kernel/random/boot_id)/$(sed 's/.*) //' /proc/1/stat | cut -d' ' -f20)
]]

local READ = BOOT .. [[
echo "$boot"
if [ -z "$1" ] || [ -e "$1" ]; then echo needed; elif denied "$1"; then fail 1 "$1: Permission denied"; fi
if [ -d /run/systemd/system ]; then systemctl is-system-running 2>/dev/null || :; fi
]]

-- The comparison makes it repeatable: a host that has booted since is not rebooted again.
local REBOOT = BOOT .. [[
read -r before; [ "$boot" = "$before" ] || exit 0
"$@" >&2 || [ $? -gt 128 ] || [ "$(systemctl is-system-running 2>/dev/null)" = stopping ]
]]

--- What a host answers while it shuts down or starts.
local DOWN = { "ssh.unreachable", "ssh.lost", "ssh.protocol", "ssh.timeout", "ssh.signal", "ssh.channel", "ssh.shell",
  "ssh.auth" }

---@param target ensure.Target
---@param options table
---@return table
return function(target, options)
  if target.kind ~= "Host" then
    target:fail("usage.argument", "reboot", "only a host from ssh.connect can be rebooted")
  end
  local boot
  local function read()
    local output = target:read { script = READ, args = { "boot", options.if_exists or "" }, what = "read the boot id",
      timeout = 20 }
    boot = output:match("^%S+")
    return output
  end
  local function await(what, accepts)
    waiting.wait_until(function()
      local output, failure = waiting.try(read, DOWN)
      if not output then return false, failure.message end
      local phase = output:match("\n(st%l+ing)\n") or output:match("\n(initializing)\n")
      return not phase and accepts(), phase or "it has not gone down"
    end, { timeout = options.timeout, every = 1, what = target.name .. " " .. what })
  end
  return step(target, "rebooted", options, {
    subject = "boot", is_event = true,
    check = function(own)
      local before = own:recall("boot before")
      if not before then return not read():find("\nneeded\n") end
      await("up", function() return true end)
      return boot ~= before
    end,
    apply = function(own)
      local has_copy = native.keeps_copy and native.keeps_copy()
      if has_copy then native.internal("team/start").check_reboot(target.name, boot) end
      local before = own:remember("boot before", boot)
      waiting.try(function()
        target:change { script = REBOOT, args = { "reboot", unpack(options.command or { "reboot" }) }, what = "reboot",
          stdin = before .. "\n" }
      end, { "ssh.lost", "ssh.signal", "ssh.timeout" })
      if not native.is_plan() then await("rebooted", function() return boot ~= before end) end
    end,
  })
end
