-- The entries of a tree that a step or its undo changes, in the forms for scripts, plans and people.
local native = ...

local model = native.internal("ensure/model")
local probe = native.internal("ensure/paths/probe")
local states = native.internal("ensure/paths/states")
local text = native.internal("front/text")

---@class ensure.TreeChange
---@field path string  absolute
---@field from ensure.State
---@field to ensure.State
---@field entry ensure.TreeEntry?  the source of `to`
---@field attempt string?  for an undo: the attempt that has saved `to`

local tree_changes = { ABSENT = { type = "absent" } }

local MOST_LISTED = 100
local VERBS = { ["+"] = "add", ["~"] = "change", ["-"] = "remove" }

--- The output of `scan`, by absolute path.
---@param output string
---@param top string
---@return table<string, ensure.State>
function tree_changes.parse(output, top)
  local found = {}
  for name, line in output:gmatch("%.([^\t\n]*)\t([^\n]*)") do found[top .. name] = states.parse(line) end
  return found
end

--- True if only the attributes change.
---@param change ensure.TreeChange
---@return boolean
function tree_changes.keeps_content(change)
  return change.from.type == change.to.type and change.from.detail == change.to.detail
end

--- The member `ops` of tree_scripts.lua.
---@param changes ensure.TreeChange[]
---@param top string
---@return string
function tree_changes.ops(changes, top)
  return table.concat(text.map(changes, function(change)
    return (".%s\t%s\t%s\t%s"):format(change.path:sub(#top + 1), states.line(change.from), states.line(change.to),
      change.attempt or ""):gsub("\t$", "") .. "\n"
  end))
end

--- What a saved plan compares of the old state. The checksum of a private file would allow guessing it.
---@param changes ensure.TreeChange[]
---@param root string
---@return string
function tree_changes.digest(changes, root)
  return native.sha256(table.concat(text.map(changes, function(change)
    local from = change.from
    return #change.path > #root and not tree_changes.keeps_content(change) and ("%s %s %s\n"):format(
      change.path:sub(#root + 1), from.type, from.detail and from.mode:find("[4-7]$") and from.detail or "")
  end))):sub(1, 16)
end

--- "2 new, 1 changed", and a line for each entry. A new or removed directory stands for its content.
---@param changes ensure.TreeChange[]
---@param root string
---@return string summary
---@return string listing
function tree_changes.describe(changes, root)
  local counts, lines, is_whole = { ["+"] = 0, ["~"] = 0, ["-"] = 0 }, {}, {}
  for _, change in ipairs(changes) do
    local from, to = change.from, change.to
    local mark = from.type == "absent" and "+" or to.type == "absent" and "-" or "~"
    local kind = (mark == "-" and from or to).type
    if #change.path > #root or mark == "~" then
      counts[mark], is_whole[change.path] = counts[mark] + 1, from.type ~= to.type
      lines[#lines + 1] = not is_whole[probe.parent(change.path)] and ("%s %s%s%s%s\n"):format(VERBS[mark],
        change.path == root and "." or change.path:sub(#root + 2), kind == "directory" and "/" or "",
        to.type == "link" and " -> " .. to.detail or "",
        mark == "~" and (from.type ~= to.type and " (was a " .. from.type .. ")" or states.attribute_changes(from, to))
          or "") or nil
    end
  end
  local summary = table.concat(text.map({ { "+", "new" }, { "~", "changed" }, { "-", "removed" } }, function(part)
    return counts[part[1]] > 0 and counts[part[1]] .. " " .. part[2]
  end), ", ")
  local more = #lines > MOST_LISTED and ("and %d more\n"):format(#lines - MOST_LISTED) or ""
  return summary, table.concat(lines, "", 1, math.min(#lines, MOST_LISTED)) .. more
end

--- Lets later steps of the plan see the result.
---@param target ensure.Target
---@param changes ensure.TreeChange[]
function tree_changes.plan(target, changes)
  local planned = model.of(target)
  for _, change in ipairs(changes) do
    local from, to = change.from, change.to
    if to.type == "directory" then
      to.is_new = from.type ~= "directory" or from.is_new
      to.holds = from.type ~= "directory" and "empty" or from.holds
    end
    -- The removal of a directory covers its content.
    if to.type ~= "absent" or (planned.paths[probe.parent(change.path)] or {}).type ~= "absent" then
      probe.plan(target, change.path, { path = change.path, state = from, top = probe.parent(change.path) }, to,
        to.content and "")
    end
  end
end

return tree_changes
