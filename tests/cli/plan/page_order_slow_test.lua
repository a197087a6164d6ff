-- Random procedures: a reader who unfolds the page gets the changes of the plan, and the same order among them.
-- The order of a run is `comes_after` of the saved plan, which the page does not use.
-- A rollback has the order of its list.
local data, machine, t = require "data", require "local", require "testing"

local OPSHOST = require("stdlib.property.world").binary()
local FIRST = tonumber(os.getenv("PROPERTY_SEED") or 1)
local CASES = tonumber(os.getenv("PROPERTY_CASES") or os.getenv("OPSHOST_TEST_SAMPLE") and 18 or 60)

local HEAD = [[
local machine, ops, ssh = require "local", require "ops", require "ssh"
local function at(host) return host and ssh.connect { host = host .. ".invalid", name = host, user = "u" } end
local function act(host, ...)
  if host then at(host):run { "true", ... } else machine.run { "true", ... } end
end
return require("ops.procedure").define { summary = "s", uses = { ["local"] = "change", ssh = "change" },
  run = function(ctx)
]]

local function pick(list) return list[math.random(#list)] end

-- Each change has its own words: its step, the items around it, and a value that may differ by item.
local function generate(has_hosts)
  local count = 0
  local function block(depth, items, host)
    local parts = {}
    for i = 1, math.random(depth == 1 and 2 or 1, 3) do
      count = count + 1
      local id, own = "s" .. count, table.concat(items, " .. ' ' .. ")
      local kind = depth > 2 and "step"
        or pick { "step", "step", "rolling", "rolling", "each", "spawn", "guard", "hosts" }
      local words = ("%q%s"):format(id, own == "" and "" or ", " .. table.concat(items, ", "))
      local names = {}
      for number = 1, math.random(2, depth == 1 and 5 or 3) do
        table.insert(names, math.random(#names + 1), ("%q"):format((depth == 1 and "h" or "c") .. number))
      end
      local list, variable = "{ " .. table.concat(names, ", ") .. " }", "v" .. depth
      local function inner()
        return block(depth + 1, { variable, unpack(items) }, host or has_hosts and depth == 1 and variable)
      end
      if kind == "step" or kind == "hosts" and not has_hosts then
        local number = items[1] and ("%s:byte(-1)"):format(items[1]) or "0"
        local target = has_hosts and pick { host or "nil", host or "nil", host or "'lb'", "'lb'", "nil" } or "nil"
        words = words .. pick { "", "", (", 'x' .. %s %% 2"):format(number), (", 'x' .. %s"):format(number) }
        local condition = pick { "true", "true", ("%s %% 3 ~= %d"):format(number, math.random(0, 2)) }
        parts[i] = ("if %s then ctx:step(%q, { run = function() act(%s, %s) end,"
          .. " undo = function() act(nil, 'u', %s) end }) end"):format(condition, id, target, words, words)
      elseif kind == "hosts" then
        parts[i] = ("ctx:step(%q, { repeatable = true, run = function() ops.each({ 'd1', 'd2' }, { parallel = %d },"
          .. " function(d) act(d, %s, d) act(d, %s, d, 'again') end) end })"):format(id, math.random(2), words, words)
      elseif kind == "guard" then
        parts[i] = ("ctx:guard(%q, function() return true end, function()\n%s\nend, { in_rollback = true })")
          :format(id, block(depth + 1, items, host))
      elseif kind == "spawn" then
        parts[i] = ("ctx:group(%q, function(g) g:spawn(function()\n%s\nend) %s\n g:spawn(function()\n%s\nend) end)")
          :format(id, block(3, items, host), pick { "", (block(3, items, host)) }, block(depth + 1, items, host))
      else
        local options = kind == "rolling" and "serial = " .. pick { 1, 1, 2 } or "parallel = " .. pick { 1, 2, 9 }
        parts[i] = ("ctx:group(%q, function() ctx:%s(%s, { %s }, function(%s)\n%s\nend) end)")
          :format(id, kind, list, options, variable, inner())
      end
    end
    return table.concat(parts, "\n")
  end
  return HEAD .. block(1, {}) .. "\nend }\n"
end

local function split(text, separator)
  local parts = {}
  for part in (text .. separator):gmatch("(.-)" .. separator) do parts[#parts + 1] = part end
  return parts
end

local function batches_of(names, pace)
  if pace == "in these batches" then
    local batches = split(names, "; then ")
    for i, batch in ipairs(batches) do batches[i] = split(batch, ", ") end
    return batches
  end
  local size = pace == "one at a time" and 1 or tonumber(pace:match("^in batches of (%d+)$")) or math.huge
  t.truthy(size < math.huge or pace == "in parallel" or pace:find("^%d+ at a time$"), pace)
  local batches = {}
  for _, name in ipairs(split(names, ", ")) do
    if not batches[1] or #batches[#batches] == size then batches[#batches + 1] = {} end
    table.insert(batches[#batches], name)
  end
  return batches
end

local function heading_of(line)
  local before, pace = line:match("^(.*) %((.*)%)$")
  if not pace then return { target = line } end
  local target, placeholder, names = before:match("^(.-),? ?for each (%b{}) of (.*)$")
  if not names then target, placeholder, names = "{host}", "{host}", before end
  return { target = target, placeholder = placeholder, batches = batches_of(names, pace) }
end

-- The page as a tree of headings and lines. A wrapped row continues with more indentation and without a mark.
local function parse(page)
  local rows = {}
  local body = page:match("^.-\n\n(.*)$"):gsub("\n\n[A-Z?%-].*", "")
  for line in body:gmatch("[^\n]+") do
    local last = rows[#rows] or ""
    local is_whole = last:find("^[ ?] +[%[%]]") or not last:find("^[ ?] +>") and last:find("%)$") or #last < 60
    if rows[1] and not is_whole and line:find("^  +[^ >%[%]]") and #last + #line:match("%S+") >= 99 then
      rows[#rows] = last .. " " .. line:match("%S.*")
    else
      rows[#rows + 1] = line
    end
  end
  local open = { [0] = {} }
  for _, row in ipairs(rows) do
    local indent, rest = row:gsub("^%?", " "):match("^( *)(.*)$")
    local level, mark = #indent / 2, rest:match("^([>%[%]]) ")
    rest = mark and rest:sub(3) or rest
    local only, on = rest:match("^only ([^:]*), on ([^:]*): ")
    only, on = only or rest:match("^only ([^:]*): "), on or rest:match("^on ([^:]*): ")
    local node = mark and { words = rest:match("run true (.-)$") } or heading_of(only and rest:match(": (.*)") or rest)
    node.only, node.on = only, on
    if not mark or mark == ">" then table.insert(open[level], node) end
    if not mark then open[level + 1] = node end
  end
  return open[0]
end

-- Adds `before[change]`, the set of all changes that come before it. Returns that set for the next change.
local function unfold(nodes, scope, earlier, before)
  local function filled(text) return (text:gsub("%b{}", scope.values)) end
  local function with(set, more)
    for key in pairs(set) do more[key] = true end
    return more
  end
  for _, node in ipairs(nodes) do
    local is_own = not node.only or (", " .. filled(node.only) .. ", "):find(", " .. scope.item .. ", ", 1, true)
    if is_own and node.words then
      local change = filled(node.on or scope.target) .. ": " .. filled(node.words):gsub(" %(in .*%)$", "")
      t.equal(before[change], nil)
      before[change], earlier = earlier, with(earlier, { [change] = true })
    elseif is_own then
      for _, batch in ipairs(node.batches or { { "" } }) do
        local ended = {}
        for _, item in ipairs(batch) do
          item = filled(item)
          local values = setmetatable({ [node.placeholder or ""] = item }, { __index = scope.values })
          local target = node.target:gsub("%b{}", values)
          with(unfold(node, { item = item, target = target, values = values }, earlier, before), ended)
        end
        earlier = ended
      end
    end
  end
  return earlier
end

local function name_of(change)
  local target = change.subject:match("%((.*)%)") or change.subject
  return target .. ": " .. table.concat(change.arguments[1], " ", 2)
end

local function opshost(...)
  return machine.read({ OPSHOST, ... }, { accept = { 0, 10 }, env = { OPSHOST_STATE = "state" } }).stdout
end

local function check(seed, page, expected)
  local found = {}
  local ok, failure = pcall(function()
    if next(expected) then unfold(parse(page), { item = "", values = {} }, {}, found) end
    t.equal(found, expected)
  end)
  if ok then return end
  error(("PROPERTY_SEED=%d PROPERTY_CASES=1\n%s\n%s\n%s"):format(seed, machine.read_file("p.lua"), page,
    tostring(failure):sub(1, 2000)), 0)
end

t.test("the page of a run", function()
  local passes = 0
  for seed = FIRST, FIRST + CASES - 1 do
    math.randomseed(seed)
    machine.write_file("p.lua", generate(true))
    local page = opshost("plan", "--page", "--save", "plan.json", "p.lua")
    local changes, expected = data.from_json(machine.read_file("plan.json")).changes, {}
    for _, change in ipairs(changes) do
      local earlier = {}
      for _, number in ipairs(change.comes_after or changes[change.beside].comes_after) do
        earlier[name_of(changes[number])] = true
        for other in pairs(expected[name_of(changes[number])]) do earlier[other] = true end
      end
      expected[name_of(change)] = earlier
    end
    check(seed, page, expected)
    passes = passes + (page:find("{host}", 1, true) and 1 or 0)
  end
  t.truthy(passes >= math.floor(CASES / 4), "hosts share lines")
end)

t.test("the page of a rollback", function()
  for seed = FIRST, FIRST + math.ceil(CASES / 6) - 1 do
    math.randomseed(seed)
    machine.write_file("p.lua", generate(false))
    opshost("run", "p.lua")
    local expected, so_far = {}, {}
    for _, change in ipairs(data.from_json(opshost("plan", "--json", "--rollback", "last")).changes) do
      local earlier = {}
      for _, other in ipairs(so_far) do earlier[other] = true end
      expected[name_of(change)], so_far[#so_far + 1] = earlier, name_of(change)
    end
    check(seed, opshost("plan", "--page", "--rollback", "last"), expected)
  end
end)
