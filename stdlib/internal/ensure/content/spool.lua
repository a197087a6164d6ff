-- Writes a stream of any size to a temporary file of this machine, with bounded memory.
local native = ...

local Target = native.internal("ensure/target")
local with_local_reads = native.internal("with_local_reads")
local machine = native.globals.require("local")

---@class ensure.Spool
---@field path string  in a directory that only this user can read
---@field size integer  bytes added so far
---@field parts string[]
---@field written integer
---@field collect_at integer  the size at which garbage is collected next
---@field what string
---@field timeout number
local Spool = {}
Spool.__index = Spool

local BUFFER = 4 * 1024 * 1024

---@param name string  of the file
---@param what string  for errors: "download https://shop.example/agent"
---@param timeout number  of each write
---@return ensure.Spool
function Spool.new(name, what, timeout)
  -- `opshost test` knows this prefix, and uses the real disk for it.
  local path = with_local_reads(machine.temp, { prefix = "opshost-download-" }) .. "/" .. name
  return setmetatable({ path = path, size = 0, parts = {}, written = 0, collect_at = BUFFER, what = what,
    timeout = timeout }, Spool)
end

--- Writes what is buffered, and creates the file if it is missing.
function Spool:flush()
  local here = Target.new(machine, {})
  with_local_reads(here.read, here, { script = 'cat >>"$1"', args = { "spool", self.path }, what = self.what,
    touches = self.path, stdin = table.concat(self.parts), timeout = self.timeout })
  self.parts, self.written = {}, self.size
  if self.size < self.collect_at then return end
  -- The incremental collector falls behind large strings, and does not count the copy that a command has as its stdin.
  -- A collection takes time in proportion to the heap, so a large heap gets fewer.
  collectgarbage()
  self.collect_at = self.size + collectgarbage("count") * 1024 / 8
end

---@param bytes string
function Spool:add(bytes)
  self.parts[#self.parts + 1], self.size = bytes, self.size + #bytes
  if self.size - self.written >= BUFFER then self:flush() end
end

return Spool
