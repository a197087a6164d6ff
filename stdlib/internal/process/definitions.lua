-- The definitions that procedure.define has got, and the hosts in their parameters.
local native = ...

local frames = native.internal("process/frame")
local params = native.internal("library/params")
local text = native.internal("front/text")

--- The fields of procedure.define, and these.
---@class procedure.Definition
---@field [string] any
---@field name string?  its absolute path, or its name for `require`
---@field makes_changes boolean?  only for the procedure of the run itself
---@field has_old_rules boolean?  it stands in for the script of an old run (rollback/old_run.lua)
---@field recorded_targets string[]?  of that run

local definitions = {
  ---@type table  the `ctx` of all procedures; ops.procedure sets it
  context = nil,
}

---@type table<table, procedure.Definition>
local by_procedure = setmetatable({}, { __mode = "k" })

---@param procedure table
---@param definition procedure.Definition
function definitions.keep(procedure, definition) by_procedure[procedure] = definition end

--- The definition of the procedure that a file returned; sets its name.
---@param procedure any
---@param name string
---@return procedure.Definition
function definitions.of(procedure, name)
  if not native.is_procedure(procedure) then
    frames.fail("usage.procedure", '"' .. tostring(name) .. '" is not a procedure: its file returns '
      .. (procedure == true and "nothing" or type(procedure)) .. ", not procedure.define{...}")
  end
  local definition = by_procedure[procedure]
  definition.name = definition.name or name
  return definition
end

---@param definition procedure.Definition
---@return boolean
function definitions.makes_changes(definition)
  for _, effect in pairs(definition.uses) do
    if effect ~= "observe" then return true end
  end
  return false
end

--- The hosts in the parameters, in the order of the flags. Two parameters may name the same host.
---@param definition procedure.Definition
---@param p table
---@return { name: string, flag: string, param: table }[]
function definitions.hosts(definition, p)
  local hosts = {}
  for _, name in ipairs(params.names(definition)) do
    local param = definition.params[name]
    for _, host in ipairs(param.kind == "host" and { p[name] } or param.kind == "hosts" and p[name] or {}) do
      table.insert(hosts, { name = host, flag = params.flag(name), param = param })
    end
  end
  return hosts
end

--- The hosts that a run locks.
---@param definition procedure.Definition
---@param p table
---@param as_locks boolean?  the names of their locks instead
---@return string[]
function definitions.targets(definition, p, as_locks)
  if definition.recorded_targets then return definition.recorded_targets end
  if not definitions.makes_changes(definition) then return {} end
  local targets = text.unique(text.map(definitions.hosts(definition, p), function(host)
    if host.param.lock == false then return nil end
    local word = as_locks and host.param.kind == "host" and host.param.lock_as and host.param.lock_as(p)
    -- "root@web1:22" and "web1" are one host.
    local name = definition.uses.ssh and native.internal("host_name").split(host.name) or host.name
    return word and ("%s on %s"):format(word, name) or name
  end))
  table.sort(targets)
  return targets
end

--- The data for `opshost describe`.
---@param procedure any
---@param name string
---@return table
function definitions.describe(procedure, name)
  local definition = definitions.of(procedure, name)
  return { name = definition.name, summary = definition.summary, source = definition.source, uses = definition.uses,
    on_failure = definition.on_failure, params = params.describe(definition) }
end

return definitions
