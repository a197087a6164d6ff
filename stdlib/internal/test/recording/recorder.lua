-- `run --record` and `plan --record`. The calls stay in memory until the process ends, because a secret may become
-- known after the read that returned it. A failure of the recorder never fails the run.
local native = ...

local codec = native.internal("test/seam/codec")
local context = native.internal("test/seam/context")
local describe = native.internal("test/seam/describe")
local file = native.internal("test/recording/file")
local FileNotes = native.internal("test/recording/file_notes")
local functions = native.internal("test/seam/functions")
local keys = native.internal("test/recording/keys")
local Scrubber = native.internal("test/recording/scrub")
local withhold = native.internal("test/recording/withhold")

-- Taken before a plan replaces them by functions that treat an unknown value as its future one.
local type, getmetatable, rawequal = type, getmetatable, rawequal

local HAS_ID = { Container = true, Image = true, Network = true }
--- The runtime has refused these calls, and will do so in a replay.
local NEVER_SENT = { gate = true, procedure = true, journal = true }

local calls, size, began, failure = {}, 0, native.now(), nil
local header = { epoch = os.time(), mode = "run", secrets = {}, contexts = {}, answers = {} }
local built_in_sources = {}
---@type test.Scrubber
local scrubber
---@type test.FileNotes
local file_notes

---@return number
local function elapsed() return math.floor((native.now() - began) * 1000) / 1000 end

---@param work function
---@param ... any
---@return any
local function safely(work, ...)
  if failure then return nil end
  local ok, result = native.pcall(work, ...)
  if ok then return result end
  calls, failure = {}, native.to_error(result).message
  return nil
end

---@param form table|string
local function count_size(form)
  size = size + (type(form) == "string" and #form / 4 or #codec.write(form))
  -- Tables take several times the memory of their JSON, and the run must not run out of it.
  local limit = math.min(file.LARGEST, tonumber(native.surroundings(true).memory) / 16)
  if size > limit then error("the calls are larger than the limit of " .. native.size_text(math.floor(limit)), 0) end
end

local counted = {}

--- Counts a text that stays in memory as it is. False if the recorder has given up.
---@param text string
---@return boolean
local function keep(text)
  if not counted[text] then safely(count_size, text) end
  counted[text] = not failure or nil
  return not failure
end

--- The form of a result that is no data.
---@param call test.Call
---@param streams table<function, table>
---@return function
local function result_encoder(call, streams)
  return function(value)
    if type(value) == "table" then return nil end
    if streams[value] then return streams[value] end
    local form = describe.other(value)
    if form["$secret"] then return { ["$secret"] = scrubber:add(form["$secret"]) } end
    if HAS_ID[form["$handle"]] then form.own_id, form.own_name = value:id(), value:name() end
    -- Handles of hidden classes print alike, so they are named after the call that has made them.
    if form.name and form.name == form["$handle"] then
      form.name = ("%s of %s %s"):format(form.name, call.on, native.sha256(codec.write(call.args)):sub(1, 8))
      describe.handles[value] = { name = form.name }
    end
    return form
  end
end

---@param next_item function
---@param form table
---@param other function
---@return function
local function recorded_stream(next_item, form, other)
  return function()
    local asked = elapsed()
    local ok, item = native.pcall(next_item)
    safely(function()
      form.ends = ok and type(item) == "nil" or nil
      if form.ends or native.is_stop(item) then return end
      local entry = ok and { result = codec.encode(item, other) } or { error = codec.encode_error(item, other) }
      entry.took = elapsed() - asked
      count_size(entry)
      table.insert(form["$stream"], entry)
    end)
    if not ok then error(item, 0) end
    return item
  end
end

--- Adds the call with its outcome. Returns the stream to use in place of the result, if that is one.
---@param call test.Call
---@param self any
---@param ok boolean
---@param result any
---@return function?
local function add(call, self, ok, result)
  local streams, stream = {}, nil
  local other = result_encoder(call, streams)
  call.took = math.floor((elapsed() - call.t) * 1000 + 0.5) / 1000
  if not ok and not (call.change and native.is_plan() and native.is_stop(result)) then
    call.error = codec.encode_error(result, other)
    if NEVER_SENT[call.error.code:match("^%l+")] then return nil end
    call.hangs = native.is_stop(result) and call.error.code ~= "plan.unknown" or nil
  elseif type(result) == "function" then
    streams[result] = { ["$stream"] = codec.list {} }
    stream = recorded_stream(result, streams[result], other)
  end
  if ok and native.is_unknown(result) and not call.change then
    -- A plan hides the error of a read after a planned change. It will do the same with this one.
    call.error = { code = "plan.unknown", message = "the recorded plan does not know the answer of this call" }
  elseif ok then
    call.result = codec.encode(result, other)
  end
  if call.change and HAS_ID[getmetatable(self)] and (call.call:find(":re") or describe.name_of(self) ~= call.on) then
    call.self = other(self)
  end
  call.overlaps, call.calls_before = #calls > call.calls_before and #calls - call.calls_before or nil, nil
  count_size(call)
  calls[#calls + 1] = call
  -- A change is sent only after the reads of its guards.
  local guarded = context.current().in_guard and context.current().change
  if guarded then guarded.t, guarded.calls_before = elapsed(), #calls end
  return stream
end

--- Describes a call that begins, and makes `on_line` in `given` record its lines.
---@param info table
---@param given table all arguments, with self
---@return test.Call
local function begin(info, given)
  local self, arguments = describe.split(info, unpack(given, 1, given.n))
  local call, options = describe.call(info, self, arguments), functions.options(info, arguments)
  call.t, call.args, call.calls_before = elapsed(), keys.arguments(call), #calls
  if type(rawget(options, "on_line")) ~= "function" then return call end
  local copy = {}
  for name, value in next, options do copy[name] = value end
  call.callbacks = codec.list {}
  copy.on_line = function(line, stream)
    safely(function()
      count_size { line }
      table.insert(call.callbacks, { "on_line", line, stream })
    end)
    return options.on_line(line, stream)
  end
  for i = 1, given.n do
    if rawequal(given[i], options) then given[i] = copy end
  end
  return call
end

---@param call test.Call?
---@param self any
---@param ok boolean
---@param ... any
---@return any ...
local function finish(call, self, ok, ...)
  local stream = call and safely(add, call, self, ok, (...))
  if not ok then error((...), 0) end
  if stream then return stream end
  return ...
end

---@param real function
---@param info table
---@return function
local function recorded(real, info)
  if info.qualified == "k8s.manifest" then return describe.manifests(real) end
  if info.module == "ops.secret" then
    return function(source, ...)
      local secret = real(source, ...)
      local text, origin = native.reveal(secret), info.name .. " " .. tostring(source)
      if text and #text < 6 and not header.secrets[origin] then
        native.warn(("the secret from %s has fewer than 6 bytes, so the recording hides it only after a label")
          :format(origin))
      end
      header.secrets[origin] = text and scrubber:add(text)
      return secret
    end
  end
  if not functions.is_recorded(info) then return real end
  return function(...)
    if failure or context.current().own then return real(...) end
    local given = { n = select("#", ...), ... }
    local call = safely(begin, info, given)
    return finish(call, info.owner and given[1],
      native.pcall(context.with, { change = call and call.change and call }, real, unpack(given, 1, given.n)))
  end
end

--- Notes what a replay needs besides the calls.
local function watch_run()
  local about_run, record, hidden_text = native.about_run, native.record_value, native.hidden_text
  local load = native.load
  native.load = function(text, chunk_name)
    if chunk_name:find("^@scripts/") then table.insert(built_in_sources, text) end
    return load(text, chunk_name)
  end
  native.hidden_text = function(text, origin)
    if origin == "a hidden text" then scrubber:add(text) end
    return hidden_text(text, origin)
  end
  native.about_run = function(about)
    header.procedure, header.params = about.procedure:match("[^/]*$"), codec.encode(about.parameters, describe.other)
    return about_run(about)
  end
  native.record_value = function(kind, fields, value, ...)
    if kind == "answer" and fields.by == "terminal" then header.answers[fields.path] = value end
    return record(kind, fields, value, ...)
  end
  context.on_load("operator/questions/answers", function(answers)
    local given = answers.given
    answers.given = function(path)
      local answer, by = given(path)
      header.answers[path] = answer
      return answer, by
    end
  end)
  context.on_load("ctx/generated_secret", function(generated)
    local secret_of = generated.secret_of
    generated.secret_of = function(value, path)
      header.secrets["generated " .. path] = scrubber:add(value)
      return secret_of(value, path)
    end
  end)
  context.on_load("k8s/connection/kubeconfig", function(kubeconfig)
    local choose = kubeconfig.choose
    kubeconfig.choose = function(config, wanted)
      local found = choose(config, wanted)
      header.contexts[wanted or ""] = { name = found.name, namespace = found.namespace,
        server = found.cluster.value.server }
      return found
    end
  end)
end

---@param path string
local function write(path)
  local options = native.internal("process/run").options or {}
  header.mode, header.yes = native.is_plan() and "plan" or "run", options.yes
  header.sudo = native.chosen_sudo()
  for question, answer in pairs(type(options.answers) == "table" and options.answers or {}) do
    if type(answer) ~= "string" or not header.answers[question] then header.answers[question] = answer end
  end
  withhold(calls)
  scrubber:run({ header.answers, header.params or {}, header.contexts, calls, file_notes:forms(calls) },
    table.concat(built_in_sources))
  file_notes:replace_checksums(calls, header.secrets)
  header.texts = file_notes:header()
  local text = file.text(header, calls)
  native.write_private_file(path, text)
  local lines = Scrubber.suspicious_lines(text)
  local listed = table.concat(lines, ", ", 1, math.min(#lines, 20)) .. (lines[21] and " and more" or "")
  native.log("info", ("recorded %d calls in %s. "):format(#calls, path)
    .. "A password without a label is not recognised: review the file before you share it")
  if not lines[1] then return end
  native.warn(("%s may contain secrets: long random words are in its lines %s"):format(path, listed))
end

---@param path string
---@param patterns string[]
---@param version string
return function(path, patterns, version)
  for _, pattern in ipairs(patterns) do
    local problem = not native.internal("test/values").is_pattern(pattern) and "is not a Lua pattern"
      or (""):find(pattern) and "matches the empty text"
    if problem then error(native.new_error("usage.option", ("--record-hide: %q %s"):format(pattern, problem)), 0) end
  end
  native.check_recording_path(path)
  header.opshost, header.began, scrubber = version, os.date("!%Y-%m-%dT%H:%M:%SZ", header.epoch), Scrubber.new(patterns)
  file_notes = FileNotes.new(scrubber, keep)
  watch_run()
  native.seam, native.is_recording = recorded, true
  function native.unrecorded(fn, ...) return context.with({ own = true }, fn, ...) end
  -- No fiber runs at the end, so this must neither wait nor call `require`.
  native.end_seam = function()
    -- A mistake on the command line must not replace an earlier recording.
    failure = failure or #calls == 0 and "there was no call" or nil
    safely(write, path)
    if failure then native.warn(("the recording %s was not written: %s"):format(path, failure)) end
  end
end
