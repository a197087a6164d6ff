-- Checks an `as_user_method`: sudo, su, doas or `sudo su`, with paths and flags. exec/sudo_dialog.cpp only splits it.
local native = ...

local text = native.internal("front/text")

local switch_method = {}

--- The flags of each program, in the form that is passed on. false: opshost sets or omits the flag by itself, depending
--- on the password.
local FLAGS = {
  sudo = { ["-i"] = "-i", ["--login"] = "-i", ["-H"] = "-H", ["--set-home"] = "-H", ["-E"] = "-E",
    ["--preserve-env"] = "-E", ["-P"] = "-P", ["--preserve-groups"] = "-P", ["-k"] = "-k", ["-S"] = false,
    ["--stdin"] = false, ["-n"] = false, ["--non-interactive"] = false },
  su = { ["-"] = "-", ["-l"] = "-l", ["--login"] = "--login" },
  doas = { ["-n"] = false },
}
--- The flags that have a value.
local WITH_VALUE = { sudo = { "-g", "--group", "--preserve-env" }, su = { "-s", "--shell" }, doas = {} }

---@param word string
---@return "sudo"|"su"|"doas"|nil
local function program_of(word)
  local name = word:match("[^/]*$")
  if word:find("^%-") then return nil end
  if name == "su" or name == "doas" then return name end
  -- A site's wrapper has a path, and takes the flags of sudo.
  return (name:find("sudo") or name == "dzdo" or word:find("^/")) and "sudo" or nil
end

--- Splits "-Hi" into "-H" and "-i".
---@param method string
---@return string[]
local function words_of(method)
  local words = {}
  for word in method:gmatch("%S+") do
    word = word:match("^'(.*)'$") or word:match('^"(.*)"$') or word
    text.append(words, word:find("^%-%a%a+$") and text.map(text.words(word, "%a"), function(letter)
      return "-" .. letter
    end) or { word })
  end
  return words
end

---@param method string
---@return string? method  for the binding
---@return string? problem  why there is none
function switch_method.read(method)
  local words, kept, program = words_of(method), {}, nil
  while words[1] do
    local word = table.remove(words, 1)
    local flag = program and FLAGS[program][word]
    if word:find("[^%w_./=,:+@#-]") then
      return nil, ("%s is not a program or a flag"):format(native.describe(word))
    elseif not program and program_of(word) or program == "sudo" and program_of(word) == "su" then
      if text.find(kept, "-i") then return nil, "sudo's flag -i cannot be combined with su" end
      program, kept[#kept + 1] = program_of(word), word
    elseif not program then
      break
    elseif flag ~= nil then
      kept[#kept + 1] = flag or nil
    elseif text.find(WITH_VALUE[program], word:match("^[^=]*")) and (word:find("=") or words[1]) then
      text.append(kept, { word, not word:find("=") and table.remove(words, 1) or nil })
    else
      return nil, ("%s is not supported after %s"):format(native.describe(word), program)
    end
  end
  if not program then return nil, 'use "sudo", "sudo -i", "sudo su -", "su", "su -" or "doas"' end
  return table.concat(kept, " ")
end

return switch_method
