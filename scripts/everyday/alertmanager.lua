-- Silence alerts in Prometheus Alertmanager while steps run.
local data, http = require "data", require "http"
local hosts = require "everyday.lib.hosts"
local library, param = require "ops.library", require("ops.procedure").param

local alertmanager = {}

local AUTHOR = "opshost"
-- Alertmanager replaces a start in the past by its own time. Our time may be ahead, which would delay the silence.
local AT_ONCE = "2000-01-01T00:00:00Z"

---@param seconds number
---@return string
local function from_now(seconds) return tostring(os.date("!%Y-%m-%dT%H:%M:%SZ", os.time() + math.ceil(seconds))) end

--- The options of a request: the user's, and these.
---@param options table
---@param own table
---@return table
local function request(options, own)
  for name, value in pairs(options.http or {}) do
    if own[name] == nil then own[name] = value end
  end
  return own
end

---@param options table
---@return table[]  sorted by name
local function matchers_of(options)
  local matchers, selects = {}, false
  local instances = { options.instance }
  local address = options.address_of and hosts.address(options.address_of)
  if address and address ~= options.instance then table.insert(instances, address) end
  for i, instance in ipairs(instances) do
    instances[i] = instance:gsub("[][\\.+*?()|{}^$]", "\\%0") .. "(:[0-9]+)?"
  end
  if instances[1] then
    matchers[1] = { name = "instance", value = table.concat(instances, "|"), isRegex = true }
    selects = options.instance ~= ""
  end
  for name, value in pairs(options.labels or {}) do
    matchers[#matchers + 1], selects = { name = name, value = value, isRegex = false }, selects or value ~= ""
  end
  if not selects then error("alertmanager.silenced: give `instance` or `labels` with a value that is not empty", 0) end
  table.sort(matchers, function(a, b) return a.name .. " " .. a.value < b.name .. " " .. b.value end)
  return matchers
end

---@param matchers table[]
---@return string
local function matchers_text(matchers)
  local parts = {}
  for i, matcher in ipairs(matchers) do parts[i] = ("%s=%q"):format(matcher.name, matcher.value) end
  table.sort(parts)
  return table.concat(parts, ",")
end

--- The silence of an attempt whose reply was lost: the one that ends last.
---@param api string
---@param options table
---@param matchers table[]
---@param least number  the seconds that it must have left
---@return string?
local function unrecorded_silence(api, options, matchers, least)
  local id, ends = nil, least > 0 and from_now(least) or AT_ONCE
  for _, silence in ipairs(http.get_json(api .. "/silences", request(options, {}))) do
    if silence.status.state == "active" and silence.createdBy == AUTHOR and silence.comment == options.comment
      and matchers_text(silence.matchers) == matchers_text(matchers) and silence.endsAt > ends then
      id, ends = silence.id, silence.endsAt
    end
  end
  return id
end

alertmanager.silenced = library.fn {
  name = "alertmanager.silenced", arguments = { "ctx", "url", "options", "body" },
  doc = [[
Create a silence, run the body, and expire the silence, also after a failure. `url` is that of one Alertmanager, such as
"http://alerts:9093"; a cluster shares its silences. The procedure needs `uses = { http = "destroy" }`.

- The silence ends by itself after `duration`, also if opshost is killed, or if the body takes longer.
- A resume or a rollback that has work left in the body creates a new silence with the whole duration.
- Other silences are not changed.]],
  options = {
    instance = param.string { optional = true, doc = "matches the label `instance`, with any port or none" },
    address_of = { type = "any", optional = true, doc = "an SSH connection; `instance` may also be its address" },
    labels = { type = "table<string, string>", optional = true, doc = "labels that an alert must have, with values" },
    duration = param.duration { default = "2h", doc = "when it ends by itself" },
    comment = param.string { default = "maintenance", doc = "the reason, for the people on call" },
    http = { type = "any", optional = true, doc = "options of each request, such as `token`, `ca_file` or `via`" },
  },
  example = [[
alertmanager.silenced(ctx, "http://alerts:9093", { instance = "web1", comment = "kernel update" }, function()
  ensure.on(ctx, host):rebooted()
end)]],
  run = function(ctx, url, options, body)
    local api, matchers = url:gsub("/+$", "") .. "/api/v2", matchers_of(options)
    return ctx:during("silenced", {
      on_failure = "leave", repeatable = true, recheck = false,
      -- Never true, because an earlier silence may be about to end. The request shows a wrong URL in a plan.
      active = function()
        http.get_json(api .. "/status", request(options, {}))
        return false
      end,
      enter = function(s)
        local id = not ctx.planning and s.attempt > 1
          and unrecorded_silence(api, options, matchers, options.duration / 2)
        if id then return id end
        local silence = { matchers = matchers, createdBy = AUTHOR, comment = options.comment, startsAt = AT_ONCE,
          endsAt = from_now(options.duration) }
        local answer = http.post(api .. "/silences", request(options, { json = silence })).body
        if ctx.planning then return answer end
        return data.from_json(answer).silenceID
      end,
      deletes_only_its_own = true,
      find_value = function() return unrecorded_silence(api, options, matchers, 0) end,
      leave = function(id)
        if not id then return end
        local silence = api .. "/silence/" .. id
        -- Some versions answer with an error if the silence has already ended.
        if not ctx.planning then
          local now = http.get(silence, request(options, { accept = { 200, 404 } }))
          if now.status == 404 or data.from_json(now.body).status.state == "expired" then return end
        end
        http.delete(silence, request(options, {}))
      end,
    }, body)
  end,
}

return alertmanager
