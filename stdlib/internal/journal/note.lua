-- Writes and reads one kind of note in a journal; notes.lua declares them.
--
-- A record has the note's name as its `owner`, so the records of two notes never meet, even if their paths are equal.
-- Records of 0.7.0 and before have no owner: they belong to each note whose path they match.
local native = ...

local text = native.internal("front/text")

--- The fields of a `fact` or `mark` record. Its number is `record` in this run, and `n` in a stored run.
---@alias notes.Record table<string, any>

--- A note with a key, in the journal of this process unless a method takes a stored run.
---@class notes.Entry
---@field note notes.Note
---@field path string
local Entry = {}
Entry.__index = Entry

---@return notes.Record?  the last one
function Entry:read() return native.recorded(self.note.kind, self.path, self.note.name) end

---@return any  nil: not recorded
function Entry:value()
  local record = self:read()
  return record and record.value
end

---@private
---@param fields table?
---@return table
function Entry:with(fields)
  fields = fields or {}
  fields.path, fields.owner = self.path, self.note.name
  return fields
end

--- The record becomes durable with the next durable one.
---@param fields table?
---@param is_end boolean?  it may use the space that the journal reserves for the end of a run
function Entry:append(fields, is_end) native.append(self.note.kind, self:with(fields), is_end) end

--- Appends a note that has no fields: it only exists or not.
---@param is_end boolean?
function Entry:set(is_end) self:append({ value = self.note.kind == "fact" or nil }, is_end) end

--- Waits until the record is durable.
---@param fields table?
---@param is_end boolean?
function Entry:record(fields, is_end) native.record(self.note.kind, self:with(fields), is_end) end

--- The same for a `value` of any size.
---@param value any
---@param is_end boolean?
---@return any  the value as it was recorded
function Entry:record_value(value, is_end) return native.record_value(self.note.kind, self:with(), value, is_end) end

--- The same for a value of the script, whose records and rows keep their shapes.
---@param value any
---@param may_sync_later boolean?  a resume without this record only repeats what may be repeated
---@return any
function Entry:record_with_shapes(value, may_sync_later)
  return native.internal("shapes").record(self.note.kind, self:with(), value, false, may_sync_later)
end

--- The same for an error with its long texts.
---@param failure any
---@param is_end boolean?
function Entry:record_failure(failure, is_end) native.record_failure(self.note.kind, self:with(), failure, is_end) end

---@type table<history.Run, table<string, notes.Record[]>>
local records_by_path = setmetatable({}, { __mode = "k" })

--- Its records in a stored run, oldest first.
---@param run history.Run
---@return notes.Record[]
function Entry:all_in(run)
  if not records_by_path[run] then
    local by_path = {}
    for _, record in ipairs(run:records_of("fact", "mark")) do
      by_path[record.path] = text.append(by_path[record.path] or {}, { record })
    end
    records_by_path[run] = by_path
  end
  return text.map(records_by_path[run][self.path] or {}, function(record) return self.note:owns(record) and record end)
end

---@param run history.Run
---@return notes.Record?
function Entry:last_in(run) return table.remove(self:all_in(run)) end

--- Call it with the parts of a key to get an entry.
---@class notes.Note
---@field kind "fact"|"mark"
---@field name string
---@field template string  its path, with "<...>" for each part of the key
---@field encode (fun(...: any): ...)?  turns a key into these parts
---@field private format string?
---@field private pattern string?
---@overload fun(...: any): notes.Entry
local Note = {}
Note.__index = Note

---@param ... any  the key
---@return notes.Entry
function Note:__call(...)
  self.format = self.format or self.template:gsub("<.->", "%%s")
  local path = self.encode and self.format:format(self.encode(...)) or self.format:format(...)
  return setmetatable({ note = self, path = path }, Entry)
end

---@return string  what its paths begin with
function Note:start() return self.template:match("^[^<]*") end

--- True if a record of a stored run is of this note, or has no owner.
---@param record notes.Record
---@return boolean
function Note:owns(record) return record.k == self.kind and (record.owner or self.name) == self.name end

--- The parts of the key in a record of a stored run; the whole path if the note has no key.
---@param record notes.Record
---@return string? ...  nil: it is not of this note
function Note:key_of(record)
  if not self:owns(record) then return nil end
  self.pattern = self.pattern or ("^" .. self.template:gsub("[^%w<> ]", "%%%0"):gsub("<.->", "(.*)") .. "$")
  return record.path:match(self.pattern)
end

--- Calls `fn` for each of its records in a stored run, oldest first.
---@generic T
---@param run history.Run
---@param fn fun(key: string, record: notes.Record): T?  gets the first part of the key
---@return T[]  the results that are neither nil nor false
function Note:map(run, fn)
  return text.map(run.records, function(record)
    local key = self:key_of(record)
    return key and fn(key, record)
  end)
end

---@param run history.Run
---@return string[]  the first part of each key
function Note:keys_in(run) return self:map(run, function(key) return key end) end

--- The last value for each key in a stored run, in the order of the paths.
---@param run history.Run
---@return any[]
function Note:values_in(run)
  local latest = {}
  self:map(run, function(_, record) latest[record.path] = record.value end)
  return text.map(text.keys(latest), function(path) return native.stored_value(run.path, latest[path]) end)
end

return Note
