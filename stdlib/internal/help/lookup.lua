-- Chooses the help page for the words after `help`.
local native = ...

local Page = native.internal("help/layout")
local ansible = native.internal("help/ansible")
local chinese = native.internal("help/chinese")
local other_tools = native.internal("help/other_tools")
local pages = native.internal("help/pages")
local search = native.internal("help/search")
local text = native.internal("front/text")

local MOST_RECIPES, MOST_MENTIONS, MOST_BESIDE_RECIPES = 3, 20, 6

--- What a reader who searches for these words usually needs, although no page has such a name.
local TASKS = {
  { words = { "haproxy" }, pages = { "everyday.haproxy", "Context:during", "blocks" } },
  { words = { "drain", "undrain", "load balancer", "pool", "depool" },
    pages = { "Context:during", "blocks", "everyday.haproxy" } },
  { words = { "silence", "downtime", "alertmanager" },
    pages = { "Context:during", "blocks", "everyday.alertmanager" } },
  { words = { "backfill", "purge", "chunks" }, pages = { "Context:batches", "batches" } },
  { words = { "patch", "patching" }, pages = { "everyday.packages" } },
  { words = { "job", "migration" }, pages = { "everyday.job", "everyday.compose" } },
  { words = { "password", "passwords", "generate password", "random password" },
    pages = { "Context:secret", "secrets", "everyday.mysql_account" } },
  { words = { "stdin", "standard input" }, pages = { "local.read_stdin", "local.stdin_lines" }, is_for_scripts = true },
  { words = { "stderr", "standard error" }, pages = { "ops.print_stderr" }, is_for_scripts = true },
  { words = { "escape" }, pages = { "ops.text.url_encode", "ops.text.html_escape" }, is_for_scripts = true },
  { words = { "query string" }, pages = { "http.get", "ops.text.url_encode" }, is_for_scripts = true },
  { words = { "script", "crontab", "nagios", "redis", "postgresql" }, pages = { "plain-scripts" },
    is_for_scripts = true },
}

---@param name string
---@return { pages: string[], is_for_scripts: boolean? }?
local function task_of(name)
  return text.map(TASKS, function(one) return text.find(one.words, name:lower()) and one end)[1]
end

---@param page help.Page
---@param catalog help.Catalog
---@param name string
local function add_task(page, catalog, name)
  local task = task_of(name)
  if not task then return end
  page:paragraph(task.is_for_scripts and "In a script, see:" or "In a procedure, see:")
  page:blank()
  page:rows(text.map(task.pages, function(one)
    local topic = text.find(native.internal("help/topics"), one, "name")
    local module = one:find("^everyday%.") and native.find_script(one, true)
    return { "opshost help " .. one, topic and topic.summary
      or module and native.internal("names").summary_of(module.text) or assert(catalog:callable(one)).doc }
  end))
end

--- The usual variables for handles, where they differ from the name of the type.
local HANDLES = { ctx = "context", on = "ensure", db = "database", tx = "transaction" }

--- Functions of this name, also called through a variable of the script: "ctx:step", "machine.read".
---@param catalog help.Catalog
---@param asked string
---@return table[]
local function functions_called(catalog, asked)
  local variable, mark, name = asked:match("^(.*)([:.])(.*)$")
  local global = variable and text.find(native.program_facts().globals, variable, "name")
  if variable and catalog:module(variable) or global and #global.fields > 0 then return {} end
  local functions = text.map(catalog.callables, function(fn)
    -- A test has `run`, `resume` and `host`, but who asks for these words means the real ones.
    if fn.module == "ops.test" and not variable then return nil end
    return (fn.name == asked or fn.name == name and (mark == ":") == (fn.owner ~= nil)) and fn
  end)
  local handle = HANDLES[variable] or variable
  local of_handle = text.map(functions, function(fn) return fn.owner and fn.owner:lower() == handle and fn end)
  return of_handle[1] and of_handle or functions
end

--- Suggests the function whose name continues the given one, before a name with similar letters.
---@param catalog help.Catalog
---@param name string
---@param codes string[]
---@return string
local function suggestion(catalog, name, codes)
  local longer = text.map(catalog.callables, function(fn)
    return text.starts(fn.qualified, name .. "_") and fn.qualified
  end)
  if #longer == 1 then return ('; did you mean "%s"?'):format(longer[1]) end
  return native.nearest(name, text.append(catalog:names(), codes))
end

--- Leaves the page empty if nothing has this name.
---@param page help.Page
---@param catalog help.Catalog
---@param name string
---@return nil
local function add_named(page, catalog, name)
  if name:lower():find("^dry[ _-]?run$") then name = "plan" end
  if catalog:module(name) then return pages.module(page, catalog:module(name)) end
  if catalog:callable(name) then return pages.callable(page, catalog:callable(name), catalog) end
  for _, type in ipairs(catalog:types(name)) do pages.type(page, type, catalog) end
  if #page > 0 then return end
  local topic = text.find(native.internal("help/topics"), name:lower():gsub("[ _]", "-"), "name")
  if topic then return pages.topic(page, topic) end
  if catalog.error[name] then return pages.error(page, catalog.error[name], catalog) end
  local functions = functions_called(catalog, name)
  if #functions == 1 then return pages.callable(page, functions[1], catalog) end
  local rows = functions[1] and pages.function_rows(functions) or search.fields(catalog, name)
  if #rows == 0 then return end
  page:paragraph(functions[1] and "Several functions are called " .. functions[1].name .. ":" or "Fields of that name:")
  page:blank()
  page:rows(rows)
end

--- For words that are another tool's command, or spell the name of a function: "roll back", "pod wait ready".
---@param page help.Page
---@param catalog help.Catalog
---@param words string[]
---@return nil
local function add_phrase(page, catalog, words)
  other_tools.add(page, catalog, words)
  if #page > 0 then return end
  local whole, rest = table.concat(words, "_"):lower(), table.concat(words, "_", 2):lower()
  local functions = text.map(catalog.callables, function(fn)
    local owner = (fn.qualified:match("([%w_]+)[.:][%w_]+$") or ""):lower()
    return fn.module ~= "ops.test" and (fn.name == whole or fn.name == rest and owner == words[1]:lower()) and fn
  end)
  if #functions == 1 then return pages.callable(page, functions[1], catalog) end
  if functions[1] then page:rows(pages.function_rows(functions)) end
end

---@param page help.Page
---@param catalog help.Catalog
---@param code string?  also the first part of codes; nil: all
---@return nil
local function add_errors(page, catalog, code)
  if catalog.error[code] then return pages.error(page, catalog.error[code], catalog) end
  local prefix = code and code .. "." or ""
  if #pages.error_rows(catalog.errors, prefix) == 0 then return end
  page:paragraph("opshost help error CODE explains one of them.")
  for _, module in ipairs(catalog.modules) do page:section(module.name, pages.error_rows(module.errors, prefix)) end
end

---@param page help.Page
---@param recipes table[]
---@param mentions help.Row[]
---@param name string
local function add_mentions(page, recipes, mentions, name)
  for _, recipe in ipairs(text.append({}, recipes, MOST_RECIPES)) do
    page:paragraph(recipe.task .. (recipe.task:find("%.$") and "" or ":"))
    page:code(recipe.code)
    page:blank()
  end
  local task = task_of(name)
  mentions = text.map(mentions, function(row) return not (task and text.find(task.pages, row[1])) and row end)
  if #mentions == 0 then return end
  page:paragraph((recipes[1] or task) and "These pages mention it, too:"
    or ('Nothing is called "%s"; these pages mention it:'):format(native.printable(name)))
  page:blank()
  local shown = text.append({}, mentions, recipes[1] and MOST_BESIDE_RECIPES or MOST_MENTIONS)
  page:rows(shown)
  if text.find(shown, "procedure", "type") then
    page:paragraph("`opshost describe NAME` describes a procedure, `opshost plan NAME` plans it")
  end
  if #shown < #mentions then page:paragraph("and " .. #mentions - #shown .. " more; add words to narrow the search") end
end

---@param catalog help.Catalog
---@param words string[]
---@param usage string?
---@return string text
---@return boolean found
local function look_up(catalog, words, usage)
  local page = Page.new()
  local name, codes = table.concat(words, " "), text.map(catalog.errors, function(one) return one.code end)
  if words[1] == "error" and #words <= 2 then
    add_errors(page, catalog, words[2])
    if #page > 0 then return page:text(), true end
    return ('opshost help: no error "%s"%s\nopshost help error lists them all\n'):format(words[2],
      native.nearest(words[2], codes)), false
  end
  if not native.is_utf8(name) then
    return "opshost help: the words are not UTF-8. If the terminal is set to GBK, set it to UTF-8\n", false
  end
  if #words == 0 then
    pages.start(page, catalog)
  elseif chinese.is_used_in(name) then
    chinese.add(page, name)
  elseif name:lower() == "ansible" then
    ansible.add_all(page)
  else
    add_named(page, catalog, name)
  end
  if #page == 0 and words[2] then add_phrase(page, catalog, words) end
  if usage and #page == 0 then
    add_mentions(page, search.recipes(words), {}, name)
    return text.join("\n", #page > 0 and page:text():match("^.*%S") .. "\n", usage), true
  elseif usage then
    page:blank()
    page:paragraph(("`opshost %s --help` shows the command of this name."):format(name))
  end
  local has_own_page = #page > 0
  ansible.add(page, catalog, name)
  if has_own_page then return page:text(), true end
  local recipes, nearest = search.recipes(words), suggestion(catalog, name, codes)
  -- Several words that name a task are not a misspelt name.
  if #page > 0 then
    page:blank()
    add_mentions(page, recipes, {}, name)
    return page:text():match("^.*%S") .. "\n", true
  elseif nearest == "" or #words > 1 then
    add_mentions(page, recipes, search.pages(catalog, words), name)
  end
  if #page > 0 then return page:text(), true end
  return ('opshost help: no help on "%s"%s\nopshost help lists modules and topics\n'):format(name, nearest), false
end

---@param asked string[]
---@param usage string?  of the command with this name
---@return string text
---@return boolean found  false: the text suggests similar names
return function(asked, usage)
  local catalog, words, task = native.internal("help/catalog").load(), text.words(table.concat(asked, " ")), Page.new()
  local page, found = look_up(catalog, words, usage)
  add_task(task, catalog, table.concat(words, " "))
  if #task == 0 then return page, found end
  return task:text() .. (found and "\n" .. page or ""), true
end
