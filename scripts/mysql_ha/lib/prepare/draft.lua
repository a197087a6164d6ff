-- The changes of mysql_ha.prepare while its rules collect them: the questions, and the options of each server. No I/O.
local keys, list, merge = require("ops.table").keys, require "ops.list", require("ops.table").merge
local option_files, options = require "mysql_ha.lib.prepare.option_files", require "mysql_ha.lib.prepare.options"

---@class mysql_ha.Draft
---@field site mysql_ha.Site
---@field settings table
---@field request mysql_ha.Preparation
---@field changes mysql_ha.Changes
---@field setups table<string, mysql_ha.Setup>
---@field members table<string, mysql_ha.Member>
---@field primary mysql_ha.Setup
---@field servers mysql_ha.Setup[]  the primary, then each source before its replicas
---@field again string  the command of this procedure
---@field unstored table<string, table<string, string>>  the options that each server's operator has to add
---@field reasons table<string, string>  why
---@field restart_by_hand table<string, boolean>
---@field removes_filters boolean?
---@field boots_read_only boolean  the operator agrees, or nobody had to be asked
---@field is_supported boolean  after the run, all servers but perhaps the primary log everything with GTIDs
local Draft = {}
Draft.__index = Draft

---@param fn fun(setup: mysql_ha.Setup, member: mysql_ha.Member): any
---@return mysql_ha.Setup[]
function Draft:where(fn)
  return list.filter(self.servers, function(setup) return fn(setup, self.members[setup.name]) and true or false end)
end

---@param question mysql_ha.Question
---@return string  the answer
function Draft:ask(question)
  local answer = self.request.answers[question.name]
  if not answer then table.insert(self.changes.questions, question) end
  return answer or question.choices[1]
end

--- Asks for a change that an application can notice. --yes does not answer.
---@param name string
---@param verb string
---@param text string
---@param otherwise string  what remains without the change
---@return boolean
function Draft:agrees(name, verb, text, otherwise)
  if self:ask { name = name, text = text, choices = { verb, "skip" } } == verb then return true end
  table.insert(self.changes.remaining, otherwise)
  return false
end

--- Why opshost cannot store these options for a server; nil: it can.
---@param setup mysql_ha.Setup
---@param wanted table<string, string>
---@return string?
local function why_not_stored(setup, wanted)
  if not next(wanted) then return nil end
  local files = setup.files
  local fixed = files and list.filter(keys(wanted), function(name) return files.fixed[name] ~= nil end)[1]
  return not files and setup.why_no_files or files and files.obstacle
    or fixed and "its command line sets " .. fixed or nil
end

--- Stores options for a server's next start, or prints them.
---@param setup mysql_ha.Setup
---@param wanted table<string, string>
---@return boolean  false: they are left to the operator
function Draft:store(setup, wanted)
  for _, name in ipairs(keys(wanted)) do
    local persisted = (setup.persisted or {})[name]
    if persisted and not option_files.equal(persisted, wanted[name]) then
      table.insert(self.changes.resets, { server = setup.name, name = name })
    end
  end
  local why = why_not_stored(setup, wanted)
  local target = why and self.unstored or self.changes.options
  target[setup.name] = merge(target[setup.name] or {}, wanted)
  self.reasons[setup.name] = why or self.reasons[setup.name]
  return not why
end

--- Whether opshost can restart a server with these further options. If not, the reason remains.
---@param setup mysql_ha.Setup
---@param wanted table<string, string>
---@return boolean
function Draft:can_restart(setup, wanted)
  -- The replicas behind a filter are marked only if the run removes it on purpose.
  if self.members[setup.name].filter and not self.removes_filters
    and not (setup.files and option_files.have_filter(setup.files.values)) then
    table.insert(self.changes.remaining, ("%s has to restart, which would remove its filter. Add that to its options, "
      .. "or let `%s` remove it"):format(setup.name, self.again))
    return false
  end
  local is_stored = self:store(setup, options.not_stored(setup, wanted))
  if not setup.can_restart then self.restart_by_hand[setup.name] = true end
  -- A restart empties MEMORY tables, and the server logs that as an errant transaction.
  if setup.memory[1] then
    table.insert(self.changes.remaining, ("%s has to restart, which would empty %s. Convert MEMORY tables on %s with "
      .. "ALTER TABLE ... ENGINE = InnoDB, then run `%s`"):format(setup.name, table.concat(setup.memory, ", "),
      self.primary.name, self.again))
  end
  local boots_read_only = self.boots_read_only and not why_not_stored(setup, options.for_boot(setup))
  return is_stored and setup.can_restart and not setup.memory[1] and (setup == self.primary or boots_read_only)
end

--- What opshost cannot store is printed.
function Draft:print_unstored()
  for _, setup in ipairs(self.servers) do
    local wanted = merge(self.unstored[setup.name] or {}, {})
    if next(wanted) and not setup.files then wanted = merge(wanted, options.for_boot(setup)) end
    if next(wanted) then
      table.insert(self.changes.remaining, ("opshost cannot store the options of %s, because %s. Add them under "
        .. "[mysqld]%s, then run `%s`: %s"):format(setup.name, self.reasons[setup.name],
        self.restart_by_hand[setup.name] and ", restart the server" or "", self.again,
        table.concat(option_files.lines(options.for_file(setup, wanted, self.primary)), ", ")))
    end
  end
end

---@param name string
function Draft:add_in_order(name)
  table.insert(self.servers, self.setups[name])
  table.insert(self.changes.order, name)
  for _, member in ipairs(self.site.cluster.members) do
    if self.changes.sources[member.name] == name and member.name ~= self.changes.primary then
      self:add_in_order(member.name)
    end
  end
end

---@param site mysql_ha.Site
---@param settings table
---@param request mysql_ha.Preparation
---@param primary string
---@return mysql_ha.Draft
return function(site, settings, request, primary)
  local changes = { questions = {}, primary = primary, order = {}, sources = {}, statements = {}, close = {},
    options = {}, resets = {}, restarts = {}, modes = {}, positions = {}, variables = {}, acknowledge = false,
    keepalived = {}, unfilter = {}, rebuilds = {}, remaining = {} }
  local draft = setmetatable({ site = site, settings = settings, request = request, changes = changes, setups = {},
    members = {}, servers = {}, unstored = {}, reasons = {}, restart_by_hand = {}, is_supported = true,
    again = "opshost run mysql_ha.prepare" .. site.cluster.selection
      .. (request.replica_timeout and (" --replica-timeout %ds"):format(request.replica_timeout) or "") }, Draft)
  for i, member in ipairs(site.cluster.members) do
    draft.members[member.name], draft.setups[member.name] = member, site.servers[i]
    changes.sources[member.name] = member.replica and member.replica.source
  end
  draft.primary = draft.setups[primary]
  draft:add_in_order(primary)
  return draft
end
