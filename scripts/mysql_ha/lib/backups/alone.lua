-- Lets one backup copy at a time, also if timers on two machines begin in the same second. Each would otherwise end the
-- other's transfer, which it takes for the leftover of a killed run.
local ops, times = require "ops", require("mysql_ha.library").settings.times

-- Argument: the lock file. It keeps printing, so that SIGPIPE ends it when opshost dies.
local HOLD = [[
$| = 1; open my $lock, "<", $ARGV[0] or exit;
$SIG{ALRM} = sub { print "busy\n"; exit }; alarm 60; flock $lock, 2 or die "$ARGV[0]: $!\n"; alarm 0;
select undef, undef, undef, 0.1 while print "\n";]]
local RELEASE = "the copy has ended"

---@param ctx ops.procedure.Context
---@param repository mysql_ha.Repository
---@param work fun()
---@return nil
return function(ctx, repository, work)
  if ctx.planning then return work() end
  local answer, is_done
  ---@param line string
  local function on_line(line)
    answer = line
    if is_done then error(RELEASE, 0) end
  end
  ops.group(function(fibers)
    fibers:spawn(function()
      local is_ok, failure = pcall(repository.read, repository, { "perl", "-e", HOLD, repository:path "copy.lock" },
        { on_line = on_line, timeout = times.copy })
      if not is_ok and not is_done then error(failure, 0) end
      -- If the lock file is gone, the script ends without output.
      answer = answer or ""
    end)
    ops.wait_until(function() return answer ~= nil end, { timeout = times.copy, every = "20ms" })
    if answer == "busy" then
      ctx:fail(("another backup is writing to %s, so this one is not needed"):format(repository.name))
    end
    work()
    is_done = true
  end)
end
