-- Rewrites a keepalived.conf as an older keepalived reads it, line for line, so that from_conf returns what that
-- version would run. Before 1.4.2 a brace counts only as a word of its own, and a line has one statement.
local old_syntax = {}

local FIRST_WITH_INNER_BRACES = 10402

--- What lines begin with, and the first version that reads them.
local BEGINNINGS = {
  { "^@", 10300 }, { "^@%^", 10307 }, { "^%s+@", 10308 }, { "^%s*%$[%a_][%w_]*=", 10400 }, { "^%s*~SEQ", 20009 },
  { "^%s*~LST", 20100 }, { "^%s*include[rmwba]%s", 20200 },
}

--- Blocks before 1.4.2. `keywords` have statements. `values` end at a line that begins with }, and the rest of their
--- first line is skipped. `words` end at the word }.
local BLOCKS = {
  global_defs = "keywords", vrrp_instance = "keywords", vrrp_script = "keywords", vrrp_sync_group = "keywords",
  authentication = "keywords",
  virtual_ipaddress = "values", virtual_ipaddress_excluded = "values", virtual_routes = "values",
  virtual_rules = "values", track_script = "values", track_interface = "values", unicast_peer = "values",
  static_ipaddress = "values", static_routes = "values", static_rules = "values",
  group = "words", notification_email = "words",
}

--- The words of a line without its comment. Quoted ones keep their quotes.
---@param line string
---@return string[]
local function words_of(line)
  local words, at = {}, 1
  while true do
    local word, after = line:match('^%s*("[^"]*")()', at)
    if not word then word, after = line:match('^%s*([^%s"#!]+)()', at) end
    if not word then return words end
    words[#words + 1], at = word, after
  end
end

--- The position of the first word with a brace that the newest version would take for one.
---@param words string[]
---@return integer?
local function find_brace(words)
  for i, word in ipairs(words) do
    if not word:find('^"') and word:gsub("%$%b{}", ""):find("[{}]") then return i end
  end
end

---@class KeepalivedOldBlocks
---@field open string[] the keywords of the blocks around the line
---@field awaits_brace boolean the last statement began a block without its {

---@param blocks KeepalivedOldBlocks
---@param words string[]
---@return string line
---@return boolean is_altered
local function begin_block(blocks, words)
  local has_name = words[1]:find("^vrrp_") and words[2] ~= nil and words[2] ~= "{"
  local count = has_name and 2 or 1
  local is_glued = has_name and find_brace({ words[2] }) ~= nil
  local head = words[1] .. (is_glued and ' "' .. words[2] .. '"' or has_name and " " .. words[2] or "")
  table.insert(blocks.open, words[1])
  blocks.awaits_brace = words[#words] ~= "{"
  return head .. " {", is_glued or #words > count + 1 or #words == count + 1 and words[#words] ~= "{"
end

--- One line as versions before 1.4.2 read it.
---@param blocks KeepalivedOldBlocks
---@param line string
---@return string line
---@return boolean is_altered
local function read_braces(blocks, line)
  local words, open = words_of(line), blocks.open
  local first = words[1]
  if not first or first:find("^include") or first:find("^%$[%w_]+=") then return line, false end
  local awaited, brace = blocks.awaits_brace, find_brace(words)
  blocks.awaits_brace = false
  if BLOCKS[first] == "words" and BLOCKS[open[#open]] == "keywords" then table.insert(open, first) end
  local kind = BLOCKS[open[#open]]
  if kind == "words" then
    if (" " .. table.concat(words, " ") .. " "):find(" } ", 1, true) then table.remove(open) end
    return line, false
  end
  if first == "{" and awaited then return "", #words > 1 end
  if first == "}" then return table.remove(open) and "}" or "", #words > 1 end
  if kind ~= "values" and BLOCKS[first] and BLOCKS[first] ~= "words" then return begin_block(blocks, words) end
  if not brace then return line, false end
  if not kind and brace == #words and words[brace] == "{" then  -- a block for load balancing
    table.insert(open, first)
    return line, false
  end
  return kind == "values" and "" or table.concat(words, " ", 1, brace - 1), true
end

--- The text as this version reads it, and the numbers of the lines that it does not read as they are written.
---@param text string
---@param version integer as from look.version_number
---@param config_id string
---@return string text
---@return integer[] altered
function old_syntax.rewrite(text, version, config_id)
  local lines, altered, blocks = {}, {}, { open = {}, awaits_brace = false }
  for written in (text .. "\n"):gmatch("([^\n]*)\n") do
    local line, is_altered = written, false
    for _, beginning in ipairs(BEGINNINGS) do
      if version < beginning[2] and written:find(beginning[1]) then line, is_altered = "", true end
    end
    if version < FIRST_WITH_INNER_BRACES and not is_altered then
      local reversed, id, rest = line:match("^%s*@(%^?)(%S+)(.*)$")
      if id then line = (id == config_id) == (reversed == "") and rest or "" end
      line, is_altered = read_braces(blocks, line)
      is_altered = is_altered or id ~= nil and config_id == ""
    end
    lines[#lines + 1] = line
    if is_altered then altered[#altered + 1] = #lines end
  end
  if #altered == 0 then return text, altered end
  return table.concat(lines, "\n") .. ("\n}"):rep(#blocks.open) .. "\n", altered
end

return old_syntax
