-- Takes the secrets out of a recording. Each gets one placeholder for the whole file, so a password that a procedure
-- reads in one call and sends in another still matches in a replay.
local native = ...

local classifier = native.internal("secrets/classifier")
local values = native.internal("test/values")

---@class test.Scrubber
---@field placeholders table<string, string> by secret
---@field registered userdata[] the runtime knows a secret only while it is referred to
---@field lines table<string, secrets.Range> lines of files, with the position of a secret that has no label
---@field count integer
---@field patterns string[] of --record-hide
local Scrubber = {}
Scrubber.__index = Scrubber

--- Shorter values are ordinary words elsewhere, so they are replaced only where they were found.
local SHORTEST = 6
--- Words of the format itself.
local FIELDS = "hidden module result change branch message detail stdout stderr $secret $handle $stream docker"

---@param patterns string[]
---@return test.Scrubber
function Scrubber.new(patterns)
  return setmetatable({ placeholders = {}, lines = {}, count = 0, patterns = patterns }, Scrubber)
end

---@param secret string
---@return string placeholder
function Scrubber:add(secret)
  if not self.placeholders[secret] then
    self.count = self.count + 1
    -- No longer than a password of keepalived may be.
    self.placeholders[secret] = ("hidden%02d"):format(self.count)
  end
  return self.placeholders[secret]
end

--- Replaces places, given as {first, after the last}.
---@param text string
---@param places integer[][]
---@return string
function Scrubber:replace(text, places)
  table.sort(places, function(one, other) return one[1] < other[1] or one[1] == other[1] and one[2] > other[2] end)
  local parts, position = {}, 1
  for _, place in ipairs(places) do
    local first = math.max(place[1], position)
    if place[2] > first then
      parts[#parts + 1] = text:sub(position, first - 1) .. self:add(text:sub(first, place[2] - 1))
      position = place[2]
    end
  end
  return table.concat(parts) .. text:sub(position)
end

--- Makes a part of a line a secret, wherever that line appears.
---@param line string
---@param first integer
---@param stop integer
function Scrubber:hide_in_line(line, first, stop) self.lines[line] = { first, stop } end

--- The closing quote of "PASSWORD=value", as `docker inspect` prints it, is no part of the secret. JSON needs it.
---@param text string
---@param places integer[][]  changed in place
local function keep_closing_quotes(text, places)
  for _, place in ipairs(places) do
    local label = text:sub(math.max(1, place[1] - 200), place[1] - 1)
    local value = text:sub(place[1], place[2] - 1):match('^(.+)",?$')
    if value and label:find('"[%w_.-]+=$') then place[2] = place[1] + #value end
  end
end

--- Replaces the secrets that can be recognised in this text alone.
---@param text string
---@return string
function Scrubber:find(text)
  local places = classifier.find(text, {})
  keep_closing_quotes(text, places)
  for first, line in (next(self.lines) and text or ""):gmatch("()([^\r\n]+)") do
    local hidden = self.lines[line]
    if hidden then places[#places + 1] = { first + hidden[1] - 1, first + hidden[2] - 1 } end
  end
  for _, pattern in ipairs(self.patterns) do
    local first, last, capture = text:find(pattern)
    while first and last do
      local inner = type(capture) == "string" and text:find(capture, first, true)
      places[#places + 1] = inner and { inner, inner + #capture } or { first, last + 1 }
      if pattern:find("^%^") or last >= #text then break end
      first, last, capture = text:find(pattern, math.max(last, first) + 1)
    end
  end
  return self:replace(text, places)
end

--- Changes every text of a form, in place. `name` is that of its field.
---@param form any
---@param change fun(text: string, name: string?): string
local function each_text(form, change)
  local renamed = {}
  for key, item in next, form do
    -- Variables of a pod and of MySQL have their name in another field.
    local label = (key == "value" or key == "Value") and (form.name or form.Variable_name)
    local name = type(label) == "string" and label or type(key) == "string" and key or nil
    if type(item) == "table" then each_text(item, change) end
    if type(item) == "string" then form[key] = change(item, name) end
    if type(key) == "string" and change(key) ~= key then renamed[key] = change(key) end
  end
  for old, new in pairs(renamed) do form[new], form[old] = form[old], nil end
end

Scrubber.each_text = each_text

---@param change fun(text: string): string
---@return fun(text: string): string
local function cached(change)
  local known = {}
  return function(text)
    known[text] = known[text] or change(text)
    return known[text]
  end
end

--- The passwords that a command such as chpasswd reads from its standard input.
---@param command any
---@param options table
function Scrubber:find_in_input(command, options)
  local words = {}
  each_text({ command }, function(word)
    words[#words + 1] = word
    return word
  end)
  local positions, places = native.password_input_positions(table.concat(words, " "), options.stdin), {}
  for i = 1, #positions, 2 do places[#places + 1] = { positions[i], positions[i + 1] } end
  options.stdin = self:replace(options.stdin, places)
end

--- A password in a command is recognised by the words before it: { "mysql", "-pSECRET" }.
---@param form table
function Scrubber:find_in_commands(form)
  local options = form[2] and form[#form]
  if type(options) == "table" and type(options.stdin) == "string" then self:find_in_input(form[#form - 1], options) end
  if type(form[1]) == "string" and type(form[2]) == "string" then
    -- The words as a list in Lua. Their own quotes would end a word early.
    local words, starts, length = {}, {}, 0
    for i, word in ipairs(form) do
      words[i] = '"' .. (type(word) == "string" and word:gsub("[\"'\\]", "_") or "") .. '", '
      starts[i], length = length + 1, length + #words[i]
    end
    local i, ranges = #words, classifier.joined(classifier.redacted(table.concat(words)))
    for number = #ranges, 1, -1 do
      while starts[i] > ranges[number][1] do i = i - 1 end
      local word, first, stop = form[i], ranges[number][1] - starts[i], ranges[number][2] - starts[i]
      if type(word) == "string" and first > 0 and native.redact(word) == word then
        form[i] = self:replace(word, { { first, math.min(stop, #word + 1) } })
      end
    end
  end
  for _, item in next, form do
    if type(item) == "table" then self:find_in_commands(item) end
  end
end

--- Scrubs the forms in place.
---@param forms table
---@param public string the built-in scripts. A password that is one of their words, such as a product's default, is
--- replaced only behind its label: elsewhere it is the name of an account or a database
function Scrubber:run(forms, public)
  self:find_in_commands(forms)
  local find = cached(function(text) return self:find(text) end)
  each_text(forms, function(text, name)
    return name and classifier.is_secret_field(name, text) and self:add(text) or find(text)
  end)
  local long, registered = {}, {}
  -- A value may have been found with the ";" or "," that follows it.
  for _, secret in ipairs(values.sorted_keys(self.placeholders)) do self:add(secret:match("^[^;,&]+") or secret) end
  for _, secret in ipairs(values.sorted_keys(self.placeholders)) do
    if #secret >= SHORTEST and not (FIELDS .. public):find(secret, 1, true) then
      long[#long + 1] = secret
      -- The runtime then also knows it in base64, and escaped for URLs, JSON and XML.
      registered[#long] = select(2, pcall(native.new_secret, secret, "a recording"))
    end
  end
  each_text(forms, cached(function(text)
    local places = {}
    for _, secret in ipairs(long) do
      local first = text:find(secret, 1, true)
      while first do
        places[#places + 1] = { first, first + #secret }
        first = text:find(secret, first + #secret, true)
      end
    end
    text = self:replace(text, places)
    return self:replace(text, classifier.redacted(text))
  end))
  self.registered = registered
end

--- The numbers of the lines that have a long random word, which may be a secret without a label.
---@param text string
---@return integer[]
function Scrubber.suspicious_lines(text)
  local numbers, number = {}, 0
  for line in text:gmatch("[^\n]+") do
    number = number + 1
    for word in line:gsub("\\.", " "):gmatch("[%w+]+") do
      if #word >= 12 and word:find("%u") and word:find("%l") and select(2, word:gsub("%d+", "")) >= 2 then
        numbers[#numbers + 1] = number
        break
      end
    end
  end
  return numbers
end

return Scrubber
