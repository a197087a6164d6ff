-- Which exit codes of a pipeline's stage are no failure, and the text that runs the stage under that check.
local stages = {}

---@param list string
---@return table<string, true?>
local function set_of(list)
  local set = {}
  for word in list:gmatch("%S+") do set[word] = true end
  return set
end

--- Their exit code 1 is an answer: nothing matches.
local SEARCHES = set_of "grep egrep fgrep zgrep zegrep zfgrep bzgrep xzgrep zstdgrep pgrep"
--- They run a program of their arguments, and may also end with 1 for a reason of their own.
local STARTERS = set_of "sudo doas env nice ionice timeout stdbuf command busybox xargs find"
--- They have no failure to report, and would not see the shell's jobs and traps from a subshell of ours.
local UNCHECKED = set_of "true : jobs trap"
--- These programs do not end with SIGPIPE at a closed pipe, and have an exit code for it. Python's is 120.
local CLOSED = { curl = "23", wget = "3", xargs = "125" }
--- Their code has other meanings too, so the check asks the kernel whether the reader has left.
local MAYBE_CLOSED = { python = "1", python2 = "1", python3 = "1", node = "1", tar = "2", mysqldump = "5",
  ["mariadb-dump"] = "5" }

---@param word string?
---@return string  empty unless the word is a literal
local function program_name(word) return (word or ""):match("^\\?[%w_./:-]-([%w_.:-]+)$") or "" end

--- The position of the word that names one of these programs: the first, or one after a starter such as sudo.
---@param command shell.Command
---@param programs table<string, any>
---@return integer?
local function position_of(command, programs)
  if command.kind ~= "simple" then return nil end
  for position, word in ipairs(command.words) do
    if programs[program_name(word)] then return position end
    if not STARTERS[program_name(command.words[1])] then return nil end
  end
  return nil
end

--- True for a search, also at the end of the only statement in brackets, as in `(cd logs && grep x *)`.
---@param command shell.Command
---@return boolean
function stages.is_search(command)
  local body = (command.kind == "group" or command.kind == "subshell") and command.bodies[1]
  if not body or #body ~= 1 then return position_of(command, SEARCHES) ~= nil end
  local pipeline = body[1][#body[1]]
  return stages.is_search(pipeline[#pipeline])
end

--- True for `head`, `grep -q` and `grep -m`, which close their input on purpose.
---@param command shell.Command
---@return boolean
local function leaves_early(command)
  if position_of(command, { head = true }) then return true end
  for position = position_of(command, SEARCHES) or math.huge, #command.words do
    local word = command.words[position]
    if word:find("^%-%a*[qm]") or word == "--quiet" or word == "--silent" or word:find("^%-%-max%-count") then
      return true
    end
  end
  return false
end

--- True for a plain search whose matches are its output. `grep -q` is a test instead, whose failure counts.
---@param command shell.Command
---@return boolean
function stages.prints_matches(command)
  return position_of(command, SEARCHES) == 1 and not command.opens_file and not leaves_early(command)
end

---@param command shell.Command
---@param codes table<string, string>  by program
---@return string
local function code_of(command, codes)
  local position = position_of(command, codes)
  return position and codes[program_name(command.words[position])] or ""
end

--- The name and the lists for opshost_stage in pipelines.sh.
---@param pipeline shell.Pipeline
---@param index integer
---@param written string  the stage
---@param verb "read"|"run"
---@return string
local function rules_of(pipeline, index, written, verb)
  local command = pipeline[index]
  local passing, if_closed, if_quiet = "141", "", verb == "read" and "1" or ""
  if position_of(command, SEARCHES) == 1 and not command.opens_file then
    passing, if_quiet = "141 1", ""
  elseif position_of(command, { ls = true }) == 1 and written:find("%s2> ?/dev/null") then
    passing, if_quiet = "141 1 2", "" -- a glob without a match: 2 of GNU ls, 1 of the others
  elseif stages.is_search(command) and (command.kind == "simple" or not written:find("[2&]>")) then
    if_quiet = "1 123" -- xargs ends with 123 after any failure of its program
  end
  for later = index + 1, #pipeline do
    if leaves_early(pipeline[later]) then
      passing = ("%s 120 %s"):format(passing, code_of(command, CLOSED))
      if_closed = "23 " .. code_of(command, MAYBE_CLOSED)
      break
    end
  end
  local name = program_name(command.words[1])
  return ("'%s' '%s' '%s' '%s'"):format(name ~= "" and name or "a command", passing, if_closed, if_quiet)
end

--- The texts to put around a stage. They have no line break or backslash, so they also fit before the text of a
--- here-document, and into backticks.
---@param line string
---@param pipeline shell.Pipeline
---@param index integer  not that of the last stage, which the shell judges itself
---@param verb "read"|"run"
---@param position shell.Position
---@return string? before  nil: the stage needs no check
---@return string? after
function stages.wrapping(line, pipeline, index, verb, position)
  local command = pipeline[index]
  if command.kind == "simple" and UNCHECKED[command.words[1]] then return nil, nil end
  local written = line:sub(command.first, command.last)
  local before = ' ( { opshost_leave "$?" "${_-}" "$-"; } 2>/dev/null; opshost_body() ( opshost_enter; '
  if written:find("%${?[?_]") then before = before .. 'opshost_status && : "$opshost_word"; ' end
  return before, (' )%s; %s %s %s "$@" ) '):format(command.stderr_pipe_at and " 2>&1" or "",
    position.is_job and "opshost_job_stage" or "opshost_stage", position.feeds_command and "USR1" or "USR2",
    rules_of(pipeline, index, written, verb))
end

return stages
