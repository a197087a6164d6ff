-- The manual page, from the declarations of the commands.
local native = ...

local text = native.internal("front/text")

-- An option of this many commands is described once.
local COMMON = 4

local HEAD = [[
.TH OPSHOST 1 "" "opshost %s" "User Commands"
.SH NAME
opshost \- run Lua procedures against machines and clusters
.SH SYNOPSIS
\fBopshost\fR \fICOMMAND\fR [\fIOPTION\fR...] [\fIARGUMENT\fR...]
.SH DESCRIPTION
A procedure is a runbook as a Lua script. \fBopshost plan\fR shows what it would change, \fBopshost run\fR does it,
and \fBopshost resume\fR continues after a failure. \fBopshost help\fR shows how to write one, and explains every
module, function and error.
.SH COMMANDS
]]

--- Text for troff: `code` is bold, and no character has another meaning.
---@param prose string
---@return string
local function roff(prose)
  local safe = prose:gsub("[\\'-]", { ["\\"] = "\\e", ["-"] = "\\-", ["'"] = "\\(aq" })
  return (safe:gsub("`(.-)`", "\\fB%1\\fR"):gsub("^%.", "\\&."))
end

---@param name string
---@param doc string
---@param value string?
---@return string
local function item(name, doc, value)
  return (".TP\n\\fB%s\\fR%s\n%s\n"):format(roff(name), value and " \\fI" .. roff(value) .. "\\fR" or "", roff(doc))
end

---@param commands table[]
---@return string
return function(commands)
  local facts, uses, common = native.program_facts(), {}, {}
  for _, command in ipairs(commands) do
    command.items = text.map(command.options, function(one) return one.doc and item(one.name, one.doc, one.value) end)
    for _, option in ipairs(command.items) do uses[option] = (uses[option] or 0) + 1 end
  end
  local sections = text.map(commands, function(command)
    local own = {}
    for _, option in ipairs(command.items) do table.insert(uses[option] >= COMMON and common or own, option) end
    return (".SS %s\n\\fBopshost %s\\fR %s\\fI%s\\fR\n.PP\n%s%s.\n"):format(roff(command.name), roff(command.name),
      command.options[1] and "[\\fIOPTION\\fR...] " or "", roff(command.arguments), roff(command.summary),
      #own < #command.items and "; it takes the common options, too" or "") .. table.concat(own)
  end)
  return HEAD:format(roff(facts.version)) .. table.concat(sections)
    .. ".SH COMMON OPTIONS\n" .. table.concat(text.unique(common)) .. ".SH EXIT STATUS\n"
    .. table.concat(text.map(facts.exit_codes, function(one) return item(tostring(one.code), one.meaning) end))
    .. ".SH ENVIRONMENT\n" .. item("OPSHOST_STATE", "the folder of journals")
    .. item("OPSHOST_SCRIPTS", "folders of script libraries, with colons between them")
    .. item("NO_COLOR", "set: no colours")
    .. ".SH FILES\n" .. item("/var/lib/opshost", "journals of root; of others `~/.local/state/opshost`")
    .. item("/etc/opshost/scripts", "script libraries of the site")
end
