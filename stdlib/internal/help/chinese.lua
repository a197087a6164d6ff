-- Finds the shipped procedures by Chinese words.
local native = ...

local text = native.internal("front/text")

local chinese = {}

local HAN = "[\228-\233][\128-\191][\128-\191]"
local STOP_WORDS = { "如何", "怎么", "怎样", "一下", "的", "了" }
--- The Chinese names of the products, which the titles leave out.
local LIBRARY_WORDS = { ark = "方舟 阿里 中间件", hotdb = "热璞", tianqing = "天擎 奇安信" }
--- Words, the command for them, and what it does.
local COMMANDS = {
  { "回滚 回退 撤销", "opshost resume RUN --rollback", "回滚一次运行" },
  { "继续 续跑 重试", "opshost resume RUN", "继续一次中断或失败的运行" },
  { "计划 预演", "opshost plan NAME", "列出将要做的变更，不做任何修改" },
}

--- Chinese has no spaces between words. So a character counts as found if it forms a pair with a neighbour that the
--- haystack has too: "数据库恢复" is found in "恢复业务数据库".
---@param phrase string[]  characters
---@param haystack string
---@return integer
local function found_characters(phrase, haystack)
  local function has(from, to)
    return phrase[from] and phrase[to] and haystack:find(table.concat(phrase, "", from, to), 1, true)
  end
  return #text.map(phrase, function(_, i) return has(i, i + 1) or has(i - 1, i) or #phrase == 1 and has(i, i) end)
end

---@param asked string
---@return string[][] phrases  each run of Chinese characters
---@return string[] words  the Latin words between them
local function terms_of(asked)
  for _, word in ipairs(STOP_WORDS) do asked = asked:gsub(word, " ") end
  local runs = asked:gsub("[^\228-\233\128-\191][\128-\191]*", " ")
  local phrases = text.map(text.words(runs), function(run) return text.words(run, HAN) end)
  return phrases, text.words(asked:lower(), "[%w_]+")
end

---@param phrases string[][]
---@param haystack string
---@return integer  the number of characters found
local function score_of(phrases, haystack)
  local score = 0
  for _, phrase in ipairs(phrases) do score = score + found_characters(phrase, haystack) end
  return score
end

---@param asked string
---@return boolean
function chinese.is_used_in(asked) return asked:find(HAN) ~= nil end

--- Adds the procedures that have all Latin words and the most of the Chinese ones. Adds nothing if none has any.
---@param page help.Page
---@param asked string
function chinese.add(page, asked)
  local phrases, words = terms_of(asked)
  local best, rows = 1, {}
  for _, title in ipairs(native.internal("help/chinese_titles")) do
    local haystack = text.join(" ", title[1], title[2], title[3], LIBRARY_WORDS[title[1]:match("^[^.]+")]):lower()
    local lacks_word = text.map(words, function(word) return not haystack:find(word, 1, true) end)[1]
    local score = lacks_word and 0 or score_of(phrases, haystack)
    if score > best then best, rows = score, {} end
    if score == best then rows[#rows + 1] = { title[1], title[2] } end
  end
  local commands = text.map(COMMANDS, function(one) return score_of(phrases, one[1]) > 0 and { one[2], one[3] } end)
  page:section("命令", commands)
  page:section("流程", rows)
  if #page == 0 then return end
  page:blank()
  page:paragraph("`opshost describe NAME` 显示流程的参数和提问。")
  page:paragraph("中文指南：手册中的 ark.zh.md、hotdb.zh.md 和 tianqing.zh.md。")
end

return chinese
