-- The new runs that a stopped run has kept from starting. They have no journal, so `last` still means the stopped run.
local native = ...

local text = native.internal("front/text")

local FILE = "/refused.json"

local refusals = {}

---@param folder { path: string }  of the stopped run
---@return { count: integer, time: string, procedure: string }?  with the time and procedure of the latest one
function refusals.of(folder)
  local stored = native.parse_json(native.text_if_exists(folder.path .. FILE) or "null")
  return type(stored) == "table" and type(stored.count) == "number" and stored or nil
end

---@param folder { path: string }
---@param procedure string
function refusals.add(folder, procedure)
  local count = (refusals.of(folder) or { count = 0 }).count + 1
  local failure = native.put_state_file(folder.path .. FILE,
    native.json_text { count = count, time = os.date("!%Y-%m-%dT%H:%M:%SZ"), procedure = procedure })
  if failure then native.warn("`opshost runs` cannot show this refusal: " .. failure) end
end

--- For all unfinished runs, because a filter such as --since 1d hides the one that blocks each night.
function refusals.report()
  local index = native.internal("journal/index")
  for folder in index.each { with = { "unfinished" }, without = { "script", "unreadable" } } do
    local refused = refusals.of(folder)
    if refused and (index.summary(folder) or {}).unfinished then
      native.say(("The lock of the run %s has refused %s, the latest at %s: %s\n")
        :format(folder.id, text.counted(refused.count, "new run"), refused.time, refused.procedure))
    end
  end
end

return refusals
