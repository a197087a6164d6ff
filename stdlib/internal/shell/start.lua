-- The argv that runs a line of ops.shell: in bash if the machine has it, otherwise in /bin/sh. Journals, plans and
-- recordings have only the line, so the argv may change freely.
local native = ...

local EVALUATES = native.internal("shell/structure").EVALUATES

--- What a line that a check has ended exits with. A container reports SIGUSR1 as 138.
local ENDED_BY_CHECK = { [125] = true, [138] = true }

--- A line with several commands comes from the environment, so that its `pgrep -f` does not find its own shell.
local EVALUATE = [['eval "$opshost_start"; eval "$opshost_text"']]
local TAKE_LINE = "opshost_text=$opshost_line; unset opshost_line opshost_start\n"
local REFUSE = "echo 'opshost: the line was not run. Without bash, a pipeline after time cannot be checked; "
  .. "remove time' >&2; kill -s USR1 $$"

---@type table<string, string?>
local programs = {}

--- A shell file of this folder, without comments and indentation.
---@param name string
---@return string
local function program(name)
  programs[name] = programs[name]
    or ("\n" .. native.embedded_below("internal/shell/" .. name)[1].text):gsub("\n *#[^\n]*", ""):gsub("\n%s*", "\n")
  return programs[name]
end

--- pipelines.sh needs two descriptors, and dash has only those below 10. They must not be the line's own.
---@param line string
---@return string
local function pipeline_check(line)
  local free = {}
  for descriptor = 3, 9 do
    local is_used = line:find("%f[%w]" .. descriptor .. "[<>]") or line:find("[<>]&" .. descriptor)
    if not is_used then table.insert(free, 1, tostring(descriptor)) end
  end
  local renamed = { ["9"] = free[1], ["8"] = free[2] }
  return (program("pipelines.sh"):gsub("%f[%w][89]%f[%W]", renamed))
end

---@param line string
---@param verb "read"|"run"
---@return shell.Checked
local function checked_line(line, verb)
  local ok, result = pcall(native.internal("shell/rewrite"), line, verb)
  if ok then return result end
  if type(result) ~= "table" or native.is_error(result) then error(result, 0) end
  local _, breaks = line:sub(1, result.at - 1):gsub("\n", "")
  error(native.new_error("usage.argument", ("the shell line has a syntax error%s: %s; nothing of it was run")
    :format(line:find("\n") and " in its line " .. breaks + 1 or "", result.problem)), 0)
end

---@param accept integer[]?
---@return integer[]
local function without_codes_of_checks(accept)
  local codes = {}
  for index = 1, accept and #accept or 256 do
    local code = accept and accept[index] or index - 1
    if not ENDED_BY_CHECK[code] then table.insert(codes, code) end
  end
  return codes
end

---@param line string
---@param arguments string  for the shell, after -c
---@param variables string
---@param needs_bash boolean?
---@return string
local function launcher(line, arguments, variables, needs_bash)
  -- --posix keeps `set -e` in $(...), and ends the line after a failed `.`. Before bash 5.1 it forbids <(...).
  local mode = line:find("[<>]%(") and "-O expand_aliases" or "--posix"
  local without_bash = needs_bash and REFUSE or ("%sexec /bin/sh -c %s"):format(variables, arguments)
  return ('for opshost_bash in /bin/bash bash; do command -v $opshost_bash >/dev/null && '
    .. '%sexec $opshost_bash --norc %s -c %s "$0"; done; %s'):format(variables, mode, arguments, without_bash)
end

--- Raises usage.argument for a line that has to be checked and has a syntax error.
---@param line string
---@param verb "read"|"run"
---@param accept integer[]?  nil: any exit code, or unknown
---@return string[] argv
---@return integer[]? accept  replaces that of the call
return function(line, verb, accept)
  local is_one_command = not line:find("[|;\n`(]") and not line:gsub("[<>]&", ""):find("&")
  if is_one_command and not EVALUATES[line:match("%S+")] then
    return { "/bin/sh", "-c", launcher(line, '"$1"', ""), "/bin/sh", line }, nil
  end
  local needs_check = verb == "run" or line:gsub("||", ""):find("|", 1, true)
  local checked = needs_check and checked_line(line, verb) or { text = line, trapped = {} }
  local start = TAKE_LINE
  if checked.checks_pipelines then
    if checked.trapped.USR1 or checked.trapped.USR2 then
      error(native.new_error("usage.argument", "the shell line traps USR1 or USR2, which opshost needs to check its "
        .. "pipelines; remove these signals from the trap"), 0)
    end
    start = ("%sopshost_waits=%s%s"):format(start, checked.has_wait and "1" or "", pipeline_check(line))
  end
  if checked.checks_statements then
    start = ("%sopshost_accepted='%s' opshost_traps_errors=%s%s"):format(start,
      accept and table.concat(accept, " ") or "any", checked.trapped.ERR and "1" or "", program("statements.sh"))
  end
  local launch = launcher(line, EVALUATE, "opshost_start=$1 opshost_line=$2 ", checked.has_timed_pipeline)
  return { "/bin/sh", "-c", launch, "/bin/sh", start, checked.text },
    checked.can_skip and without_codes_of_checks(accept) or nil
end
