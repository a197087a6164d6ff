-- The field `command` of a saved plan: what `opshost run --as-planned FILE` needs to run without further words.
local native = ...

local saved_page = native.internal("plan/saved_page")
local text = native.internal("front/text")

---@class plan.Command
---@field words string[]?  the script and its arguments; nil: the script came from stdin
---@field withheld string[]?  the parameters that `words` has as "***"
---@field paths string[]?  the flags of the path parameters
---@field saved string?  the time. It distinguishes a new plan from a used one with the same changes
---@field root string  the directory of the checkout
---@field inventory string?
---@field limit string?
---@field sudo string?  the user of --sudo
---@field project string?
---@field scripts string[]?
---@field resume plan.Resume?  only for the plan of a resume, which has no `words`

---@class plan.Resume
---@field run string
---@field record integer  the last one that the run's journal had
---@field options string[]?  the words of those that the resume needs

---@param given string[]
---@param is_script boolean
---@return string[] words
---@return string[] withheld
local function without_secrets(given, is_script)
  local words, withheld = { given[1] }, {}
  for i = 2, #given do
    local flag, value = given[i]:match("^(%-%-[^=]+)=(.*)$")
    local before = not flag and i > 2 and given[i - 1]
    local name = flag or before and native.internal("plan/notes").takes_value[before] and before
    -- Nothing says which arguments of a plain script are values.
    local is_secret = is_script and saved_page.has_secret(given, i)
      or not is_script and name and saved_page.is_secret_parameter(name, value or given[i])
    words[i] = is_secret and (flag and flag .. "=***" or "***") or given[i]
    withheld[#withheld + 1] = is_secret and (name or ("argument " .. i - 1)) or nil
  end
  return words, withheld
end

--- The top of the Git work tree; else the directory of the project, if the working directory is in it.
---@return string
local function root_of_checkout()
  local here = native.surroundings(true).cwd
  local project = native.project and native.project.file:match("^(.+)/")
  local root = project and text.starts(here, project .. "/") and project or here
  return native.internal("git_root")(root) or root
end

---@param given { words: string[], is_script: boolean, scripts: string[], project: string?, saved: string }
---@return plan.Command
return function(given)
  local resume = native.internal("plan/notes").resume
  if resume then return { root = root_of_checkout(), resume = resume } end
  local words, withheld = without_secrets(given.words, given.is_script)
  local scripts = text.append(given.scripts, text.words(os.getenv("OPSHOST_SCRIPTS") or "", "[^:]+"))
  local kinds = native.internal("plan/notes").takes_value
  local paths = text.map(text.keys(kinds), function(flag) return kinds[flag] == "path" and flag end)
  return { words = words[1] ~= "-" and words or nil, withheld = withheld[1] and withheld or nil,
    paths = paths[1] and paths or nil, root = root_of_checkout(), inventory = native.chosen_inventory(),
    limit = native.chosen_limit(), sudo = native.chosen_sudo(), project = given.project,
    scripts = scripts[1] and scripts or nil, saved = given.saved }
end
