-- Takes the secrets out of a recording. Each gets one placeholder for the whole file, so a password that a procedure
-- reads in one call and sends in another still matches in a replay.
local native = ...

local codec = native.internal("test/seam/codec")
local values = native.internal("test/values")

---@class test.Scrubber
---@field placeholders table<string, string> by secret
---@field registered userdata[] the runtime knows a secret only while it is referred to
---@field count integer
---@field patterns string[] of --record-hide
local Scrubber = {}
Scrubber.__index = Scrubber

--- Shorter values are ordinary words elsewhere, so they are replaced only where they were found.
local SHORTEST = 6
--- Words of the format itself.
local FIELDS = "hidden module result change branch message detail stdout stderr $secret $handle $stream docker"
local NAMES = { "pass", "password", "passwd", "passphrase", "pwd", "secret", "token", "credential", "credentials",
  "cookie", "community", "psk", "authorization", "masterauth", "authenticationstring", "apikey", "accesskey",
  "secretkey", "privatekey", "authkey", "keydata", "bindpw", "rootpw", "identifiedby" }
local HARMLESS = { bypass = true, proxypass = true, fastcgipass = true, uwsgipass = true, grpcpass = true,
  nopasswd = true }
local NO_SECRETS = { yes = true, no = true, ["true"] = true, ["false"] = true, null = true, none = true, on = true,
  off = true, input = true }
--- What may stand between a name and its value. The two captures are the value's place.
local AFTER_NAME = {
  "^[\"']?[ \t]*[:=][ \t]*[\"']?[Bb][ae][sa]%a+ ()[^%s\"']+()", -- Basic, Bearer
  "^\\?[\"']?[ \t]*[:=][ \t]*\\\"()[^\"\\\n]+()", "^[\"']?[ \t]*[:=]>?[ \t]*\"()[^\"\n]+()\"",
  "^[\"']?[ \t]*[:=]>?[ \t]*'()[^'\n]+()'", "^[\"']?>%s*<!%[CDATA%[().-()%]%]>", "^[\"']?>()[^<\n]+()</",
  "^[\"']%s+value=[\"']()[^\"'\n]+()", "^</name>%s*<value>()[^<]+()", "^[ \t]*[:=][ \t]*()[^%s%z\"'][^%s%z\"]*()",
}
--- The same for a name that begins its line: a block of YAML, a value with spaces, a value after a blank.
local BLOCK = "^:[ \t]*[|>][+-]?\r?\n([ \t]+)()"
local ON_OWN_LINE = { "^[ \t]*[:=][ \t]*()[^%s%z\"'$][^\r\n%z=;#]-()[ \t\r]*%f[\n%z]",
  "^[ \t]+\"()[^\"\n]+()\"", "^[ \t]+()[^%s\"=:][^%s;]*();?[ \t\r]*%f[\n%z#!]" }
local NETRC = "%f[%w]login%s+%S+%s+password%s+()%S+()"
local ANYWHERE = { "%-%-%-%-%-BEGIN [%u ]*PRIVATE KEY%-%-%-%-%-%s*().-()%s*%-%-%-%-%-END",
  "()%$[1256y]%l?%$[%w./$=]+()" }

---@param name string
---@return boolean
local function names_secret(name)
  local letters = name:lower():gsub("%A", "")
  if HARMLESS[letters] or name == "PWD" or name == "OLDPWD" then return false end
  for _, ending in ipairs(NAMES) do
    if letters:sub(-#ending) == ending then return true end
  end
  return native.is_secret_name(name)
end

--- Not a switch, a variable of a script or a reference.
---@param value string
---@return boolean
local function may_be_secret(value)
  return value:find("%w") ~= nil and not NO_SECRETS[value:lower():match("^(%a*)%p?$") or ""]
    and not value:find("^%$[{(]") and not value:find("^%$[%u%d_]+;?$") and not value:find("^%$[%l_]+;?$")
    and not value:find("^%p?hidden%d%d+%p*$")
    and not value:find("^%%s") and not value:find("^env:") and not value:find("^file:")
end

---@param patterns string[]
---@return test.Scrubber
function Scrubber.new(patterns) return setmetatable({ placeholders = {}, count = 0, patterns = patterns }, Scrubber) end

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

--- Adds the places that a journal would blank: registered secrets in their encodings, SQL, URLs, options of programs.
---@param text string
---@param places integer[][]
---@param redacted string? what a journal has for it
local function add_redacted(text, places, redacted)
  redacted = redacted or native.redact(text)
  local position, hidden_from = 1, nil
  if redacted == text then return end
  for kept, stop in (redacted .. "***"):gmatch("(.-)%*%*%*()") do
    -- The last piece is the end of the text. If another one is not found, all the rest counts as secret.
    local first = stop > #redacted + 3 and #text - #kept + 1
      or text:find(kept, position + (hidden_from and 1 or 0), true)
      or #text + 1
    local value = hidden_from and text:sub(hidden_from, first - 1)
    if value and may_be_secret(value) then
      places[#places + 1] = { hidden_from, first }
    end
    position = first + #kept
    hidden_from = position
  end
end

--- The place of the value that follows a name.
---@param text string
---@param from any the position of the name
---@param position any the one after it
---@return any first
---@return any stop
local function value_after(text, from, position)
  local begins_line = ("\n" .. text:sub(math.max(from - 40, 1), from - 1)):find("\n[ \t]*$")
  local indent, first = text:match(BLOCK, position)
  if indent then
    local stop = text:match("^[^\n]*()", first)
    while text:find("^\n" .. indent, stop) do stop = text:match("^\n[^\n]*()", stop) end
    return first, stop
  end
  for _, patterns in ipairs { begins_line and ON_OWN_LINE or {}, AFTER_NAME } do
    for _, pattern in ipairs(patterns) do
      local begin, stop = text:match(pattern, position)
      if begin then return begin, stop end
    end
  end
  return nil
end

--- Replaces the secrets that can be recognised in this text alone.
---@param text string
---@return string
function Scrubber:find(text)
  local places = {}
  for from, name, position in text:gmatch("()(%a[%w_.-]+)()") do
    if names_secret(name) and text:sub(from - 1, from - 1) ~= "/" then
      local first, stop = value_after(text, from, position)
      if first and may_be_secret(text:sub(first, stop - 1)) then places[#places + 1] = { first, stop } end
    end
  end
  for first, stop in text:gmatch(NETRC) do places[#places + 1] = { first, stop } end
  for _, pattern in ipairs(ANYWHERE) do
    for first, stop in text:gmatch(pattern) do places[#places + 1] = stop - first > 12 and { first, stop } or nil end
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
  add_redacted(text, places)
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

---@param change fun(text: string): string
---@return fun(text: string): string
local function cached(change)
  local known = {}
  return function(text)
    known[text] = known[text] or change(text)
    return known[text]
  end
end

--- A password in a command is recognised by the words before it: { "mysql", "-pSECRET" }.
---@param form table
function Scrubber:find_in_commands(form)
  if type(form[1]) == "string" and type(form[2]) == "string" then
    local is_json, redacted = pcall(codec.read, native.redact(codec.write(form)))
    for i, word in ipairs(is_json and form or {}) do
      local places = {}
      if type(word) == "string" and type(redacted[i]) == "string" and native.redact(word) == word then
        add_redacted(word, places, redacted[i])
        form[i] = self:replace(word, places)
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
    return name and names_secret(name) and may_be_secret(text) and self:add(text) or find(text)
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
    text, places = self:replace(text, places), {}
    add_redacted(text, places)
    return self:replace(text, places)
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
