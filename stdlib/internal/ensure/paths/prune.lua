-- Finds and deletes what the ready steps of old runs have kept on their targets: backups, and replaced containers.
local native = ...

local fan_out = native.internal("fan_out")
local index = native.internal("journal/index")
local notes = native.internal("journal/notes")
local text = native.internal("front/text")

-- $1 is the directory of the run, and $2 its nonce: another run with the same id may have backups there too.
-- A backup of a directory may contain read-only directories.
local DELETE = [[
if denied "$1"; then fail 1 "Permission denied"; fi
[ -d "$1" ] || exit 0
for backup in "$1/$2"*; do
  [ -e "$backup" ] || continue
  find "$backup" -type d ! -perm -700 -exec chmod u+rwx {} \;
  rm -rf "$backup"
done
[ -n "$(ls -A "$1")" ] || rmdir "$1"
]]

--- One of `login` and `engine` says how to reach it. Neither is set for a backup on this machine.
---@class ensure.Leftover
---@field kind "backup"|"container"
---@field name string  the directory, or the id of the container
---@field nonce string?  the start of the names of the run's backups in that directory; empty in an older run
---@field target string  for people
---@field login table?  see connections.lua
---@field as_user string?
---@field engine table?  see docker/endpoints.lua
---@field no_route string?  why no later attempt can delete it either

---@class ensure.Cleaner
---@field deletes_containers boolean?
---@field runs history.OldRun[]
---@field handles table<string, any>  by their options
---@field unreachable table<string, any>  the error of each such target
---@field needed table<string, true?>?  ids of containers
local Cleaner = {}
Cleaner.__index = Cleaner

local leftovers = {}

---@param login table?
---@return string?
local function no_route_in(login)
  return login and (not login.host and "it was reached through a pod" or no_route_in(login.via)) or nil
end

--- Relative paths start in the directory in which the run began.
---@param login table?  is changed
---@param cwd string?
local function anchor(login, cwd)
  if not login or not cwd then return end
  for _, name in ipairs { "identity", "known_hosts", "config" } do
    local path = login[name]
    if type(path) == "string" and path:find("^[^/~]") and path ~= "none" then login[name] = cwd .. "/" .. path end
  end
  anchor(login.via, cwd)
end

---@param fact table  see backups.lua
---@return ensure.Leftover?
local function backup_of(fact)
  local directory, nonce = fact.path:match("^(/.+/%d[%w._-]+)/(%x*)" .. ("%x"):rep(16) .. "$")
  return directory and { kind = "backup", name = directory, nonce = nonce, target = fact.name or "this machine",
    login = fact.login, as_user = fact.as_user, no_route = no_route_in(fact.login)
      or fact.kind ~= "local" and not fact.login and "the journal has no login for a " .. fact.kind:lower() or nil }
end

--- Journals of earlier releases name the engine only in the subjects of their changes.
---@param fact table  an ensure.ContainerBefore
---@param subject string  of a change of its step
---@return ensure.Leftover
local function container_of(fact, subject)
  local socket = subject:match("^this machine > engine (unix://%S+)")
  local engine = fact.engine or socket and { endpoint = socket }
  return { kind = "container", name = fact.id, target = subject:match("^.- > engine %S+") or subject, engine = engine,
    no_route = not engine and "the journal has no login for its engine" or no_route_in(engine.via) }
end

---@param run table  from native.read_run
---@return ensure.Leftover[]
function leftovers.of_run(run)
  local found, known, subjects, replaced = {}, {}, {}, {}
  local is_fetched = native.fetched_records(run.path) > 0
  for _, change in ipairs(run.changes) do subjects[change.step or ""] = change.subject end
  for _, record in ipairs(run.records) do
    local step, name = notes.step_memory:key_of(record.shard and {} or record)
    local fact = (name == "ops.ensure backup" or name == "container") and native.stored_value(run.path, record.value)
    local one = name == "ops.ensure backup" and backup_of(fact) or name == "image 1" and replaced[step]
    -- The step records "image 1" only if it makes a new container.
    if name == "container" and type(fact) == "table" and type(fact.id) == "string" and subjects[step] then
      replaced[step] = container_of(fact, subjects[step])
    end
    if one and is_fetched then one.no_route = "the logins of a fetched journal are not used" end
    if one and not known[one.target .. one.name] then
      known[one.target .. one.name], found[#found + 1] = true, one
      anchor(one.login or one.engine and one.engine.via, run.start.cwd)
    end
  end
  return found
end

---@param value any
---@return string  equal for equal tables
local function text_of(value)
  if type(value) ~= "table" then return ("%q"):format(tostring(value)) end
  return "{" .. table.concat(text.map(text.keys(value), function(key) return key .. text_of(value[key]) end)) .. "}"
end

---@param options table
---@param connect fun(): any
---@return any
function Cleaner:handle(options, connect)
  local key = text_of(options)
  self.handles[key] = self.handles[key] or connect()
  return self.handles[key]
end

---@param login table
---@return any
function Cleaner:host(login)
  return self:handle(login, function()
    return native.globals.require("ssh").connect { host = login.host, port = login.port, user = login.user,
      key = login.identity, known_hosts = login.known_hosts, host_key = login.fingerprint, options = login.options,
      config = login.config, agent = login.agent, as_user = login.as_user or false,
      as_user_method = login.as_user_method, via = login.via and self:host(login.via) }
  end)
end

--- A container that a rollback has put back can have been replaced again, by a run that stays.
---@param id string
---@return boolean
function Cleaner:is_needed(id)
  if not self.needed then
    local needed, going, since = {}, {}, nil
    for _, run in ipairs(self.runs) do going[run.id], since = true, since and since < run.id and since or run.id end
    local time = since:gsub("^(....)(..)(..)%-(..)(..)(..).*", "%1-%2-%3T%4:%5:%6")
    for _, folder in ipairs(index.changing_runs_since(time)) do
      local ok, run = native.pcall(function() return not going[folder.id] and native.read_run(folder, 0) end)
      if not ok and (not native.is_error(run) or run.code ~= "journal.damaged") then error(run, 0) end
      for _, one in ipairs(ok and run and not run.rolled_back and leftovers.of_run(run) or {}) do
        needed[one.name] = true
      end
    end
    self.needed = needed
  end
  return self.needed[id] == true
end

--- Its volumes stay: the container that has replaced it uses them.
---@param one ensure.Leftover
function Cleaner:delete_container(one)
  local route = one.engine --[[@as table]]
  local container = self:handle(route, function()
    return native.globals.require("docker").connect(route.endpoint, { tls = route.tls, cert_path = route.cert_path,
      ca_file = route.ca_file, cert_file = route.cert_file, key_file = route.identity, verify = route.verify,
      api_version = route.api_version, via = route.via and self:host(route.via) })
  end):find_container(one.name)
  local inspected = container and container:inspect()
  -- With another name, or running, it is in use again.
  local is_kept = inspected and inspected.Name:sub(-17) == ".old-" .. one.name:sub(1, 12)
  if is_kept and not inspected.State.Running and not self:is_needed(one.name) then container:delete() end
end

---@param one ensure.Leftover
function Cleaner:delete_one(one)
  if one.kind == "container" then
    self:delete_container(one)
    return
  end
  local place = one.login and self:host(one.login) or native.globals.require("local")
  native.internal("ensure/target").new(place, { as_user = one.as_user }):change { script = DELETE,
    args = { "prune", one.name, one.nonce }, what = "delete it", timeout = 600 }
end

--- Warns of each one that remains. What is gone already is no failure.
---@param runs history.OldRun[]
---@return table<history.OldRun, true?>  the runs for which another attempt may delete more
function Cleaner:delete(runs)
  local by_target, has_remains = {}, {}
  for _, run in ipairs(runs) do
    for _, one in ipairs(run.leftovers or {}) do
      if one.kind == "backup" or self.deletes_containers then
        by_target[one.target] = text.append(by_target[one.target] or {}, { { one, run } })
      end
    end
  end
  if not next(by_target) then return has_remains end
  fan_out.each(text.keys(by_target), { parallel = 32, on_error = "stop" }, function(target)
    for _, entry in ipairs(by_target[target]) do
      local one, ok, failure = entry[1], false, self.unreachable[target]
      local what = one.kind == "backup" and "the backup " .. one.name or "the old container " .. one.name:sub(1, 12)
      if not one.no_route and not failure then ok, failure = native.pcall(self.delete_one, self, one) end
      if one.no_route then
        native.warn(("%s on %s remains; delete it by hand: %s"):format(what, target, one.no_route))
      elseif not ok then
        if native.is_stop(failure) then error(failure, 0) end
        local object = native.to_error(failure)
        if object.code:find("%.unreachable$") then self.unreachable[target] = failure end
        has_remains[entry[2]] = true
        native.warn(("%s on %s remains: %s"):format(what, target, object.message))
      end
    end
  end)
  return has_remains
end

---@param runs history.OldRun[]  all that are to be deleted
---@param deletes_containers boolean?
---@return ensure.Cleaner
function leftovers.cleaner(runs, deletes_containers)
  return setmetatable({ runs = runs, deletes_containers = deletes_containers, handles = {}, unreachable = {} }, Cleaner)
end

return leftovers
