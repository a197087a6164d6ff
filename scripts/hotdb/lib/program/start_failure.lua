-- Why a program has ended instead of serving.
local patience = require "shared.patience"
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

--- True if the program has no process.
---@param program any
---@return boolean
function M.has_ended(program) return #program:processes() == 0 end

-- For logs without an error: neither Java nor the shell calls a bad option one.
---@param program any
---@param since table<string, integer>
---@return string
local function last_lines(program, since)
  local command = { "sh", "-c", LAST_LINES, "sh", program.folder }
  for name, size in pairs(program:log_sizes()) do
    command[#command + 1] = name
    command[#command + 1] = ("%d"):format(since[name] and since[name] <= size and since[name] or 0)
  end
  local lines = program.machine:read(command).stdout:gsub("%s+$", "")
  if lines ~= "" then return "the logs name no error, and end with: " .. lines end
  local result = program.last_control
  local printed = (result and result.stdout .. result.stderr or ""):gsub("%s+$", "")
  return "the logs name no error" .. (printed ~= "" and "; the start script printed: " .. printed or "")
end

--- The errors in the logs; without any, their last lines, or what the start script has printed.
---@param program any
---@param since table<string, integer>? the sizes of the logs before the start; default: all of the new version's lines
---@return string
function M.reason(program, since)
  since = since or program.kept_log_sizes or {}
  return secrets.hide(program:log_errors(since) or last_lines(program, since))
end

-- How many polls without a process and without an error make a start count as failed, one a second.
local MOST_POLLS = 5

--- Whether an earlier start has left a process. It may appear some seconds after the start script has returned.
---@param program any
---@return boolean
function M.has_left_process(program)
  return patience.look(MOST_POLLS, function() return not M.has_ended(program) end)
end

--- If the program has ended instead of starting: a message and the reason.
---@param program any
---@param since table<string, integer>? as for `reason`
---@param polls integer since the start
---@return string? message
---@return string? reason
function M.why_ended(program, since, polls)
  if #program:processes() > 0 then return nil end
  since = since or program.kept_log_sizes or {}
  local errors = program:log_errors(since)
  if not errors and polls < MOST_POLLS then return nil end
  return ("the %s on %s ended instead of starting; its logs are in %s"):format(program.title, program.name,
    program:path("logs")), secrets.hide(errors or last_lines(program, since))
end

--- The `done` of a step that starts a program. It fails the step as soon as the program has ended.
---@param ctx any
---@param program any
---@param goal table as for `program_steps.start`
---@param serves fun(program: any, goal: table): boolean, any
---@param is_undone (fun(): boolean)? true in a rollback, which waits until the program does not serve
---@param advice (fun(): string)? the end of the message
---@return fun(): boolean, any
function M.watch(ctx, program, goal, serves, is_undone, advice)
  local polls = 0
  return function()
    local is_up, seen = serves(program, goal)
    -- The first poll is before the start, also in a resume.
    if not is_up and polls > 0 and not (is_undone and is_undone()) then
      local message, reason = M.why_ended(program, goal.log_sizes, polls)
      if message then
        -- A retry at the terminal begins with a poll, too.
        polls = 0
        ctx:fail(message .. (advice and advice() or ""), reason)
      end
    end
    polls = polls + 1
    return is_up, seen
  end
end

return M
