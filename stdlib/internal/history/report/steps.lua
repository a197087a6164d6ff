-- The steps in a report, as a tree of their groups.
local native = ...

local Run = native.internal("journal/run")
local changes = native.internal("history/report/changes")
local text = native.internal("front/text")

-- Browsers limit how deeply elements may be nested.
local DEEPEST = 12
-- With more steps, groups are closed; and so are steps with a diff.
local FEW_STEPS, VERY_FEW_STEPS = 60, 20

---@param run history.Run
---@return table  a list of groups and steps, in the order in which they first began
local function tree_of(run)
  local root = { groups = {} }
  for _, step in ipairs(text.unique(text.map(run:records_of("step"), function(one) return run.step[one.path] end))) do
    local node, depth = root, math.min(#step.parts - 1, DEEPEST)
    for i = 1, depth do
      local name = step.parts[i]
      if not node.groups[name] then
        node.groups[name] = { name = name, groups = {}, count = 0, open = 0 }
        table.insert(node, node.groups[name])
      end
      node = node.groups[name]
      node.count, node.open = node.count + 1, node.open + (step.is_open and 1 or 0)
    end
    table.insert(node, { name = table.concat(step.parts, "/", depth + 1), step = step })
  end
  return root
end

---@param page report.Html
---@param step table
---@param name string
local function add_step(page, step, name)
  local run = page.run
  local sent = text.map(step.changes, function(id) return run.change[id] end)
  local has_diff = text.map(sent, function(change) return change.diff end)[1]
  local is_open = step.reopened or not step.finished or has_diff and #run.steps <= VERY_FEW_STEPS
  page:add('<li id="s%d"><details%s><summary>', step.begun, is_open and " open" or "")
  page:add('<span class="state %s">%s</span> ',
    page:state(step.undone and "undone" or step.reopened and "reopened" or step.state))
  page:add('<span class="name">%s</span>', step.title or name)
  page:add(' <span class="note">%s</span>', Run.step_time(step))
  page:add('</summary>\n<p class="note">%s</p>\n', text.join(", ", step.title and name,
    "began " .. run:clock(step.began_at), step.attempts > 1 and step.attempts .. " attempts",
    step.reopened and "was " .. step.state .. " before a clean-up that may have undone it",
    step.undone and not step.finished and select(2, page:state(step.state)),
    step.undone and "undone by the rollback", step.by and "decided by " .. step.by, step.at,
      #sent == 0 and "no change"))
  page:add("<p>Seen: <code>%s</code></p>\n", page:seen(step))
  for _, change in ipairs(sent) do changes.add(page, change) end
  local shown = #sent > 0 and sent[#sent].error
  if step.error and not (shown and shown.message == step.error.message) then page:step_error(step) end
  page:add("</details></li>\n")
end

---@param page report.Html
---@param nodes table
local function add_nodes(page, nodes)
  page:add("<ol>\n")
  for _, node in ipairs(nodes) do
    if node.step then
      add_step(page, node.step, node.name)
    else
      page:add('<li><details class="group"%s><summary><b>%s</b> <span class="note">%s</span>',
        (node.open > 0 or #page.run.steps <= FEW_STEPS) and " open" or "", node.name, text.counted(node.count, "step"))
      page:add(' <span class="trouble">%d not done</span>', node.open > 0 and node.open)
      page:add("</summary>\n")
      add_nodes(page, node)
      page:add("</details></li>\n")
    end
  end
  page:add("</ol>")
end

---@param page report.Html
return function(page)
  if #page.run.steps == 0 then return end
  page:add("<section><h2>Steps</h2>\n")
  add_nodes(page, tree_of(page.run))
  page:add("</section>\n")
end
