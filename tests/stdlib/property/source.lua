-- A case as procedures in Lua, and as a shell script that shows what went wrong with it.
local data = require "data"

local source = {}

local HEAD = [[
local machine, procedure = require "local", require "ops.procedure"
]]
local WEB_HEAD = [[
local http, machine, procedure = require "http", require "local", require "ops.procedure"
local web = %q
]]

-- In a container, which has the same folder.
local BOX_HEAD = [[
local docker, procedure = require "docker", require "ops.procedure"
local folder = %q
local function box() return docker.connect(%q):container(%q) end
local machine = {
  read_file = function(file) return box():read_file(folder .. file) end,
  write_file = function(file, text) box():write_file(folder .. file, text) end,
  edit = function(file, change) box():edit(folder .. file, change) end,
  exists = function(file) return box():exists(folder .. file) end,
  stat = function(file) return box():stat(folder .. file) end,
  run = function(command, options)
    options = options or {}
    return box():run(command, { cwd = folder, repeatable = options.repeatable, env = options.env })
  end,
}
]]

-- Only what a procedure uses stands in it: a shrunk one is to be read.
local HELPERS = {
  { "guards_asked", "local asked = {}\nlocal function guards_asked() return asked end" },
  { "setting", 'local function setting() return require("hotdb.site").root end' },
  { "secret", [[
local function secret(word) return require("ops").secret.hide("hunter2-" .. word) end]] },
  -- Without a ZooKeeper a deadline takes the place of the lock.
  { "locked", 'local function locked(_, body) require("ops").deadline("5m", body) end' },
  { "holds", "local function holds() end" },
  { "is", "local function is(file, word) return machine.read_file(file) == word end" },
  { "has", [[
local function has(file, line) return machine.read_file(file):find(line .. "\n", 1, true) ~= nil end]] },
  { "there", "local function there(file) return machine.exists(file) ~= nil end" },
  { "add", [[
local function add(file, line) machine.edit(file, function(text) return text .. line .. "\n" end) end]] },
  { "take", [[
local function take(file, line)
  machine.edit(file, function(text) return (text:gsub(line .. "\n", "")) end)
end]] },
}

-- With a web server, words are read there, and what commands do is asked of it.
local WEB_HELPERS = {
  is = "local function is(file, word) return http.get(web .. file).body == word end",
}
local WEB_ACTIONS = {
  set = function(step, file, word)
    return ("http.put(web .. %q, { body = %q%s })"):format(file, word, step.repeatable and "" or ", repeatable = true")
  end,
  run = function(step) return ('http.post(web .. "log", { body = "%s\\n" })'):format(step.name) end,
}

local ZK_HELPERS = {
  locked = [[
local keeper = require("zk").connect { hosts = os.getenv "PROPERTY_ZK", session_timeout = "2s" }
local function locked(name, body) keeper:lock(os.getenv "PROPERTY_LOCKS" .. name, {}, body) end]],
  holds = [[
local function holds(name)
  if os.getenv "PROPERTY_PLAN" then return end -- a plan takes no lock
  assert(#keeper:contenders(os.getenv "PROPERTY_LOCKS" .. name) == 1, "an undo runs without the lock " .. name)
end]],
}

-- The word that the site's copy of the settings has.
local OVERRIDDEN_WORD = "1"

local function condition_text(condition)
  if condition.gate then return ("there(%q)"):format(condition.gate) end
  if condition.line then return ("has(%q, %q)"):format(condition.line, condition.of) end
  return ("is(%q, %q)"):format(condition.file, condition.is)
end

local function goal_text(conditions)
  local parts = {}
  for i, condition in ipairs(conditions) do parts[i] = condition_text(condition) end
  return table.concat(parts, " and ")
end

-- Of a step its value is meant.
local function known_text(name) return name:find("^s%d") and name .. ".value" or name end

local ACTIONS = {
  write = function(step, file, word)
    return ("machine.write_file(%q, %s)"):format(file,
      step.overrides and word == OVERRIDDEN_WORD and "setting()" or ("%q"):format(word))
  end,
  set = function(step, file, word)
    if step.secrets then
      return ('machine.run({ "sh", "-c", "printf ${WORD#*-} >%s" }, { env = { WORD = secret(%q) }%s })'):format(file,
        word, step.repeatable and "" or ", repeatable = true")
    end
    return ('machine.run({ "sh", "-c", "printf %s >%s" }%s)'):format(word, file,
      step.repeatable and "" or ", { repeatable = true }")
  end,
  copy = function(_, file, from) return ("machine.write_file(%q, machine.read_file(%q))"):format(file, from) end,
  recall = function(_, file, fact) return ("machine.write_file(%q, %s)"):format(file, known_text(fact)) end,
  edit = function(step) return ('add("list", %q)'):format(step.name) end,
  run = function(step) return ('machine.run({ "sh", "-c", "echo %s >>log" })'):format(step.name) end,
  miss = function() return 'machine.stat("missing")' end,
  look = function(_, gate) return ("machine.stat(%q)"):format(gate) end,
}

local UNDO = {
  edit = function(step) return ('take("list", %q)'):format(step.name) end,
  run = function(step) return ('machine.run({ "sed", "-i", "/^%s$/d", "log" })'):format(step.name) end,
}

-- Each word that was changed is put back, the last one first; what must not happen twice comes at the end.
local function undo_lines(step)
  local lines = {}
  for _, action in ipairs(step.actions) do
    if not UNDO[action[1]] and action[1] ~= "look" and action[1] ~= "miss" then
      table.insert(lines, 1, ACTIONS.write(step, action[2], step.before[action[2]]))
    end
  end
  -- A write is always a change, so the guards with `in_rollback` are asked before it, and no others.
  for _, guard in ipairs(lines[1] and step.guards or {}) do
    table.insert(lines, 1, ("guards_asked().%s = nil"):format(guard.name))
    lines[#lines + 1] = ('assert(guards_asked().%s == %s, "the guard %s")'):format(guard.name,
      tostring(guard.in_rollback), guard.name)
  end
  for _, lock in ipairs(step.locks) do table.insert(lines, 1, ("holds(%q)"):format(lock)) end
  for _, action in ipairs(step.actions) do
    if UNDO[action[1]] then lines[#lines + 1] = UNDO[action[1]](step) end
  end
  return lines
end

local function add_function(out, indent, name, lines, parameter)
  local head = ("%s%s = function(%s)"):format(indent, name, parameter or "")
  if #lines == 1 then
    out[#out + 1] = ("%s %s end,"):format(head, lines[1])
    return
  end
  out[#out + 1] = head
  for _, line in ipairs(lines) do out[#out + 1] = indent .. "  " .. line end
  out[#out + 1] = indent .. "end,"
end

local body

local function block(out, indent, head, node)
  out[#out + 1] = indent .. head
  body(out, indent .. "  ", node.body)
  out[#out + 1] = indent .. (head:find("^if ") and "end" or "end)")
end

-- The first attempt fails before what must not happen twice.
local function run_lines(step)
  local lines, fails = {}, step.retry
  for i, action in ipairs(step.actions) do
    if fails and (UNDO[action[1]] or i == #step.actions) then
      lines[#lines + 1], fails = 'if s.attempt == 1 then machine.stat("missing") end', false
    end
    local write = step.web and WEB_ACTIONS[action[1]] or ACTIONS[action[1]]
    lines[#lines + 1] = write(step, action[2], action[3])
  end
  if step.value then lines[#lines + 1] = ("return machine.read_file(%q)"):format(step.value) end
  return lines
end

local function done_text(step)
  return "return " .. goal_text(step.done) .. (step.value and (", nil, machine.read_file(%q)"):format(step.value) or "")
end

local function fan_out(out, indent, kind, options, node)
  out[#out + 1] = ("%sctx:%s({"):format(indent, kind)
  for _, item in ipairs(node.body) do
    out[#out + 1] = ("%s  { name = %q, work = function()"):format(indent, item.name)
    body(out, indent .. "    ", item.body)
    out[#out + 1] = indent .. "  end },"
  end
  out[#out + 1] = ("%s}, { %s }, function(item) item.work() end)"):format(indent, options)
end

local NODES = {
  step = function(out, indent, step)
    out[#out + 1] = ("%s%sctx:step(%q, {"):format(indent, step.is_used and "local " .. step.name .. " = " or "",
      step.name)
    local inner = indent .. "  "
    if step.done then add_function(out, inner, "done", { done_text(step) }) end
    add_function(out, inner, "run", run_lines(step), step.retry and "s")
    if step.retry then out[#out + 1] = inner .. 'retry = { times = 2, wait = "1ms" },' end
    if step.repeatable then out[#out + 1] = inner .. "repeatable = true," end
    if step.verify then
      add_function(out, inner, "verify", { "return " .. goal_text(step.verify) })
      out[#out + 1] = inner .. 'timeout = "1s", every = "50ms",'
    end
    if step.undo and step.before then add_function(out, inner, "undo", undo_lines(step)) end
    out[#out + 1] = indent .. "})"
  end,
  group = function(out, indent, node) block(out, indent, ("ctx:group(%q, function()"):format(node.name), node) end,
  try = function(out, indent, node)
    out[#out + 1] = ("%sctx:try(%q, function()"):format(indent, node.name)
    body(out, indent .. "  ", node.body)
    out[#out + 1] = indent .. 'end, { "local.not_found", "docker.not_found" })'
  end,
  guard = function(out, indent, node)
    block(out, indent, ("ctx:guard(%q, function() guards_asked().%s = true return %s end, function()"):format(node.name,
      node.name, condition_text(node.condition)), node)
    if node.in_rollback then out[#out] = indent .. "end, { in_rollback = true })" end
  end,
  require = function(out, indent, node)
    out[#out + 1] = ("%sctx:require(%q, function() return %s end)"):format(indent, node.name,
      condition_text(node.condition))
  end,
  fact = function(out, indent, node)
    out[#out + 1] = ("%slocal %s = ctx:fact(%q, function() return machine.read_file(%q) end)"):format(indent, node.name,
      node.name, node.file)
  end,
  when = function(out, indent, node)
    block(out, indent, ("if %s == %q then"):format(known_text(node.fact), node.is), node)
  end,
  changed = function(out, indent, node) block(out, indent, ("if %s.changed then"):format(node.step), node) end,
  -- Alone where a shrunk case has lost the fan-out.
  item = function(out, indent, node) block(out, indent, ("ctx:group(%q, function()"):format(node.name), node) end,
  each = function(out, indent, node) fan_out(out, indent, "each", "parallel = " .. node.parallel, node) end,
  rolling = function(out, indent, node) fan_out(out, indent, "rolling", "serial = " .. node.serial, node) end,
  call = function(out, indent, node)
    out[#out + 1] = ("%sctx:call(%q, { word = %s })"):format(indent, node.name,
      node.value and ("%q"):format(node.value) or known_text(node.from))
  end,
  ask = function(out, indent, node)
    local options = { 'text = "Which?"' }
    if node.how == "choose" then options[2] = 'choices = { "0", "1", "2", "3" }' end
    if node.assume then options[3] = ("assume = %q"):format(node.answer) end
    out[#out + 1] = ("%s%sctx:%s(%q, { %s })"):format(indent, node.answer and "local " .. node.name .. " = " or "",
      node.how, node.name, table.concat(options, ", "))
  end,
  cleanup = function(out, indent, node)
    out[#out + 1] = ("%sctx:cleanup(%q, function() machine.write_file(%q, %q) end)"):format(indent, node.name,
      node.file, node.value or node.was or "0")
  end,
}

function body(out, indent, nodes)
  for _, node in ipairs(nodes) do
    if node.lock then out[#out + 1] = ("%slocked(%q, function()"):format(indent, node.lock) end
    NODES[node.kind](out, node.lock and indent .. "  " or indent, node)
    if node.lock then out[#out + 1] = indent .. "end)" end
  end
end

-- Notes at each step the locks and guards around it in its own file, and how it gets its words.
local function mark_surroundings(case, nodes, locks, guards)
  for _, node in ipairs(nodes) do
    local own_locks, own_guards = { unpack(locks) }, { unpack(guards) }
    own_locks[#own_locks + 1] = node.lock
    own_guards[#own_guards + 1] = node.kind == "guard" and { name = node.name, in_rollback = node.in_rollback } or nil
    if node.kind == "step" then
      node.locks, node.guards, node.overrides, node.secrets = own_locks, own_guards, case.overrides, case.secrets
    elseif node.kind == "call" then
      mark_surroundings(case, node.body, {}, {})
    elseif node.body then
      mark_surroundings(case, node.body, own_locks, own_guards)
    end
  end
end

-- What begins a name of its own for what is in it.
local IS_FRAME = { group = true, try = true, item = true, call = true }
local ANSWERS = { confirm = "yes", manual = "done" }

-- Returns the names of steps whose result is used, every call, and the answer to each question by its path.
local function look_through(nodes, web, path, found)
  for _, node in ipairs(nodes) do
    node.web = web
    if node.kind == "call" then found.calls[#found.calls + 1] = node end
    if node.kind == "ask" then found.answers[path .. node.name] = node.answer or ANSWERS[node.how] end
    for _, name in ipairs { node.fact or false, node.from or false, node.kind == "changed" and node.step } do
      if name then found.used[name] = true end
    end
    for _, action in ipairs(node.actions or {}) do
      if action[1] == "recall" then found.used[action[3]] = true end
    end
    if node.body then look_through(node.body, web, IS_FRAME[node.kind] and path .. node.name .. "/" or path, found) end
  end
  return found
end

local function mark_used(nodes, used)
  for _, node in ipairs(nodes) do
    if node.kind == "step" then node.is_used = used[node.name] end
    if node.body then mark_used(node.body, used) end
  end
end

local function head_for(case, place)
  local box = case.container
  if box then return BOX_HEAD:format(place.folder, box.endpoint, box.name), 'docker = "change"' end
  if case.web then return WEB_HEAD:format(place.web), 'http = "change", ["local"] = "change"' end
  return HEAD, '["local"] = "change"'
end

local function procedure_text(case, place, params, lines)
  local text = table.concat(lines, "\n")
  -- A busy engine takes a second to answer what a `done` asks.
  if case.container then text = text:gsub('timeout = "1s"', 'timeout = "5s"') end
  local head, uses = head_for(case, place)
  if case.zk then uses = uses .. ', zk = "change"' end
  for _, helper in ipairs(HELPERS) do
    if text:find("%f[%w]" .. helper[1] .. "%(") then
      head = head .. (case.web and WEB_HELPERS[helper[1]] or case.zk and ZK_HELPERS[helper[1]] or helper[2]) .. "\n"
    end
  end
  return ([[
%s
return procedure.define {
  summary = "A random procedure", uses = { %s },%s
%s
  end,
}
]]):format(head, uses, params, text)
end

--- name -> text: procedure.lua, the procedures it calls, and answers.json for its questions. `place`: { folder =,
--- web = the address at which a server has it }. The model must have run over the case: undos and clean-ups put back
--- what it found.
function source.files(case, place)
  local found = look_through(case.body, case.web, "", { used = {}, calls = {}, answers = {} })
  mark_used(case.body, found.used)
  mark_surroundings(case, case.body, {}, {})
  local lines = { "  run = function(ctx)" }
  body(lines, "    ", case.body)
  local files = { ["procedure.lua"] = procedure_text(case, place, "", lines),
    ["answers.json"] = data.to_json(found.answers) .. "\n",
    ["site/hotdb/site.lua"] = ("return { root = %q }\n"):format(OVERRIDDEN_WORD) }
  for _, call in ipairs(found.calls) do
    lines = { "  run = function(ctx, p)", ("    local %s = p.word"):format(call.param) }
    body(lines, "    ", call.body)
    files[call.name .. ".lua"] = procedure_text(case, place, " params = { word = procedure.param.string{} },", lines)
  end
  return files
end

--- path of a question -> its answer.
function source.answers(case)
  return look_through(case.body, case.web, "", { used = {}, calls = {}, answers = {} }).answers
end

local SERVE = [[
python3 "${OPSHOST_SOURCE:?the project}/tests/stdlib/property/web_server.py" . ../port &
until [ -e ../port ]; do sleep 0.1; done
sed -i "s/PORT/$(cat ../port)/" ../*.lua
trap 'kill %1' EXIT
]]

local function sorted_keys(map)
  local keys = {}
  for key in pairs(map) do keys[#keys + 1] = key end
  table.sort(keys)
  return keys
end

--- A shell script that makes the case's files in a new folder and runs `lines`, in which $1 is opshost.
function source.script(case, what, lines)
  local words, texts = {}, {}
  for i, name in ipairs(sorted_keys(case.files)) do
    words[i] = ("printf %%s '%s' >%s"):format(case.files[name], name)
  end
  local files = source.files(case, { folder = "FOLDER/", web = "http://127.0.0.1:PORT/" })
  for i, name in ipairs(sorted_keys(files)) do texts[i] = ("cat >../%s <<'END'\n%sEND\n"):format(name, files[name]) end
  return ([[
#!/bin/sh
# %s
# seed %d; usage: sh FILE OPSHOST
opshost=$1
cd "$(mktemp -d)" && mkdir -p work site/hotdb && cd work || exit 1
export OPSHOST_STATE="$PWD/../state"
%s
%s%s%s
]]):format(what:gsub("\n", "\n# "), case.seed, table.concat(words, "; "), table.concat(texts),
    case.web and SERVE or "", table.concat(lines, "\n"))
end

return source
