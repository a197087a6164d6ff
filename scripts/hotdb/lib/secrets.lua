-- Hides passwords in the settings and lines that people see. The name of a setting tells whether its value is one.
local secret = require "ops.secret"
local site = require "hotdb.site"

local M = {}

local HIDDEN = "***"

function M.is_secret(name)
  local plain = name:lower()
  for _, pattern in ipairs(site.secret_names) do
    if plain:find(pattern) then return true end
  end
  -- Names from SQL are in upper case, and PWD alone is the shell's working directory.
  return secret.classify(name) == "secret" or secret.classify(plain) == "secret"
end

-- The first place from `at` on with one of these characters and no backslash before it.
local function find_plain(line, characters, at)
  while at <= #line do
    local c = line:sub(at, at)
    if c ~= "\\" and characters:find(c, 1, true) then return at end
    at = at + (c == "\\" and 2 or 1)
  end
  return #line + 1
end

-- The place behind the word that begins there. It may have quotes in it. Inside of others it ends with them.
local function word_end(line, at)
  local outer
  for _, quote in ipairs { "'", '"' } do
    local _, count = line:sub(1, at - 1):gsub(quote, "")
    if count % 2 == 1 then outer = quote end
  end
  while true do
    at = find_plain(line, outer and "\"' \t&" or "\"' \t&;", at)
    local quote = line:match("^[\"']", at)
    if not quote or quote == outer then return at end
    at = find_plain(line, quote, at + 1) + 1
  end
end

-- NAME=VALUE, NAME: VALUE and --name VALUE.
local function hide_named(line)
  local at = 1
  while true do
    local first, last = line:find("[%w_.%-]+", at)
    if not first then return line end
    local name = line:sub(first, last)
    local _, separator = line:find("^[\"']?%s*[=:]%s*", last + 1)
    if not separator and name:find("^%-") then _, separator = line:find("^%s+%f[^%s%-]", last + 1) end
    at = last + 1
    if separator and separator < #line and M.is_secret(name) then
      line = line:sub(1, separator) .. HIDDEN .. line:sub(word_end(line, separator + 1))
      at = separator + #HIDDEN + 1
    end
  end
end

-- <property name="password">VALUE
local function hide_element(line)
  local name, behind = line:match("name=[\"']([^\"']*)[\"']()")
  if not name or not M.is_secret(name) or not line:find("%w", behind) then return line end
  return line:sub(1, behind - 1) .. " " .. HIDDEN
end

-- mysql -pVALUE, also behind the "+" of a difference.
local function hide_option(line)
  local at = 1
  while true do
    local begin = line:match("[%s+]%-p()%S", at)
    if not begin then return line end
    line = line:sub(1, begin - 1) .. HIDDEN .. line:sub(word_end(line, begin))
    at = begin + #HIDDEN
  end
end

--- A text with its passwords as "***", line by line.
function M.hide(text)
  local is_client = false
  return (text:gsub("[^\n]+", function(line)
    -- A command of the database's client may go on in the next line.
    is_client = is_client or line:lower():find("mysql") ~= nil or line:lower():find("mariadb") ~= nil
    local shown = hide_element(hide_named(is_client and hide_option(line) or line))
    shown = shown:gsub("(://[^/%s:@]*:)[^/%s@]+@", "%1" .. HIDDEN .. "@")
    is_client = is_client and line:find("\\$") ~= nil
    return shown
  end))
end

--- The value of a setting as people may see it.
function M.shown(name, value)
  if value == nil or value == "" then return value end
  if M.is_secret(name) then return HIDDEN end
  if type(value) == "table" then return { expression = M.hide(value.expression) } end
  return M.hide(value)
end

return M
