-- Compares the footprints of two runs: what has the later one done where the other one works?
local native = ...

local places = native.internal("journal/same_place")
local subjects = native.internal("journal/subjects")
local text = native.internal("front/text")

---@class history.Overlap
---@field own history.Footprint
---@field later history.Footprint
---@field aliases history.Aliases
local Overlap = {}
Overlap.__index = Overlap

---@param own history.Footprint
---@param later history.Footprint
---@return history.Overlap
function Overlap.new(own, later)
  return setmetatable({ own = own, later = later, aliases = places.aliases(own, later) }, Overlap)
end

---@param change table
---@return history.Place
local function place_of(change) return places.of(change.subject or "", change) end

--- Returns a function that tells whether a place of the later run is one of these. An unidentified one may be any.
---@param own_places history.Place[]
---@return fun(place: history.Place): boolean
function Overlap:matcher(own_places)
  local known, is_anywhere = {}, false
  for _, place in ipairs(own_places) do
    is_anywhere = is_anywhere or not place.servers[1]
    for _, key in ipairs(self.aliases:keys(place, true)) do known[key] = true end
  end
  -- Runs for different hosts all keep their notes and downloads on the operator's machine, so only equal paths count.
  if self.own.targets[1] and self.later.targets[1] then known[places.THIS_MACHINE] = nil end
  return function(place)
    return is_anywhere or own_places[1] ~= nil and not place.servers[1]
      or text.map(self.aliases:keys(place, false), function(key) return known[key] end)[1] ~= nil
  end
end

---@param run history.Footprint
---@return history.Place[]
local function places_of(run)
  return text.append(text.map(run.targets, places.of_host), text.map(run.changes, place_of))
end

--- True if the later run has very many calls, and none can be at these places. They are not read then.
---@param own_places history.Place[]
---@return boolean
function Overlap:is_large_and_elsewhere(own_places)
  local sample, known = self.later.sample, {}
  if not sample then return false end
  for _, place in ipairs(own_places) do
    for _, key in ipairs(self.aliases:keys(place, true)) do known[key] = true end
    if not place.servers[1] then return false end
  end
  local later_places = text.append(places_of(sample), text.map(sample.subjects, function(one) return one.place end))
  for _, place in ipairs(later_places) do
    if not place.servers[1] then return false end
    if text.map(self.aliases:keys(place, false), function(key) return known[key] end)[1] then return false end
  end
  return true
end

--- The later changes to these subjects of the run.
---@param own_subjects history.Subject[]
---@param rolls_back boolean  an undo may remove a directory that the run has created, with its content
---@param with_unchanged boolean?  a ready step that had nothing to do counts, too
---@return table[]
function Overlap:on_subjects(own_subjects, rolls_back, with_unchanged)
  if self:is_large_and_elsewhere(text.map(own_subjects, function(subject) return subject.place end)) then return {} end
  local by_key, shares_machine = {}, self.own.targets[1] and self.later.targets[1]
  for _, subject in ipairs(own_subjects) do
    for _, key in ipairs(self.aliases:keys(subject.place, true)) do
      by_key[key] = text.append(by_key[key] or {}, { subject })
    end
  end
  ---@param own history.Subject
  ---@param later history.Subject
  ---@return any
  local function meets(own, later)
    if not subjects.overlaps(own.name, later.name) or not places.may_share_port(own.place, later.place) then
      return false
    end
    -- Runs for different hosts share the directories and scratch files of the operator's machine.
    if shares_machine and (own.place.servers[1] or {}).name == places.THIS_MACHINE then
      local function is_written(one) return not one.only_exists and not (one.call and one.call.is_command) end
      return own.name == later.name and is_written(own) and is_written(later)
    end
    -- A step that has only made sure that a directory exists says nothing about the files in it.
    local function is_mere(one) return one.only_exists and (not one.call or one.call.called:find("mkdir$")) end
    local is_removed = rolls_back and own.call and own.call.has_undo
      and not (shares_machine and own.place.kind ~= "host")
    return not (is_mere(later) and subjects.is_within(own.name, later.name))
      and not (is_mere(own) and not is_removed and own.name ~= later.name and subjects.is_within(later.name, own.name))
  end
  return text.unique(text.map(self.later.subjects, function(later)
    for _, key in ipairs((later.call or with_unchanged) and self.aliases:keys(later.place, false) or {}) do
      for _, own in ipairs(by_key[key] or {}) do
        if meets(own, later) then return later.call or { call = later.name, is_unchanged = true } end
      end
    end
  end))
end

--- The later changes on the hosts and servers of the run. A run that shows none may work anywhere.
---@param changes table[]?  only these count, and not the hosts that the later run has locked
---@return table[]
function Overlap:on_servers(changes)
  local own_places = places_of(self.own)
  local matches = own_places[1] and self:matcher(own_places) or function() return true end
  local found = text.map(changes or self.later.changes, function(change)
    return matches(place_of(change)) and change
  end)
  if found[1] or changes or not text.map(text.map(self.later.targets, places.of_host), matches)[1] then return found end
  return { self.later.changes[1] }
end

--- What a command at these places may overwrite: any later change or manual step there.
---@param own_places history.Place[]
---@param host string?  that the command is for; nil: any that the run has locked
---@return table[]
function Overlap:at_places(own_places, host)
  local later, matches = self.later, self:matcher(own_places)
  if not own_places[1] then return {} end
  local found = text.map(later.changes, function(change) return matches(place_of(change)) and change end)
  -- A change on a locked host can take another route, such as a local program.
  local shares_lock = text.any(text.map(later.targets, places.of_host),
    self:matcher(text.append(text.map(host and { host } or self.own.targets, places.of_host), own_places)))
  if shares_lock then text.append(found, later.changes, 1) end
  if later.by_hand and (shares_lock or not later.targets[1]) then table.insert(found, { call = "a manual step" }) end
  return text.unique(found)
end

--- What a rollback cannot compare by subject: the later changes where the `undo` of a command will run. Ready steps
--- have their obstacles, and a handler only follows the undos of its body.
---@return table[]
function Overlap:with_commands()
  return self:at_places(text.map(self.own.calls, function(call)
    return call.is_command and call.has_undo and not call.is_of_handler and place_of(call)
  end))
end

---@param run history.Footprint
---@return history.Place[]
local function remote_hosts(run)
  return text.map(text.append(places_of(run), text.map(run.subjects, function(subject) return subject.place end)),
    function(place) return place.kind == "host" and place end)
end

--- A change of the later run, if that has worked on a remote host of the run. Both are of one procedure.
---@param has_work_left boolean
---@return table[]
function Overlap:on_hosts(has_work_left)
  local own, later = self.own, self.later
  local matches, hosts = self:matcher(remote_hosts(own)), remote_hosts(later)
  -- A run without locks does not show where it has yet to work, but equal parameters lead to the same hosts.
  local is_repetition = has_work_left and hosts[1] and not own.targets[1]
    and native.json_text(own.start.params or {}) == native.json_text(later.start.params or {})
  if not is_repetition and not text.map(hosts, matches)[1] then return {} end
  return { self:on_servers()[1] or later.changes[1] or later.by_hand and { call = "a manual step" } or nil }
end

return Overlap
