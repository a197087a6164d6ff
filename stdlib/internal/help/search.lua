-- Finds help pages and one-liners for words that name no page.
local native = ...

local text = native.internal("front/text")
local topics = native.internal("help/topics")
local types = native.internal("help/types")

local search = {}

local STOP_WORDS = text.words([[a an
  and all are at by can did do does for from get has have how i in is it its look make
  many me my need of on one or see show some that the to using want was what when where which who why with]])

--- What people say -> the word of the declarations.
local EVERYDAY = { backup = "dump", bounce = "restart", cp = "copy", delay = "lag", download = "copy",
  failover = "switch", fix = "repair", kill = "stop", listen = "port", machine = "host", promote = "switch",
  reboot = "restart", scp = "copy", server = "host", tail = "log", upload = "copy", vip = "virtual address",
  daemonset = "workload", deployment = "workload", rollout = "workload", statefulset = "workload",
  revert = "roll_back", rollback = "roll_back", undo = "roll_back",
  rfc3339 = "timestamp", iso8601 = "timestamp", strftime = "timestamp", strptime = "timestamp" }

local ACTIONS = { procedure = true, observe = true, change = true, destroy = true }
local IS_NAME, IN_NAME, IN_DOC, IN_TEXT = 6, 4, 2, 1
local MOST_SIMILAR = 8

--- The word, its stem and its synonyms.
---@param word string
---@return string[]
local function meanings(word)
  local verb = word:match("^(...+)ing$") or word:match("^(...+)ed$")
  local stem = verb and verb:gsub("^(..+(.))%2$", "%1") or word:match("^(...+)s$") or word
  local all = { word, stem }
  for asked, ours in pairs(EVERYDAY) do
    if asked == word or asked == stem then all[#all + 1] = ours end
    if ours == word or ours == stem then all[#all + 1] = asked end
  end
  for _, synonym in ipairs(native.internal("help/vocabulary")) do
    if synonym[1] == word and not synonym.beside then text.append(all, text.words(synonym[2], "`(.-)`")) end
  end
  return text.unique(all)
end

---@param words string[]
---@return string[][]  the meanings of each word that is no stop word; all words if nothing else remains
local function terms_of(words)
  local all = text.map(words, function(word) return { word:lower() } end)
  local terms = text.map(all, function(term)
    return not (term[1]:find("^%d+$") or text.find(STOP_WORDS, term[1])) and meanings(term[1])
  end)
  return text.map(terms, function(term) return #term[1] > 2 end)[1] and terms or all
end

--- Matches the beginnings of words: "plan" matches "planned", "lag" does not match "flag".
---@param haystack string
---@param word string
---@param is_whole boolean?
---@return boolean
local function has_word(haystack, word, is_whole)
  local at = haystack:find(word, 1, true)
  while at do
    local begins = at == 1 or not haystack:find("^%w", at - 1)
    if begins and not (is_whole and haystack:find("^%w", at + #word)) then return true end
    at = haystack:find(word, at + 1, true)
  end
  return false
end

---@param terms string[][]
---@param row table  a help.Row; `more` is further text
---@return integer score
---@return integer matched  the number of terms; 0 if the first is missing
local function score_of(terms, row)
  local name, doc, more = row[1]:lower(), (row[2] or ""):lower(), (row.more or ""):lower()
  if #terms == 1 and #terms[1][1] <= 2 then doc, more = "", "" end
  local score, matched = 0, 0
  for _, term in ipairs(terms) do
    local best = 0
    for _, word in ipairs(term) do
      best = math.max(best, has_word(name, word, true) and IS_NAME or has_word(name, word) and IN_NAME
        or has_word(doc, word) and IN_DOC or has_word(more, word) and IN_TEXT or 0)
    end
    if score + best == 0 then break end
    score, matched = score + best, matched + math.min(best, 1)
  end
  return score, matched
end

--- Sorts by score, and drops rows with less than half of the best one.
---@param rows table[]
---@return table[]
local function best_of(rows)
  for i, row in ipairs(rows) do row.rank = row.score - i / (#rows + 1) end
  table.sort(rows, function(one, other) return one.rank > other.rank end)
  return text.map(rows, function(row) return 2 * row.score >= rows[1].score and row end)
end

---@param catalog help.Catalog
---@return table[]
local function candidates(catalog)
  local rows = text.map(native.embedded_below("scripts/"), function(file)
    local definition = file.text:find("procedure.define", 1, true)
    local summary = definition and file.text:match('summary = "([^"]+)', definition)
    local name = file.path:gsub("%.lua$", ""):gsub("/", ".")
    if summary then return { name, summary, type = "procedure" } end
    return native.internal("help/library_page").has_documented_functions(file.text)
      and { name, native.internal("names").summary_of(file.text), type = "module" }
  end)
  text.append(rows, native.internal("help/pages").function_rows(catalog.callables))
  for _, module in ipairs(catalog.modules) do
    rows[#rows + 1] = { module.name, module.summary, type = "module", more = module.doc }
    for _, type in ipairs(module.named_types) do rows[#rows + 1] = { type.name, type.doc, type = "type" } end
  end
  for _, one in ipairs(topics) do rows[#rows + 1] = { one.name, one.summary, type = "topic", more = one.text } end
  for _, one in ipairs(catalog.errors) do
    rows[#rows + 1] = { one.code, one.meaning, type = "error", more = one.advice }
  end
  return rows
end

---@param catalog help.Catalog
---@param describe fun(field: table, type: table): string?
---@return help.Row[]
local function field_rows(catalog, describe)
  local rows = {}
  for _, module in ipairs(catalog.modules) do
    for _, type in ipairs(module.named_types) do
      for _, field in ipairs(type.fields) do
        local doc = describe(field, type)
        rows[#rows + 1] = doc and { module.name .. "." .. type.name, doc, type = "field" }
      end
    end
  end
  return rows
end

--- The types with a field of this name, and the functions that return them.
---@param catalog help.Catalog
---@param name string
---@return help.Row[]
function search.fields(catalog, name)
  return field_rows(catalog, function(field, type)
    if field.name ~= name or type.module == "ops.test" then return nil end
    return text.join(". From ", field.doc, table.concat(text.map(catalog.callables, function(fn)
      return types.collect(fn.result, {})[type] and fn.qualified
    end), ", "))
  end)
end

--- Pages with all words, best first. If none is a function or procedure, those named after the first word precede.
---@param catalog help.Catalog
---@param words string[]
---@return help.Row[]
function search.pages(catalog, words)
  local terms, found, similar, has_action = terms_of(words), {}, {}, false
  local function match(rows)
    for _, row in ipairs(rows) do
      row.score, row.matched = score_of(terms, row)
      if row.matched == #terms then
        found[#found + 1], has_action = row, has_action or ACTIONS[row.type]
      elseif ACTIONS[row.type] and row.score >= IN_NAME and 2 * row.matched >= #terms then
        similar[#similar + 1] = row
      end
    end
  end
  match(candidates(catalog))
  -- There are many fields, and their types usually match already.
  if #found == 0 then match(field_rows(catalog, function(field) return text.join(": ", field.name, field.doc) end)) end
  return text.append(text.append({}, best_of(similar), has_action and 0 or MOST_SIMILAR), best_of(found))
end

--- Commands in topics whose introducing line has all words.
---@param words string[]
---@return { task: string, code: string }[]
function search.recipes(words)
  local terms, found = terms_of(words), {}
  for _, topic in ipairs(topics) do
    local lines = text.lines(topic.text)
    local command = topic.name == "one-liners" and "    opshost " or "    opshost eval "
    for i = 3, #lines do
      local task = text.starts(lines[i], command) and lines[i - 1] == "" and lines[i - 2]:gsub(":$", "")
      if task and select(2, score_of(terms, { task })) == #terms then
        found[#found + 1] = { task = task, code = lines[i]:sub(5) }
      end
    end
  end
  return found
end

return search
