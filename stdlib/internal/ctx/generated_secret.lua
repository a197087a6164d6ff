-- ctx:secret: a password that is generated once for a run. Its value is in a private file beside the journal. The
-- journal has only a fact with the file's name and a short check.
local native = ...

local answers = native.internal("operator/questions/answers")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local frames = native.internal("process/frame")
local replay = native.internal("process/replay")
local unused_secret = native.internal("resume/unused_secret")

local fail = frames.fail

local generated = {}

local SHORTEST, LONGEST = 8, 1024
local ALPHABET = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
local KINDS = { "[a-z]", "[A-Z]", "[0-9]", "[^a-zA-Z0-9]" }
-- Enough to notice a wrong value, and too little to confirm a guess.
local CHECK_LENGTH = 4

---@param options table  SecretOptions
---@return string  each character once
local function alphabet_of(options)
  if options.length < SHORTEST or options.length > LONGEST then
    fail("usage.argument", ("ctx:secret: `length` must be from %d to %d, got %d"):format(SHORTEST, LONGEST,
      options.length))
  end
  local seen = {}
  local alphabet = (options.alphabet or ALPHABET):gsub(".", function(character)
    if seen[character] then return "" end
    seen[character] = true
  end)
  if #alphabet < 10 or alphabet:find("[^!-~]") then
    fail("usage.argument", "ctx:secret: `alphabet` must list at least 10 different ASCII characters, without spaces,"
      .. ' such as "0123456789abcdef"')
  end
  return alphabet
end

--- Random bytes for the secret with this path. A test replaces this function, so that its runs are comparable.
---@param count integer
---@param _path string
---@return string
function generated.random_bytes(count, _path) return native.random_bytes(count) end

--- Password policies ask for each kind of character, so a text that lacks one is drawn again.
---@param path string
---@param length integer
---@param alphabet string
---@return string
local function draw(path, length, alphabet)
  local characters = {}
  while #characters < length do
    for byte in generated.random_bytes(length - #characters, path):gmatch(".") do
      -- The highest bytes would favour the first characters.
      local position = byte:byte() < 256 - 256 % #alphabet and byte:byte() % #alphabet + 1
      characters[#characters + 1] = position and alphabet:sub(position, position) or nil
    end
  end
  local value = table.concat(characters)
  for _, kind in ipairs(KINDS) do
    if alphabet:find(kind) and not value:find(kind) then return draw(path, length, alphabet) end
  end
  return value
end

--- The secret with this text. Recordings and their replays replace this function.
---@param value string
---@param path string
---@return userdata
function generated.secret_of(value, path) return native.new_secret(value, "ctx:secret " .. path) end

---@param value string
---@return string
local function check_of(value) return native.sha256(native.run_folder().id .. value):sub(1, CHECK_LENGTH) end

---@param path string
---@return string  in the folder of the run
local function file_name(path)
  return ("generated-%s-%s"):format(path:gsub("%W+", "-"):sub(-40), native.sha256(path):sub(1, 8))
end

--- The file is durable before the fact, and the fact before the first use. A crash between them leaves an unused file.
---@param path string
---@param value string
---@return string
local function keep(path, value)
  local file = native.run_folder().path .. "/" .. file_name(path)
  local failure = native.put_private_file(file, value .. "\n")
  if failure then
    fail("journal.not_writable", ('the secret "%s" cannot be kept in %s (%s), so it was not used'):format(path, file,
      failure))
  end
  notes.generated_secret(path):record { value = { file = file_name(path), check = check_of(value) } }
  return value
end

--- Explains how to supply a value that this process cannot read.
---@param path string
---@param problem string
---@param if_lost string
local function refuse(path, problem, if_lost)
  local message = ('the question "%s" needs an answer: the run has generated this secret, but %s.\n'
    .. "Continue as the user and on the machine that generated it. Or put its value into a file with mode 0600, and"
    .. " that file in place of FILE:\n%sInstead of file:FILE, you can give env:NAME, command:PROGRAM or input. If the"
    .. " value is lost, %s"):format(path, problem, answers.commands(path, { "file:FILE" }), if_lost)
  error(native.new_error("answer.needed", message, { detail = { internal = { names_question = true } } }), 0)
end

--- The value that the operator gives with --answer, as a reference.
---@param path string
---@param reference string
---@param check string
---@return string
local function supplied(path, reference, check)
  local value = native.reveal(native.globals.require("ops.secret").from(reference))
  if check_of(value) ~= check then
    fail("procedure.refused", ('the value from %s is not the secret "%s" that the run has generated; nothing that'
      .. " depends on it was started. Give the content of the file that `%s` names"):format(reference,
      path, native.internal("operator/command").plain("show", native.run_folder().id)))
  end
  return value
end

--- The value of an earlier process; nil: it is not available, and the process may continue without it.
---@param path string
---@param fact table
---@return string?
local function recall(path, fact)
  local file = native.run_folder().path .. "/" .. file_name(path)
  local stored = native.file_bytes(file, 0, LONGEST + 1)
  local value = stored and stored:match("^[^\r\n]*")
  if value and check_of(value) == fact.value.check then return value end
  local reference = answers.given(path)
  if reference and reference ~= "lost" then
    value = supplied(path, reference, fact.value.check)
    -- The file of another user stays as it is. If this write fails, the next resume asks again.
    if not native.is_plan() and not native.real_path(file) then native.put_private_file(file, value .. "\n") end
    return value
  end
  -- The plan of a rollback sends nothing, and `opshost cleanup` takes no answers.
  if native.is_plan() and not run.resume_plan or run.mode == "settle" and not run.rolls_back then return nil end
  local is_used = native.sent_changes(fact.record)[1] ~= nil
  if reference == "lost" and (run.mode == "settle" or not is_used) then return nil end
  refuse(path, ("its file %s %s"):format(file, stored and "has another content"
    or native.real_path(file) and "belongs to another user" or "is missing"),
    run.mode == "settle" and 'answer "lost"; then no undo can send it'
    or is_used and "roll back or abandon the run" or 'answer "lost" for a new one; no change has used it')
end

---@param path string
---@param options table
---@return string
local function value_of(path, options)
  local alphabet = alphabet_of(options)
  local fact = run.mode ~= "plan" and notes.generated_secret(path):read()
  local recalled = fact and recall(path, fact)
  if recalled then return recalled end
  local value = draw(path, options.length, alphabet)
  if native.is_plan() then return value end
  if not fact and not replay.skips(path) or run.mode == "run" and not frames.replaying_for_cleanup() then
    return keep(path, value)
  end
  -- A replay needs only a placeholder to reach its undos and clean-ups.
  unused_secret.forbid(value, ('the value of the secret "%s" is not available. Resume with'
    .. " --answer %s"):format(path, native.shell_word(path) .. "\\=file:FILE"))
  return value
end

---@param name string
---@param options table  SecretOptions
---@return userdata
function generated.get(name, options)
  if run.definition.shardable then
    native.internal("engine/shardable").refuse_method("secret",
      "its value would be lost with the pod. Generate the value before the run, and pass it with --with env:NAME")
  end
  local path = frames.path(name)
  frames.refuse_in_read_only("the secret", path)
  if native.step_path() then
    fail("procedure.step_in_step", ('the secret "%s" is inside the step "%s", which a resume does not run again. Put'
      .. " ctx:secret before that step"):format(name, native.step_path()))
  end
  frames.claim("secret", path)
  local secret = generated.secret_of(value_of(path, options), path)
  unused_secret.watch(secret, path)
  return secret
end

return generated
