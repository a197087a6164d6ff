-- Watches: the objects of a kind and every change of them, also over lost connections and servers that restart.
--
-- A watch begins with a list and goes on from its version. Where that version is too old, or a connection was lost, it
-- lists anew: a server that was restored from a backup stays silent about a version that it has not reached yet.
local native = ...

local documents = native.internal("k8s/documents")
local kinds = native.internal("k8s/kinds")
local objects = native.internal("k8s/objects")
local requests = native.internal("k8s/connection/requests")

local raw_pcall, raw_error = native.pcall, error

local watch = {}

-- Seconds after which the server ends each watch in order: before a load balancer cuts a silent connection, and so that
-- a dead one is noticed soon. Just before, the server tells its version (BOOKMARK).
local LENGTH = 45
local LONGEST_SILENCE = LENGTH + 30
-- Seconds without any word after which the version may be one that the server has not reached.
local DOUBTFUL = LENGTH - 5
-- Seconds between two tries to reach a server that is away. They double.
local FIRST_PAUSE, LONGEST_PAUSE = 0.5, 8

local AWAY = { ["k8s.connection_lost"] = true, ["k8s.unreachable"] = true, ["k8s.timeout"] = true,
  ["k8s.server"] = true, ["k8s.busy"] = true }

local function key_of(document) return (document.metadata.namespace or "") .. "/" .. document.metadata.name end

--- What a deleted object was, where nobody has told its last state.
local function remains_of(document)
  local metadata = document.metadata
  return { kind = document.kind, apiVersion = document.apiVersion,
    metadata = { name = metadata.name, namespace = metadata.namespace, uid = metadata.uid } }
end

--- Reads events one after the other: {type, object}, and {type = "listed"} whenever all objects were told.
local Reader = {}
Reader.__index = Reader

function Reader:tell(type, object) self.ready[#self.ready + 1] = { type = type, object = object } end

function Reader:rest()
  native.sleep(self.pause)
  self.pause = math.min(self.pause * 2, LONGEST_PAUSE)
end

--- What is different from what is known: a list of {type, object}.
local function differences(before, now, found)
  local events = {}
  for key, old in pairs(before) do
    if not now[key] or now[key].uid ~= old.uid then events[#events + 1] = { type = "deleted", object = old.remains } end
  end
  for _, document in ipairs(found) do
    local old = before[key_of(document)]
    if not old or old.uid ~= document.metadata.uid then
      events[#events + 1] = { type = "added", object = document }
    elseif old.version ~= document.metadata.resourceVersion then
      events[#events + 1] = { type = "modified", object = document }
    end
  end
  return events
end

-- Lists all objects, and tells what is different from what is known.
function Reader:list()
  -- Whatever makes it begin anew again and again, the server gets some rest.
  if self.heard and native.now() - self.heard < FIRST_PAUSE then self:rest() end
  local now, found = {}, {}
  local version = objects.collect(self.cluster, self.kind, self.options, function() now, found = {}, {} end,
    function(document)
      found[#found + 1] = document
      now[key_of(document)] = { uid = document.metadata.uid, version = document.metadata.resourceVersion,
        remains = remains_of(document) }
    end)
  if not version or version == "" then
    requests.fail(self.cluster, "invalid", self.kind.name .. " cannot be watched: the server gives them no version")
  end
  local events = differences(self.known, now, found)
  if self.gap or self.is_doubtful and #events > 0 then
    self:tell("gap", { why = self.gap or "the server stopped sending data" })
  end
  for _, event in ipairs(events) do self.ready[#self.ready + 1] = event end
  self:tell("listed")
  self.gap, self.is_doubtful, self.known, self.version, self.heard = nil, false, now, version, native.now()
end

function Reader:begin()
  local path = objects.address(self.cluster, self.kind, self.options) .. requests.query {
    watch = "true", allowWatchBookmarks = "true", timeoutSeconds = LENGTH, resourceVersion = self.version,
    labelSelector = objects.selector(self.options.labels), fieldSelector = self.options.fields,
  }
  self.began = native.now()
  self.stream = requests.send(self.cluster, "follow", self.cluster.wire, path, { timeout = LONGEST_SILENCE })
end

--- Begins anew; `why` is told.
function Reader:lose(why)
  self.stream, self.version, self.gap = nil, nil, self.gap or why
end

function Reader:take(event)
  local object = event.object
  if event.type == "ERROR" then
    if object.code == 410 then return self:lose(object.message or "the watch has expired") end
    requests.fail(self.cluster, "server", "the watch ended: " .. (object.message or object.reason
      or "without a reason"))
  end
  self.version = object.metadata.resourceVersion
  if event.type == "BOOKMARK" then return end
  object.kind, object.apiVersion = object.kind or self.kind.kind, object.apiVersion or kinds.api_version(self.kind)
  documents.hide_values(object)
  local is_deleted = event.type == "DELETED"
  self.known[key_of(object)] = not is_deleted and { uid = object.metadata.uid, version = self.version,
    remains = remains_of(object) } or nil
  self:tell(event.type:lower(), object)
end

--- One step: a list, the begin of a watch, or its next line.
function Reader:step()
  if not self.stream and self.version and native.now() - self.heard > DOUBTFUL then
    self.version, self.is_doubtful = nil, true
  end
  if not self.version then return self:list() end
  if not self.stream then self:begin() end
  local event = self.stream()
  if event then
    self.heard, self.pause = native.now(), FIRST_PAUSE
    return self:take(event)
  end
  self.stream = nil
  if native.now() - self.began < FIRST_PAUSE then self:rest() end  -- a server that ends each watch at once
end

function Reader:next()
  while self.told == #self.ready do
    self.ready, self.told = {}, 0
    local ok, failure = raw_pcall(self.step, self)
    if not ok then
      self.stream = nil  -- a step that failed or was stopped has ended it
      if native.is_stop(failure) or not native.is_error(failure) then raw_error(failure, 0) end
      if failure.code == "k8s.expired" then
        self:lose(failure.message)
      elseif AWAY[failure.code] and self.has_begun then
        self:lose(failure.message)
        self:rest()
      else
        raw_error(failure, 0)
      end
    end
    self.has_begun = true
  end
  self.told = self.told + 1
  local event = self.ready[self.told]
  self.ready[self.told] = false  -- the object may be collected now
  return event
end

--- A reader; reader:next() waits for the next event, however long.
function watch.open(cluster, kind, options)
  return setmetatable({ cluster = cluster, kind = kind, options = options, known = {}, ready = {}, told = 0,
    pause = FIRST_PAUSE }, Reader)
end

return watch
