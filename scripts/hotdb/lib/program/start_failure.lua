-- Why a program has ended instead of serving.
local patience = require "shared.patience"
local probes = require "hotdb.lib.program.probes"
local secrets = require "hotdb.lib.secrets"

local M = {}

-- Arguments: the folder, then the names and sizes of the logs.
local LAST_LINES = [[
cd "$1/logs" 2>/dev/null || exit 0
shift
while [ $# -gt 0 ]; do
  tail -c "+$(($2 + 1))" "$1" | tail -n 3
  shift 2
done]]

--- The errors in the logs; without any, their last lines, or what the start script has printed.
---@param program any
---@param since table<string, integer>? the sizes of the logs before the start; default: all of the new version's lines
---@return string
function M.reason(program, since)
  since = since or program.kept_log_sizes or {}
  local errors = program:log_errors(since)
  if errors then return secrets.hide(errors) end
  -- Neither Java nor the shell calls a bad option an error.
  local lines = program:read_logs(LAST_LINES, since):gsub("%s+$", "")
  if lines ~= "" then return secrets.hide("the logs name no error, and end with: " .. lines) end
  local result = program.last_control
  local printed = (result and result.stdout .. result.stderr or ""):gsub("%s+$", "")
  return secrets.hide("the logs name no error" .. (printed ~= "" and "; the start script printed: " .. printed or ""))
end

-- How many polls without a process and without an error make a start count as failed, one a second.
local MOST_POLLS = 5

--- Whether an earlier start has left a process. It may appear some seconds after the start script has returned.
---@param program any
---@return boolean
function M.has_left_process(program)
  return patience.look(MOST_POLLS, function() return #program:processes() > 0 end)
end

--- The `done` of a step that starts a program. It fails the step as soon as the program has ended.
---@param ctx any
---@param program any
---@param goal table as for `program_steps.start`
---@param is_undone (fun(): boolean)? true in a rollback, which waits until the program does not serve
---@return fun(s: table?): boolean, any
function M.watch(ctx, program, goal, is_undone)
  local polls = 0
  return function(s)
    local is_up, seen = probes.serves(program, goal)
    -- A site's hook adds a poll before the first attempt.
    if s and s.attempt == 0 then polls = 0 end
    -- The first poll is before the start, also in a resume.
    if not is_up and polls > 0 and not (is_undone and is_undone()) and #program:processes() == 0 then
      local since = goal.log_sizes or program.kept_log_sizes or {}
      if polls >= MOST_POLLS or program:log_errors(since) then
        -- A retry at the terminal begins with a poll, too.
        polls = 0
        ctx:fail(("the %s on %s ended instead of starting; its logs are in %s%s"):format(program.title, program.name,
          program:path("logs"), goal.advice and ". " .. goal.advice or ""), M.reason(program, since))
      end
    end
    polls = polls + 1
    return is_up, seen
  end
end

return M
