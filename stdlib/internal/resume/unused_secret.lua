-- Each run generates a new ctx:secret. In a second run, the step that creates the account finds it and does nothing,
-- and the next step would write a password that the account does not have.
local native = ...

local doubt = native.internal("operator/questions/doubt")
local notes = native.internal("journal/notes")
local points = native.internal("process/points")
local run = native.internal("process/run")

local unused_secret = {}

--- By the secret. `skipped_by`: the step that has not stored it.
---@type table<userdata, { path: string, skipped_by: string? }?>
local generated = {}

---@param secret userdata
---@param path string
function unused_secret.watch(secret, path) generated[secret] = { path = path } end

---@type table<string, string>  a placeholder -> why no change may contain it
local forbidden = {}

--- Refuses each change that contains this text. A plan sends nothing, so it lists such a change.
---@param placeholder string
---@param reason string
function unused_secret.forbid(placeholder, reason)
  if not native.is_plan() then forbidden[placeholder] = reason end
end

---@param path string
---@param fn function  its `run`
local function note_skipped(path, fn)
  for index = 1, native.get_info(fn, "u").nups do
    local entry = generated[select(2, native.get_upvalue(fn, index)) or false]
    if entry and not entry.skipped_by then
      entry.skipped_by = path
      native.log("info", ('the step "%s" is already done, so it does not store the new secret "%s". If an account'
        .. " has the password of an earlier run, let `done` test a login"):format(path, entry.path))
    end
  end
end

--- Asks before the first change that would store such a secret.
---@param step string
---@param arguments table  of the change
local function ask_if_unused(step, arguments)
  for secret, entry in pairs(generated) do
    local mark = notes.sent_secret(entry.path)
    if not mark:read() and native.internal("inputs/secret_use").contains(arguments, native.reveal(secret)) then
      if entry.skipped_by then
        doubt.ask("new value", { path = step, choices = { "continue" },
          text = ('The step "%s" would store the new secret "%s", but "%s" was already done with another value.\n')
            :format(step, entry.path, entry.skipped_by) })
      end
      mark:set()
    end
  end
end

---@param change string
---@param ... any
local function before_change(change, ...)
  local step, arguments = native.step_path(), { n = select("#", ...), ... }
  if not step then return end
  for placeholder, reason in pairs(forbidden) do
    if native.internal("inputs/secret_use").contains(arguments, placeholder) then
      error(native.new_error("procedure.refused", change .. " was not sent, because " .. reason), 0)
    end
  end
  if run.mode == "run" and not run.resume_plan then ask_if_unused(step, arguments) end
end

points.plug("resume/unused_secret", { step_idle = note_skipped, before_change = before_change })

return unused_secret
