-- Deletes temporary files of a killed process. It leaves the new text of a file beside it, under a name that is in the
-- journal. A resume always deletes it, because it may contain private data.
local native = ...

local frames = native.internal("process/frame")

local HERE = "this machine > "

local leftovers = {}

local on_hosts = false

--- False if the change was made on the machine that had the run before a takeover.
local function is_own(change)
  local fetched = native.internal("process/run").fetched
  return not fetched or not fetched.changes[tonumber(change.key:match("%d+$"))]
end

--- Deletes those of this machine at once, those of other hosts when the script uses files there: only it has the login.
function leftovers.delete()
  for _, change in ipairs(native.unanswered_changes()) do
    local called = change.called or ""
    local declared, is_local = native.internal("file_effects").of(called), called:find("^local%.")
    local path = declared.is_staged and not is_local and change.arguments[declared.path]
    if declared.is_staged and is_local and change.subject:sub(1, #HERE) == HERE and is_own(change) then
      native.globals.require("local")
      local file = change.subject:sub(#HERE + 1)
      local ok, failure = frames.catch(native.hidden("local").delete_leftover, file, change.key)
      if not ok then native.warn(tostring(failure)) end
    elseif type(path) == "string" then
      native.globals.require("ssh")
      native.hidden("ssh").expect_leftover(change.subject, path, change.key)
      on_hosts = true
    end
  end
end

--- Warns of temporary files that may still be left when the run ends.
function leftovers.tell()
  if not on_hosts then return end
  local ok, texts = native.pcall(native.hidden("ssh").missed_leftovers)
  for _, text in ipairs(ok and texts or {}) do native.warn(text) end
end

return leftovers
