-- Converts the lines of a session to a script. It declares their variables, requires their modules, and asks for the
-- secrets that were typed. Failed lines become comments, and a failed change stops the script.
local native = ...

local names = native.internal("prompt/names")
local real_calls = native.internal("prompt/names/real_calls")
local text = native.internal("front/text")
local tokens = native.internal("source/tokens")

local tag = tokens.tag

local READING = text.words("require print shell connect read read_file exists query")

---@class prompt.Line
---@field text string as it was typed; of a shell command: without its "!"
---@field is_shell boolean?
---@field failed boolean?
---@field values integer? how many it has shown
---@field shell_line string? of :sh or the shell mode, as it was typed; empty for another short command
---@field is_change boolean?
---@field may_be_half_done boolean? it has failed, perhaps after a change that later lines need
---@field is_omitted boolean? the repair does not need it

--- How often each variable appears. Locals of functions and blocks are included.
---@param list source.Token[]
---@return table<string, integer>
local function count_names(list)
  local counts, brackets = {}, {}
  for i, token in ipairs(list) do
    if tokens.NESTING[token.tag] == 1 then brackets[#brackets + 1] = token.tag end
    if tokens.NESTING[token.tag] == -1 then table.remove(brackets) end
    local is_field = tag(list, i - 1) == "." or tag(list, i - 1) == ":"
      or brackets[#brackets] == "{" and tag(list, i + 1) == "="
    if token.tag == "<name>" and not is_field then counts[token.text] = (counts[token.text] or 0) + 1 end
  end
  return counts
end

--- True if the line uses `_`, other than as the name of an ignored value.
---@param line prompt.Line
---@return boolean
local function uses_last_value(line)
  local list = (line.failed or line.is_shell or line.is_omitted) and {} or tokens.list(line.text)
  for i, token in ipairs(list) do
    local is_ignored = tag(list, i - 1) == "for" or tag(list, i - 1) == "local" or tag(list, i + 1) == "in"
    if token.tag == "<name>" and token.text == "_" and not is_ignored then return true end
  end
  return false
end

--- The sorted names that a `local` before the line would declare: in `a, b = ...` and `function a(...)`. None if the
--- line also reads one of them.
---@param list source.Token[]
---@param counts table<string, integer>
---@return string[]
local function declarable(list, counts)
  if tag(list, 1) == "function" and tag(list, 3) == "(" then return { list[2].text } end
  local assigned = {}
  for i = 1, #list - 1, 2 do
    if list[i].tag ~= "<name>" or counts[list[i].text] > 1 then break end
    assigned[list[i].text] = true
    if list[i + 1].tag == "=" then return text.keys(assigned) end
    if list[i + 1].tag ~= "," then break end
  end
  return {}
end

--- Replaces each string that is a secret by a question; nil: a secret appears elsewhere.
---@param source string
---@param is_shell_line boolean  the answer to a question must not become its command
---@return string?
local function without_secrets(source, is_shell_line)
  local redacted = native.redact_lua(source)
  if redacted == source then return source end
  local list, redacted_list = tokens.list(source), tokens.list(redacted)
  if #list ~= #redacted_list then return nil end
  local result, name, copied = "", "secret", 0
  for i, token in ipairs(list) do
    if token.tag == "<name>" then name = token.text end
    if token.text ~= redacted_list[i].text then
      if token.tag ~= "<string>" or is_shell_line and tag(list, i - 1) ~= "=" then return nil end
      result = ('%s%srequire("ops").secret.input("%s")'):format(result, source:sub(copied + 1, token.at - 1), name)
      copied = token.last
    end
  end
  result = result .. source:sub(copied + 1)
  return native.redact_lua(result) == result and result or nil
end

---@param line prompt.Line
---@return string
local function typed_text(line)
  if not line.is_shell then return line.text end
  return line.failed and "!" .. line.text
    or ('io.write(local.run(require("ops").shell(%s)).stdout)'):format(native.lua_string(line.text))
end

--- A statement that prints what the line has shown.
---@param source string
---@param count integer of its values
---@param printer string
---@param keeps_last boolean
---@return string
local function printing(source, count, printer, keeps_last)
  if count == 0 then return source end
  -- A comment at the end must not hide what follows.
  local value = source .. (source:find("--", 1, true) and "\n" or "")
  if not native.load("return " .. source, "=line") then
    value = value:match("^return (.*)") or ("(function() %s end)()"):format(value)
  end
  if count > 1 then return "print(" .. value .. ")" end
  return keeps_last and ("_ = %s\n%s(_)"):format(value, printer) or ("%s((%s))"):format(printer, value)
end

--- Whether a line that is left out starts a procedure, or calls a function that is not known to only read.
---@param typed string
---@param real string? the line with its real calls; nil: it starts a script or a procedure
---@return boolean
local function may_change(typed, real)
  if not real then
    for path in typed:gmatch("[%a_][%w_]*%.[%w_.]*[%w_]") do
      if native.internal("prompt/names/library").kind(path) == "procedure" then return true end
    end
    return false
  end
  local list = tokens.list(real)
  for i, token in ipairs(list) do
    local is_call = token.tag == "<name>" and text.find({ "(", "{", "<string>" }, tag(list, i + 1))
    if is_call and not text.find(READING, token.text) then return true end
  end
  return false
end

--- A shell line that has only read may be the check before a change, so it stays visible.
---@param line prompt.Line
---@return string
local function omitted(line)
  local typed = line.is_shell and "!" .. line.text or line.shell_line or ""
  if typed == "" then return "" end
  return ("-- omitted: %s\n"):format((native.redact(typed):gsub("[\r\n]", "\n--   ")))
end

---@param lines prompt.Line[]
---@param variables table<string, true?> the names that the lines have set
---@param modules string[] those that the prompt loads without `require`
---@return string
return function(lines, variables, modules)
  local keeps_last, body, used = #text.map(lines, uses_last_value) > 0, {}, {}
  local printer = variables.ops and 'require("ops").print' or "ops.print"
  for i, line in ipairs(lines) do
    local real, user
    if not line.failed and not line.is_omitted then
      real, user = real_calls.source(native.prompt_source(typed_text(line)), function(name) return names.used[name] end)
    end
    local source = real and not user and without_secrets(real, (line.shell_line or "") ~= "")
    if line.is_omitted then
      body[i] = omitted(line)
    elseif source then
      local list = tokens.list(source)
      local counts = count_names(list)
      local new = table.concat(text.map(text.keys(counts), function(name)
        return variables[name] and not used[name] and name
      end), ", ")
      for name in pairs(counts) do used[name] = true end
      if line.values == 1 and not variables.ops then used.ops = true end
      local declaration = new == table.concat(declarable(list, counts), ", ") and "local " or "local " .. new .. "\n"
      body[i] = native.internal("prompt/stale_values").comment(source) .. (new == "" and "" or declaration)
        .. printing(source, line.values or 0, printer, keeps_last) .. "\n"
    else
      local why = user and ("it ran on this machine as %s; use the module `local` with as_user"):format(user)
        or real and "it has a secret" or "a script cannot start another one; use opshost run"
      body[i] = ("-- %s:\n--   %s\n"):format(line.failed and "failed" or "left out, because " .. why,
        (native.redact_lua(typed_text(line)):gsub("\n", "\n--   ")))
      if line.may_be_half_done or not line.failed and may_change(line.text, real) then
        body[i] = body[i] .. native.internal("prompt/stop_line") .. "\n"
      end
    end
  end
  local head = table.concat(text.map(modules, function(name)
    return used[name] and not variables[name] and ('local %s = require "%s"\n'):format(name, name)
  end)) .. (keeps_last and "local _  -- the last value that was shown\n" or "")
  return head .. (head == "" and "" or "\n") .. table.concat(body)
end
