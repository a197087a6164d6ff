-- The inputs of a step's function: what it reads from servers, the time and random values. Those before each change
-- are stored with that change, so that a resume can give the function what it got the first time.
local native = ...

local digest = native.internal("inputs/digest")
local encoding = native.internal("journal/encoding")
local private_file = native.internal("process/private_file")

local reads = {}

--- What a call has returned or raised: { ok, results..., n = }. One with only `digest` has to be read again.
--- `container` has the id and the name of a handle.
---@alias procedure.Outcome { n: integer?, digest: string?, container: string[]?, [integer]: any }

--- The methods that return handles which mean the same in any process. Others, such as cursors, have a state.
local RETURNS_NAMED_HANDLES = { container = true, containers = true, image = true, images = true, network = true,
  networks = true, job = true }

---@param path string  of a step
---@return string
local function file_of(path) return "reads-" .. native.sha256(path):sub(1, 16) end

--- The results of reads.replace, by their references.
---@type table<string, string?>
local unstored = {}

--- Equal results of a command differ in their `duration`.
---@param outcome procedure.Outcome
---@return string?
function reads.digest_of(outcome)
  local first = outcome[2]
  if not outcome[1] then return digest.of(native.to_error(first).code) end
  if type(first) == "table" and rawget(first, "duration") then
    first = {}
    for name, value in pairs(outcome[2]) do first[name] = name ~= "duration" and value or nil end
  end
  return digest.of { first, unpack(outcome, 3, outcome.n) }
end

--- Collects the inputs since the last change.
---@class procedure.Recorder
---@field file string
---@field texts string[]
---@field size integer  of all inputs of the function
---@field has_gap boolean?  an input cannot be stored
local Recorder = {}
Recorder.__index = Recorder

---@param path string  of the step
---@return procedure.Recorder
function reads.recorder(path) return setmetatable({ file = file_of(path), texts = {}, size = 0 }, Recorder) end

--- Call it before the script can alter the result.
---@param key string?  equal for equal calls; nil: a replay of this call would leave out one of its effects
---@param name string  of the function
---@param outcome procedure.Outcome
---@param is_withheld boolean?  only a digest may be stored
function Recorder:add(key, name, outcome, is_withheld)
  if native.is_plan() then return end
  self.has_gap = self.has_gap or not key or self.size > private_file.LARGEST
  if self.has_gap then return end
  local text, problem = encoding.encode(outcome)
  if problem == "code" or problem == "handle" and not RETURNS_NAMED_HANDLES[name:match("%a+$")] then
    self.has_gap = true
    return
  end
  -- The second half of the file is for digests.
  if not text or is_withheld or self.size > private_file.LARGEST / 2 then
    text = assert(encoding.encode { digest = reads.digest_of(outcome) })
  end
  text = "s" .. #key .. ":" .. key .. text
  self.texts[#self.texts + 1], self.size = text, self.size + #text
end

--- The field `inputs` of a call.
---@return string|false|nil  nil: there were none; false: they are not stored
function Recorder:store()
  if not self.texts[1] and not self.has_gap then return nil end
  local reference = not self.has_gap and private_file.add(self.file, table.concat(self.texts))
  self:forget()
  return reference or false
end

function Recorder:forget() self.texts, self.has_gap = {}, nil end

--- The recorded inputs before one call. Parallel reads have no order, so each key has its own queue.
---@class procedure.Inputs
---@field queues table<string, { taken: integer, [integer]: procedure.Outcome }?>
---@field unread integer  the number of reads that the function has not repeated
local Inputs = {}
Inputs.__index = Inputs

local IS_NO_READ = { time = true, random = true }

---@param path string  of the step
---@param call procedure.Call
---@return string?  nil: it has no inputs, or they are lost
local function text_before(path, call)
  local reference = call.ending.inputs or call.inputs
  return reference and (unstored[reference] or private_file.get(file_of(path), reference)) or nil
end

---@param path string  of the step
---@param call procedure.Call
---@return boolean
function reads.are_stored(path, call)
  if not call.read_count then return not call.after_read end
  return call.inputs == nil or text_before(path, call) ~= nil
end

---@param path string
---@param call procedure.Call
---@return procedure.Inputs
function reads.before(path, call)
  local self, position = setmetatable({ queues = {}, unread = 0 }, Inputs), 1
  local text = text_before(path, call) or ""
  while position <= #text do
    local key, outcome
    key, position = encoding.decode(text, position)
    outcome, position = encoding.decode(text, position)
    self.queues[key] = self.queues[key] or { taken = 0 }
    table.insert(self.queues[key], outcome)
    self.unread = self.unread + (IS_NO_READ[key] and 0 or 1)
  end
  return self
end

--- The inputs of a call with other outcomes for some reads. Only this process knows the reference, until reads.keep.
---@param path string
---@param call procedure.Call
---@param outcomes table<string, procedure.Outcome?>  by key
---@return string reference
function reads.replace(path, call, outcomes)
  local texts = {}
  for key, queue in pairs(reads.before(path, call).queues) do
    for _, recorded in ipairs(queue) do
      local outcome = outcomes[key] or recorded
      local text = encoding.encode(outcome) or encoding.encode { digest = reads.digest_of(outcome) }
      texts[#texts + 1] = "s" .. #key .. ":" .. key .. text
    end
  end
  local reference = "unstored." .. native.sha256(native.random_bytes(8)):sub(1, 8)
  unstored[reference] = table.concat(texts)
  return reference
end

--- The reference for the journal. If the file cannot be written, a later process finds the inputs lost, and asks.
---@param path string
---@param reference string  of reads.replace
---@return string
function reads.keep(path, reference)
  return private_file.add(file_of(path), assert(unstored[reference]), true) or reference
end

---@param key string?
---@return procedure.Outcome?
function Inputs:take(key)
  local queue = self.queues[key or ""]
  if not queue or queue.taken == #queue then return nil end
  queue.taken, self.unread = queue.taken + 1, self.unread - (IS_NO_READ[key] and 0 or 1)
  return queue[queue.taken]
end

--- Call it when the step has finished. Crash tests replace this function, because they go back in the journal.
---@param path string
function reads.delete(path) private_file.delete(file_of(path)) end

return reads
