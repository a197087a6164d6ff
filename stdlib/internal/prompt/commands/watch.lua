-- :watch [INTERVAL] LINE. It prints a result only if it differs from the one before, so the screen is a history.
local native = ...

local output = native.internal("prompt/output")
local session = native.internal("prompt/session")
local text = native.internal("front/text")

local USUAL_SECONDS, FEWEST_SECONDS, MOST_LINES = 2, 0.1, 200
local REPEATABLE = { ":sql", ":sh", ":logs", ":triage" }

---@param request prompt.Request
---@param line string
---@return fun()
local function action_of(request, line)
  if line:find("^[:!]") then
    if not text.find(REPEATABLE, line:match("^%S+")) then
      request.usage("LINE is Lua, or one of " .. table.concat(REPEATABLE, " "))
    end
    return function() request.run(line, request.prompt) end
  end
  local source = native.prompt_source(line)
  local chunk, problem = native.load("return " .. source, "=repl")
  if not chunk then chunk, problem = native.load(source, "=repl") end
  if not chunk then request.usage((problem:gsub("^repl:1: ", ""))) end
  setfenv(chunk, native.chunk_environment(true))
  local function show(...) native.internal("printer").print_each({ ... }, select("#", ...)) end
  return function() show(chunk()) end
end

--- What the action prints, while the gate refuses changes. The failure of a server is a result like any other.
---@param action fun()
---@return string
local function result_of(action)
  local write, parts, refused_before = native.write, {}, native.refuse_all_changes(true)
  native.write, session.is_watching = function(part, ending) parts[#parts + 1] = part .. (ending or "") end, true
  local ok, failure = native.pcall(action)
  native.write, session.is_watching = write, false
  native.shield()
  native.refuse_all_changes(refused_before)
  native.unshield()
  if ok then return table.concat(parts) end
  if native.is_stop(failure) then error(failure, 0) end
  local code = native.to_error(failure).code
  if code == "gate.observe_only" then
    text.fail("usage.command", "This line counts as a change, and :watch repeats only reads; nothing was sent")
  end
  if text.find({ "usage", "script", "inventory", "answer" }, code:match("^%a+")) then error(failure, 0) end
  return table.concat(parts) .. native.internal("prompt/hosts").failure_text(failure)
end

--- New lines get a star, and in them the words that the line at that position did not have get a colour.
---@param lines string[]
---@param before string[]?
---@return string
local function marked(lines, before)
  local was_there = {}
  local function key_of(line) return (line:gsub(" +", " ")) end
  for _, line in ipairs(before or lines) do was_there[key_of(line)] = true end
  local shown = text.map(text.append({}, lines, MOST_LINES), function(line, i)
    if was_there[key_of(line)] then return "  " .. line .. "\n" end
    local old, index = text.words(before and before[i] or ""), 0
    return "* " .. line:gsub("[^ ]+", function(word)
      index = index + 1
      return word == old[index] and word or output.styled(word, "warning")
    end) .. "\n"
  end)
  return table.concat(shown) .. (#lines > MOST_LINES and output.note(#lines - MOST_LINES .. " more lines") or "")
end

---@param request prompt.Request
return function(request)
  -- The gate would also refuse the changes of the run's other steps.
  if request.prompt.is_in_run then
    text.fail("usage.command", ":watch is not available at the prompt of a failed step")
  end
  local first, rest = request.rest:match("^(%d[%w.]*)%s+([%a_:!(].*)$")
  local seconds = first and (tonumber(first) or native.parse_duration(first) or 0) or USUAL_SECONDS
  if seconds < FEWEST_SECONDS then request.usage("INTERVAL is at least 100ms, such as 5 or 5s") end
  if request.rest == "" then request.usage("Name the line to repeat") end
  local action, before, before_text = action_of(request, rest or request.rest), nil, nil
  while true do
    local result = native.safe_lines(output.without_colors(result_of(action)), 0).text
    if result ~= before_text then
      local lines = text.lines(result)
      local about = before and "" or (", every %s; shown again when it changes; Ctrl-C ends it"):format(
        native.duration_text(seconds))
      native.write(output.styled(native.globals.os.date("!%T UTC") .. about, "faint") .. "\n" .. marked(lines, before))
      before, before_text = lines, result
    end
    native.sleep(seconds)
  end
end
