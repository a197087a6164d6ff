-- The rules for a run whose journal has come from the machine with the copies. It is `run.fetched`.
--
-- Somebody may have edited that journal, and its paths and processes are those of another machine. So it chooses no
-- login, no program and no file here. host/cli/run/checkout.cpp does the same for the files that run.
local native = ...

local chosen = native.internal("inventory/chosen")
local text = native.internal("front/text")

local fetched = {
  --- The changes that other machines have recorded, by id.
  ---@type table<integer, table?>
  changes = {},
  --- The paths of the steps that other machines have begun.
  ---@type table<string, true?>
  steps = {},
  --- True if this machine has the account that has sent the change. host_records.lua can tell that.
  ---@type fun(change: table, account: string?): boolean
  is_own_account = function() return false end,
}

local checkout, last_record = "", 0
--- True once the operator has accepted the parameters and hosts.
local has_continued = false
---@type table<string, true?>
local local_steps = {}

---@param path string
---@return boolean
function fetched.is_in_checkout(path) return text.starts(native.absolute_path(path) .. "/", checkout .. "/") end

--- Call it for a ready step on this machine. True: another machine has begun it, so there is nothing to undo here.
---@param path string
---@return boolean
function fetched.note_local_step(path)
  local_steps[path] = true
  return fetched.steps[path] == true
end

--- True for a fact of such a step that describes the files of the other machine.
---@param path string  of the step
---@param fact table?
---@return boolean
function fetched.hides(path, fact) return local_steps[path] == true and (not fact or fact.record <= last_record) end

--- The host with the login of the operator's inventory. A fact or a variable may have brought it from the journal.
---@param host table
---@return table
function fetched.with_own_login(host)
  local own = chosen.find(host.name)
  if not own then text.fail("procedure.refused", "your inventory has no host %s, so there is no login", host.name) end
  assert(own)
  local FIELDS = { "address", "port", "user" }
  if not text.map(FIELDS, function(field) return rawget(own, field) ~= rawget(host, field) end)[1] then return own end
  local copy = {}
  for field, value in next, own do copy[field] = value end
  for _, field in ipairs(FIELDS) do copy[field] = rawget(host, field) end
  return copy
end

--- The hosts of the run, as the operator's inventory has them.
---@param accepts_edits boolean?
---@return table[]
function fetched.hosts(accepts_edits)
  local inventory, missing, differing = chosen.whole(), {}, {}
  local hosts = text.map(native.recorded_hosts() or {}, function(old)
    local new = inventory:find_host(old.name)
    missing[#missing + 1] = not new and old.name or nil
    if new then text.append(differing, native.internal("inputs/host_details").other_variables(old, new)) end
    return new
  end)
  if missing[1] then
    text.fail("procedure.refused", "the inventory %s lacks these hosts of the run: %s; name one that has them with"
      .. " --inventory", chosen.file(), table.concat(missing, ", "))
  end
  if not differing[1] or has_continued then return hosts end
  local difference = ("the run continues with the hosts of %s, which has other values for: %s")
    :format(chosen.file(), native.printable(table.concat(text.unique(differing), ", ")))
  if accepts_edits or native.is_plan() then
    native.warn(difference)
  else
    fetched.confirm((difference:gsub("^t", "T")), "--edited")
  end
  return hosts
end

--- Raises unless the operator agrees.
---@param question string
---@param option string  that answers it
---@return nil
function fetched.confirm(question, option)
  local answer = native.ask_yes_or_no(question .. "\nContinue?")
  if answer == nil then
    error(native.new_error("answer.needed", ("%s\nThere is no terminal to confirm this; if that is right, add %s")
      :format(question, option), { detail = { option = option } }), 0)
  end
  if not answer then text.fail("procedure.refused", "the run is not continued; nothing was changed") end
end

--- True if ops.secret.from would run a program or read something here.
---@param value any
---@return boolean
local function has_reference(value)
  if type(value) == "table" then
    return text.map(text.keys(value), function(key) return has_reference(value[key]) end)[1] ~= nil
  end
  return type(value) == "string" and text.find({ "command", "file", "env" }, value:match("^(%l+):") or "") ~= nil
end

--- The operator has to agree to a parameter that points to something of this machine. The answer repeats the value.
---@param definition table
---@param p table
---@param options table
---@return nil
function fetched.check_parameters(definition, p, options)
  local needed, lines, is_known = {}, {}, {}
  for _, name in ipairs(text.keys(p)) do
    local value, declared = p[name], definition.params[name] or {}
    local is_outside = declared.kind == "path" and not fetched.is_in_checkout(value)
    if value ~= declared.default and (is_outside or has_reference(value)) then
      local word = ("parameter %s=%s"):format(name, type(value) == "string" and value or native.json_text(value))
      is_known[word] = true
      if not has_continued and not text.find(options.answer_words or {}, word) then
        needed[#needed + 1], lines[#lines + 1] = "--answer " .. native.shell_word(word), native.printable(word)
      end
    end
  end
  options.answer_words = options.answer_words
    and text.map(options.answer_words, function(word) return not is_known[word] and word end)
  if not needed[1] then return end
  fetched.confirm("The run would use these programs, files or variables of this machine:\n  "
    .. table.concat(lines, "\n  "), table.concat(needed, " "))
end

---@param request table  that of main.run
---@return nil
function fetched.enter(request)
  local folder = native.run_folder()
  local history = native.internal("journal/run").read(folder)
  checkout, last_record = request.own_checkout, native.fetched_records(folder.path)
  has_continued = history.sessions[#history.sessions].first.n > last_record
  for _, change in ipairs(history.changes) do
    fetched.changes[change.id] = change.record <= last_record and change or nil
  end
  for _, record in ipairs(history.records) do
    if record.n <= last_record and type(record.path) == "string" then fetched.steps[record.path] = true end
  end
  for _, change in pairs(fetched.changes) do fetched.steps[change.step or ""] = true end
  native.internal("inventory/connect_options").with_own_login = fetched.with_own_login
end

return fetched
