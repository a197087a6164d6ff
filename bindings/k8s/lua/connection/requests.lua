-- Sends requests with valid credentials, and tells warnings of the server once. `cluster` is the state of a connection
-- (connect.lua).
local native = ...

local credentials = native.internal("k8s/connection/credentials")
local module = native.internal("k8s/records")

local raw_pcall, raw_error = native.pcall, error
local hidden = native.hidden("k8s")

local requests = {}

--- Raises "k8s.CODE". `detail`: what the error declares; for a refusal that is not the server's own it may be left out.
function requests.fail(cluster, code, message, detail)
  if not detail and module.refusals[code] then
    detail = { status = 0, reason = "", message = message, causes = {}, request = "" }
  end
  raw_error(native.new_error("k8s." .. code, message, { target = cluster.name, detail = detail }), 0)
end

local function escaped(text)
  return (text:gsub("[^%w%-._~:]", function(byte) return ("%%%02X"):format(byte:byte()) end))
end

--- The codes that mean "not there". In a plan the kind itself may be missing yet, of which the server knows no address.
function requests.missing() return native.is_plan() and { "k8s.not_found", "k8s.protocol" } or { "k8s.not_found" } end

--- One part of a path. Without a name the request would be about all objects of the kind.
function requests.segment(name)
  if name == "" or name == "." or name == ".." then
    raw_error(native.new_error("usage.argument", ("%q is not a valid object name"):format(name)), 0)
  end
  return escaped(name)
end

--- The field selector for one object. Names of roles may contain what separates conditions.
function requests.by_name(name) return "metadata.name=" .. name:gsub("[\\,=]", "\\%0") end

--- "?limit=500&labelSelector=app%3Dweb", sorted; empty without parameters.
function requests.query(parameters)
  local parts = {}
  for name, value in pairs(parameters) do parts[#parts + 1] = name .. "=" .. escaped(tostring(value)) end
  table.sort(parts)
  return #parts > 0 and "?" .. table.concat(parts, "&") or ""
end

-- `299 - "batch/v1beta1 CronJob is deprecated"`, with escapes.
local function warning_text(header)
  local text = header:match('^%d+ %S+ "(.*)"')
  return text and text:gsub("\\(.)", "%1") or header
end

--- The warnings of an answer as texts. Each is logged once for a connection.
function requests.warnings(cluster, answer)
  local texts = {}
  for i, header in ipairs(answer.warnings) do
    texts[i] = warning_text(header)
    if not cluster.warned[texts[i]] then
      cluster.warned[texts[i]] = true
      native.warn(cluster.name .. ": " .. texts[i])
    end
  end
  return texts
end

--- Calls a function of the C++ part. The server has not carried out what it refused with 401, so it is asked again with
--- new credentials. For identity.lua; all others use `send`.
function requests.exchange(cluster, name, object, ...)
  local fn = hidden["Object:" .. name]
  credentials.refresh(cluster)
  local used = cluster.got
  local ok, answer = raw_pcall(fn, object, ...)
  if not ok then
    local is_refused = not native.is_stop(answer) and native.is_error(answer) and answer.code == "k8s.unauthorized"
    if not is_refused or not credentials.replace(cluster, used) then raw_error(answer, 0) end
    answer = fn(object, ...)
  end
  return answer
end

--- The same; with the option `uid` nothing but the question for it is sent to another cluster.
function requests.send(cluster, name, object, ...)
  if cluster.wanted_uid and not cluster.is_right then requests.make_sure(cluster) end
  return requests.exchange(cluster, name, object, ...)
end

-- Seconds before each repetition of a read whose connection was lost, as when a load balancer drops a backend.
local PAUSES = { 0.1, 0.3, 1 }

--- Reads with `send` or `exchange`, and again after a lost connection while the timeout lasts.
function requests.read_with(send, cluster, name, object, path, options)
  local give_up = native.now() + (options and options.timeout or cluster.timeout)
  for attempt = 1, #PAUSES + 1 do
    -- Without options there is no argument, not even nil, which plans would show.
    local ok, answer = raw_pcall(send, cluster, name, object, unpack { path, options })
    if ok then return answer end
    local is_lost = not native.is_stop(answer) and native.is_error(answer) and answer.code == "k8s.connection_lost"
    if not is_lost or not PAUSES[attempt] or native.now() + PAUSES[attempt] >= give_up then raw_error(answer, 0) end
    native.sleep(PAUSES[attempt])
  end
end

--- A Document. `name` is "get", "read" or "show", see bindings/k8s/module.cpp; `object`: whom a plan names, default the
--- cluster.
function requests.ask(cluster, name, path, options, object)
  local answer = requests.read_with(requests.send, cluster, name, object or cluster.wire, path,
    next(options or {}) and options or nil)
  requests.warnings(cluster, answer)
  return answer
end

--- The document at a path, which only changes of the object itself alter.
function requests.get(cluster, path, options, object)
  return requests.ask(cluster, "get", path, options, object).content
end

--- The same for what controllers and nodes alter.
function requests.read(cluster, path, options, object)
  return requests.ask(cluster, "read", path, options, object).content
end

--- The same for what no decision depends on, or what changes do not alter: the kinds of a cluster, its identity.
function requests.show(cluster, path, options, object)
  return requests.ask(cluster, "show", path, options, object).content
end

return requests
