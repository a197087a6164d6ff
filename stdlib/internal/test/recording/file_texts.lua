-- Keeps comparisons of file contents equal in a run and in its replay. A recorded file has placeholders, but the text
-- that the script wants it to have comes from the script, a local file or the inventory, and has the real secrets. So a
-- recording notes where the placeholders are in each wanted text, and a replay puts them there before it compares.
local native = ...

local context = native.internal("test/seam/context")

local file_texts = {}

--- A placeholder in a wanted text. It has neither the secret's length nor any of the text around it.
---@class test.Place
---@field at integer  its position, with the earlier placeholders put in
---@field name string
---@field label string  a short checksum of the line before it
---@field stop integer?  the byte after it; nil: it ends the text
---@field skip integer  how often the secret has that byte
---@field blanks integer  how many blanks and line breaks the secret has

---@alias test.OnText fun(key: string, text: string, path: string?, old: string?, is_secret: boolean?): string

--- Calls `on_text` with each wanted text, and continues with its result. `key` names the step and the file.
---@param on_text test.OnText
function file_texts.watch(on_text)
  local function pass(path, text, old, is_secret)
    if native.in_sensitive_step() or context.current().sensitive then return text end
    return on_text(context.current().part .. "\n" .. (path or ""), text, path, old, is_secret)
  end
  context.on_load("ensure/content/content", function(content)
    local reveal, goal = content.reveal, content.goal
    function content.reveal(value)
      local text, is_secret = reveal(value)
      return native.is_unknown(text) and text or pass(nil, text), is_secret
    end
    function content.goal(target, path, options, make, limit)
      return goal(target, path, options, function(state, refuse)
        local wanted = make(state, refuse)
        local text = wanted.content and pass(path, wanted.content, state.content, wanted.is_secret)
        if text == wanted.content then return wanted end
        local checksum = native.sha256(text)
        if wanted.args and wanted.args[1] == "source=" .. wanted.detail then wanted.args[1] = "source=" .. checksum end
        wanted.content, wanted.detail = text, checksum
        return wanted
      end, limit)
    end
  end)
  context.on_load("edit", function(edit)
    local new_text = edit.new_text
    function edit.new_text(path, before, change)
      local after = new_text(path, before, change)
      if native.is_unknown(after) or native.is_unknown(path) then return after end
      local secret = native.reveal(after)
      local text = pass(path, secret or after, before, secret ~= nil)
      return text == (secret or after) and after or secret and native.hidden_text(text, "a replay") or text
    end
  end)
end

---@param text string
---@param at integer
---@return string
local function label_before(text, at)
  return native.sha256(text:sub(math.max(at - 40, 1), at - 1):match("[^\n]*$")):sub(1, 4)
end

---@param text string
---@param pattern string
---@return integer
local function count(text, pattern) return select(2, text:gsub(pattern, "")) end

--- The placeholders of a scrubbed text.
---@param scrubbed string
---@param secrets table<string, string>  by placeholder
---@return test.Place[]
function file_texts.places(scrubbed, secrets)
  local places = {}
  for position, name in scrubbed:gmatch("()(hidden%d%d+)") do
    local at = position --[[@as integer]]
    while #name > 8 and not secrets[name] do name = name:sub(1, -2) end
    local secret, stop = secrets[name], scrubbed:byte(at + #name)
    if secret then
      places[#places + 1] = { at = at, name = name, label = label_before(scrubbed, at), stop = stop,
        skip = stop and count(secret, native.internal("test/values").as_pattern(string.char(stop))) or 0,
        blanks = count(secret, "%s") }
    end
  end
  return places
end

--- The text with the placeholders; nil if it has another form, because it was edited since the recording.
---@param text string
---@param places test.Place[]
---@return string?
local function with_placeholders(text, places)
  for _, place in ipairs(places) do
    if place.at > #text or label_before(text, place.at) ~= place.label then return nil end
    -- A secret that the replay has from the recording stays, also if it is another one now.
    if not text:find("^hidden%d%d", place.at) or text:find("^hidden%d+[^%d%s\"'<,;]", place.at) then
      ---@type integer?
      local stop = place.stop and place.at - 1 or #text + 1
      for _ = 0, place.stop and place.skip or -1 do
        stop = stop and text:find(string.char(place.stop), stop + 1, true)
      end
      if not stop or count(text:sub(place.at, stop - 1), "%s") ~= place.blanks then return nil end
      text = text:sub(1, place.at - 1) .. place.name .. text:sub(stop)
    end
  end
  return text
end

--- Makes a mocked run use the `texts` of a recording's header.
---@param recorded { key: string, places: test.Place[][] }[]  for each key, the places in each of its texts
function file_texts.replay(recorded)
  -- The mode of a file may have been corrected since the recording, and a replay exposes nothing.
  context.on_load("ensure/exposure", function(exposure) exposure.is_exempt = function() return true end end)
  local by_key, calls = {}, {}
  for _, entry in ipairs(recorded) do by_key[entry.key] = entry.places end
  file_texts.watch(function(key, text)
    for _, entry in ipairs(by_key[key] and {} or recorded) do
      if key:find(native.internal("test/recording/keys").pattern(entry.key)) then by_key[key] = entry.places end
    end
    by_key[key], calls[key] = by_key[key] or {}, (calls[key] or 0) + 1
    local result = by_key[key][calls[key]] and with_placeholders(text, by_key[key][calls[key]])
    for _, places in ipairs(result and {} or by_key[key]) do
      result = result or places[1] and with_placeholders(text, places)
    end
    return result or text
  end)
end

return file_texts
