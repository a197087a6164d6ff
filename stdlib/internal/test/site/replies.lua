-- Finds the reply to a call: in the stubs, the host model, the recording and the defaults, in this order.
local native = ...

local answers = native.internal("test/site/answers")
local check_sql = native.internal("test/site/sql_checks")
local codec = native.internal("test/seam/codec")
local defaults = native.internal("test/site/defaults")
local describe = native.internal("test/seam/describe")
local disk = native.internal("test/disk")
local functions = native.internal("test/seam/functions")
local model = native.internal("test/model/host")
local stubs = native.internal("test/site/stubs")
local values = native.internal("test/values")

local replies = {}

local NOT_CHECKED = defaults.NOT_CHECKED

--- `deploy.lua:27, step "web1/stop"`
---@param call test.Call
---@return string
function replies.place_of(call)
  return call.at .. (call.in_group and "" or (', step "%s"'):format(call.part))
end

--- The call in one line, with its place.
---@param call test.Call
---@return string
function replies.line_of(call)
  return ("%s: %s%s"):format(replies.place_of(call), stubs.text_of(call),
    call.guard and ", allowed by the guard at " .. call.guard or "")
end

--- Runs code of the test, whose assertions name only their own line.
---@param call test.Call
---@param fn function
---@param ... any
---@return any
local function while_answering(call, fn, ...)
  local ok, result = pcall(fn, ...)
  if not ok then error(("%s\nduring %s"):format(tostring(result), replies.line_of(call)), 0) end
  return result
end

---@param site test.Site
---@param call test.Call
---@return string
local function missing_stub(site, call)
  local wanted = call.outer or call
  local name, nearest = wanted.alias or wanted.on, stubs.nearest(site.stubs, wanted)
  local text = ("%s: no answer for this call. Add:\n  site:at(%s):on(%s, %s)"):format(replies.place_of(call),
    values.literal(name), stubs.pattern_of(wanted), answers.template(wanted))
  local is_ready_step = type(call.args[1]) == "table" and call.args[1][1] == "ops.ensure"
  if site.replay and not (is_ready_step and not call.change) then return text .. site.replay:hint(call) end
  if model.knows(call) then
    local host = (call.alias or call.on):gsub("^host ([^ ]+)$", "%1")
    text = ("%s: no answer for %s. Add a model of this machine:\n  site:host(%s)"):format(replies.place_of(call),
      stubs.text_of(wanted), values.literal(host))
  end
  return text .. (nearest and ("\nThe nearest stub%s is at %s:\n  %s"):format(nearest.is_spent and ", used up," or "",
    nearest.at, stubs.describe(nearest)) or "")
end

--- The files that belong to the procedure, such as its inventory and templates, are real unless the model has them.
---@param site test.Site
---@param call test.Call
---@return test.Reply?
local function read_own_file(site, call)
  local arguments = stubs.arguments(call)
  local argv = arguments[1]
  if call.call == "local.temp" and (argv or {}).prefix == "opshost-download-" then
    return { result = disk.real[call.call](argv) }
  end
  if call.call == "local.read" and argv[4] == "ops.template" then
    return { result = codec.encode(disk.real[call.call](argv), describe.other) }
  end
  local is_script = call.call == "local.read" and argv[4] == "ops.ensure"
  if not is_script and not functions.FILE_READS[call.call] then return nil end
  local path = disk.resolve(site.test.folder, is_script and argv[7] or arguments[1])
  local modelled = site.hosts["local"] and site.hosts["local"].tree:node(path)
  -- The target of a download may be a directory of the model.
  if modelled and call.is_comparison and call.call == "local.exists" then return nil end
  if modelled and modelled.type == "file" then
    path = disk.scratch() .. path:match("/[^/]*$")
    native.create_file(path, modelled.content)
  end
  if is_script then argv[7] = path else arguments[1] = path end
  local ok, result = pcall(disk.real[call.call], unpack(arguments, 1, arguments.n))
  if ok and call.call == "local.lines" then
    local next_block = result
    result = {}
    for block in next_block do table.insert(result, block) end
  end
  return ok and { result = codec.encode(result, describe.other) }
    or { error = codec.encode_error(result, describe.other) }
end

--- Tells a resume what has become of a tracked command.
---@param site test.Site
---@param call test.Call
---@return test.Reply
local function ask_tracked(site, call)
  local note, timeout = call.args[1], call.args[2].timeout
  local sent = site.tracked[note.key]
  if not sent then return { result = { state = "never_began" } } end
  if note.kind == "job" then return { result = { state = "running" } } end
  local reply = sent.reply
  local left = reply.hangs and math.huge or math.max(sent.now + (reply.took or 0) - site.now, 0)
  if left > timeout then
    return { took = timeout, error = { code = "wait.timeout", message = "the command still runs" } }
  end
  return { took = left, error = reply.error, result = { state = "ended", result = reply.result } }
end

---@type fun(site: test.Site, call: test.Call, before: integer?): test.Reply, test.Reply?
local find

--- The second result is the reply that was lost, if the change was applied all the same.
---@param site test.Site
---@param call test.Call
---@param answer any
---@param origin string
---@param position integer? of the stub
---@return test.Reply
---@return test.Reply?
local function evaluate(site, call, answer, origin, position)
  if type(answer) == "function" then
    local arguments = stubs.arguments(call)
    answer = while_answering(call, answer, unpack(arguments, 1, arguments.n))
  end
  local kind = stubs.kind_of(answer)
  if kind == "hang" then return { hangs = true } end
  if kind == "error" then
    return answers.error(call, answer, origin), answer.applied and (find(site, call, position)) or nil
  end
  if kind ~= "after" then return answers.result(call, answer, origin) end
  local reply, lost = evaluate(site, call, answer.answer, origin, position)
  reply.took = (reply.took or 0) + answer.seconds
  return reply, lost
end

find = function(site, call, before)
  local unchecked = defaults.of_check(call)
  if unchecked then return site.replay and site.replay:answer(call, site.now) or unchecked end
  local stub, position = stubs.find(site.stubs, call, before)
  -- Such a stub is meant for a later call of the script.
  if stub and stub.once and call.is_comparison then return NOT_CHECKED end
  if stub then
    stub.is_spent, site.test.used[stub.at] = stub.once, true
    return evaluate(site, call, stub.answer, "the answer at " .. stub.at, position)
  end
  if call.call == "ssh.make_local_directory" then return {} end
  if stubs.method(call) == "ask_tracked" then return ask_tracked(site, call) end
  local reply = call.own and read_own_file(site, call)
  if reply then return reply end
  for name, host in pairs(site.hosts) do
    if stubs.names(name, call) and model.knows(call) then
      -- The model runs no programs, so the command of a `validate` goes to the stubs.
      local run = function(argv, content)
        local inner = { call = call.call:gsub("run$", "read"), args = { argv, { accept = "any", stdin = content } },
          change = false }
        local result = find(site, setmetatable(inner, { __index = call })).result or { exit_code = 1 }
        return result["$partial"] or result
      end
      local get = function(url)
        local got = find(site, setmetatable({ call = "http.chunks", module = "http", on = "http", alias = false,
          args = { url }, change = false }, { __index = call }))
        local chunks = {}
        for i, item in ipairs(got.result and got.result["$stream"] or {}) do chunks[i] = codec.decode(item.result) end
        return got.result and table.concat(chunks), got.error and got.error.message
      end
      return evaluate(site, call, while_answering(call, model.answer, host, call, run, get), "the host model")
    end
  end
  reply = site.replay and site.replay:answer(call, site.now)
  if reply then return reply end
  if defaults.results[call.call] then return { result = defaults.results[call.call](call, site) } end
  if model.is_optional(call) then return evaluate(site, call, { stdout = "" }, "the default answer") end
  reply = defaults.of_read(call)
  if reply then return reply end
  error(missing_stub(site, call)
    .. (before and "\nWith `applied = true`, an earlier stub must give the lost reply." or ""), 0)
end

--- A program that ends with an error has run.
---@param reply test.Reply
---@return boolean
local function is_applied(reply)
  return not reply.error or reply.error.code:find("%.exit$") ~= nil or reply.error.code:find("%.signal$") ~= nil
end

--- Notes a change that was sent, or listed by a plan.
---@param site test.Site
---@param call test.Call
---@param applied boolean
function replies.note_change(site, call, applied)
  table.insert(site.changes, { call = call, applied = applied })
  if site.replay and applied then site.replay:apply(call, site.now) end
end

--- Notes what may explain a failure: the last read, and one outside of steps whose answer differs in a resume.
---@param site test.Site
---@param call test.Call
---@param reply test.Reply
local function note_read(site, call, reply)
  if call.own or call.is_comparison or call.call:find("%.connect$") then return end
  site.last_read = call
  if not call.in_group or call.in_check then return end
  local key = call.part .. call.at .. call.on .. call.call .. codec.write(call.args)
  site.first_replies[key] = site.first_replies[key] or reply
  if site.resumes and values.difference(site.first_replies[key].result, reply.result) then
    site.unstable_read = site.unstable_read or call
  end
end

---@param site test.Site
---@param call test.Call
---@return test.Reply
local function undisturbed_reply(site, call)
  local refusal = check_sql(call)
  if refusal then return { error = refusal } end
  -- A job that exists is returned, not started again.
  local job = call.call == "Host:start_job" and call.on .. call.args[1]
  if site.jobs[job] then return site.jobs[job] end
  for key, started in pairs(call.call == "Job:delete" and site.jobs or {}) do
    if started.result.name == call.on then site.jobs[key] = nil end
  end
  if call.call == "Transaction:execute" then
    table.insert(site.statements[call.on] or {}, call.args[1])
    if site.plans and not site.replay then return { result = { ["$unknown"] = "result of a planned statement" } } end
  end
  local reply, lost = find(site, call)
  -- A test of a procedure need not know the site's notifications, so they get no crash and no fault.
  if call.is_notification and reply == NOT_CHECKED then
    call.change = nil
    return reply
  end
  if not call.change then
    note_read(site, call, reply)
    return reply
  end
  local applied = is_applied(lost or reply)
  if job and (lost or reply).result then site.jobs[job] = lost or reply end
  if call.key and applied then site.tracked[call.key] = { reply = lost or reply, now = site.now } end
  replies.note_change(site, call, applied or reply.is_recorded == true)
  return reply
end

---@param site test.Site
---@param call test.Call
---@return test.Reply
function replies.to(site, call)
  site.call = call
  local reply = site.fault and site.fault:reply(site, call, undisturbed_reply) or undisturbed_reply(site, call)
  if site.servers then site.servers:note(call, reply) end
  return reply
end

return replies
