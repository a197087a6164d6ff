-- What the recorder notes about the contents of files: the wanted texts (file_texts.lua), the old lines that a plan
-- would hide, and the checksums of ready steps, which must be those of the scrubbed texts.
local native = ...

local classifier = native.internal("secrets/classifier")
local codec = native.internal("test/seam/codec")
local context = native.internal("test/seam/context")
local file_texts = native.internal("test/recording/file_texts")
local values = native.internal("secrets/values")

---@class test.FileNotes
---@field scrubber test.Scrubber
---@field wanted { key: string, [integer]: string }[]  the texts of each key, in order
---@field states { content: string, real: string[], is_secret: boolean? }[]  `real`: its checksum and its digest
---@field scrubbed string[][]  the content of each state, in a list of its own
---@field plain table<string, string?>  by step and argument: that argument with the plain checksum
---@field digest fun(state: ensure.State): string
local FileNotes = {}
FileNotes.__index = FileNotes

--- Labels are searched for in the start of a line.
local LONGEST_LABEL = 200
local SEPARATOR = "[%s=:>\"']()"

--- A secret text replaces lines whose secrets have never been known. Their labels stay, so that the step still finds
--- its line in a replay: the longest start that a new line has too, or the name of a setting.
---@param old string
---@param new string
function FileNotes:hide_replaced_lines(old, new)
  local lines, labels = {}, {}
  for line in new:gmatch("[^\r\n]+") do
    lines[line] = true
    for stop in line:sub(1, LONGEST_LABEL):gmatch(SEPARATOR) do labels[line:sub(1, stop - 1)] = true end
  end
  for line in old:gmatch("[^\r\n]+") do
    if not lines[line] then
      local first = line:match("^%s*\"?[%a_][%w_.-]*\"? ?[=:] \"?()") or line:match("^%s*()")
      for stop in line:sub(1, LONGEST_LABEL):gmatch(SEPARATOR) do
        if stop > first and labels[line:sub(1, stop - 1)] then first = stop end
      end
      local rest = line:sub(first)
      local value = rest:match("^(.*)</[%w_.:-]+>%s*$") or rest:match("^.*[^%s\"',;/>{}%[%]]") or ""
      if values.is_secret(value, values.PROBABLE) then self.scrubber:hide_in_line(line, first, first + #value) end
    end
  end
end

--- In a file such as .pgpass, whatever looks like a password is one.
---@param path any
---@param text any
function FileNotes:hide_password_file(path, text)
  if type(path) ~= "string" or type(text) ~= "string" or not classifier.is_password_file(path, false) then return end
  for _, range in ipairs(classifier.find(text, { is_private = true, random = true })) do
    self.scrubber:add(text:sub(range[1], range[2] - 1))
  end
end

--- Starts to take notes.
---@param scrubber test.Scrubber
---@param keep fun(text: string): boolean  false: the recorder has given up
---@return test.FileNotes
function FileNotes.new(scrubber, keep)
  local self = setmetatable({ scrubber = scrubber, wanted = {}, states = {}, scrubbed = {}, plain = {} }, FileNotes)
  local by_key, noted = {}, {}
  file_texts.watch(function(key, text, path, old, is_secret)
    if not keep(text) then return text end
    if not by_key[key] then
      by_key[key] = { key = key }
      table.insert(self.wanted, by_key[key])
    end
    table.insert(by_key[key], text)
    if old and old ~= text and (is_secret or classifier.is_password_file(path or "", false)) then
      self:hide_replaced_lines(old, text)
    end
    self:hide_password_file(path, old)
    self:hide_password_file(path, text)
    return text
  end)
  context.on_load("ensure/paths/states", function(states)
    self.digest = states.digest
    function states.digest(state)
      local digest = self.digest(state)
      if state.content and not noted[state.detail .. digest] and not native.in_sensitive_step()
        and keep(state.content) then
        noted[state.detail .. digest] = true
        table.insert(self.states, { content = state.content, real = { state.detail, digest },
          is_secret = state.is_secret })
      end
      return digest
    end
  end)
  context.on_load("ensure/paths/privacy", function(privacy)
    local argument = privacy.argument
    function privacy.argument(name, plain, hidden)
      local word = argument(name, plain, hidden)
      self.plain[(native.step_path() or "") .. "\n" .. word] = name .. plain
      return word
    end
  end)
  return self
end

--- The texts that have to be scrubbed together with the calls.
---@param calls table[]
---@return table
function FileNotes:forms(calls)
  for _, call in ipairs(calls) do
    if call.call:find("read_file$") then self:hide_password_file(call.args[1], call.result) end
    -- A masked checksum depends on the real secrets, which a replay lacks.
    local argv = type(call.args[1]) == "table" and call.args[1][1] == "ops.ensure" and call.args[1] or {}
    for i, word in ipairs(argv) do
      argv[i] = type(word) == "string" and self.plain[(call.part or "") .. "\n" .. word] or word
    end
  end
  for i, state in ipairs(self.states) do self.scrubbed[i] = { state.content } end
  return { self.wanted, self.scrubbed }
end

--- The real checksums would differ in a replay, and would allow guessing a password.
---@param calls table[]
---@param registered table<string, string>  the placeholders that a replay has as secrets, by their source
function FileNotes:replace_checksums(calls, registered)
  local is_registered, checksums = {}, {}
  for _, name in pairs(registered) do is_registered[name] = "***" end
  for i, state in ipairs(self.states) do
    local text = self.scrubbed[i][1]
    if text ~= state.content then
      local redacted = text:gsub("hidden%d%d+", is_registered)
      checksums[state.real[1]] = native.sha256(text)
      checksums[state.real[2]] = self.digest { type = "file", content = redacted, detail = native.sha256(redacted),
        is_secret = redacted == text and state.is_secret }
    end
  end
  for _, call in ipairs(next(checksums) and calls or {}) do
    if type(call.args[1]) == "table" and call.args[1][1] == "ops.ensure" then
      self.scrubber.each_text(call, function(text) return (text:gsub("%x+", checksums)) end)
    end
  end
end

--- The field `texts` of the header, after the scrubbing; nil if no wanted text has a secret.
---@return table[]?
function FileNotes:header()
  local secrets, entries = {}, codec.list {}
  for secret, name in pairs(self.scrubber.placeholders) do secrets[name] = secret end
  for _, texts in ipairs(self.wanted) do
    local all, has_any = codec.list {}, false
    for i, text in ipairs(texts) do
      all[i] = codec.list(file_texts.places(text, secrets))
      has_any = has_any or all[i][1] ~= nil
    end
    if has_any then entries[#entries + 1] = { key = texts.key, places = all } end
  end
  return entries[1] and entries or nil
end

return FileNotes
