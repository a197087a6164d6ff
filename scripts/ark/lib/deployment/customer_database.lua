-- The customer's MySQL for the metadata. Aliware 3.1 and later always use it, 3.0 unless the metadata is in a
-- container. The client host is the way to it, since the server may be closed to all but the site.
local mysql = require "mysql"
local ops = require "ops"
local requirements = require "ark.lib.deployment.requirements"
local secret = require "ops.secret"
local survey = require "ark.lib.deployment.survey"
local version = require "ops.version"

local M = {}

local REQUIREMENT = 13

--- The database that ark.properties names: {server, address, port, user, needs_schemas}; nil: the site uses none.
--- `values`: of ark.properties; `address`: that of the server, as a text.
function M.open(client, values, address)
  local is_old = version.compare(values.version, "3.1") < 0
  if is_old and values["metadata in a container"].yes then return nil end
  local port, user = values["metadata port"], values["metadata user"]
  return { address = address, port = port, user = user, needs_schemas = is_old,
    server = mysql.connect { host = address, port = port, user = user, via = client.ssh,
      password = secret.hide(values["metadata password"]) } }
end

--- The login and the address, for messages.
function M.name_of(database) return ("%s at %s:%d"):format(database.user, database.address, database.port) end

--- Logs in, and refuses a server that the platform cannot use. Returns what `survey.ask_database` has seen; nil: the
--- requirement is among the `accepted` ones.
function M.check(ctx, database, accepted)
  if accepted[REQUIREMENT] then return nil end
  return ctx:fact("the customer's database", function()
    local seen = survey.ask_database(database.server)
    local state, problem = requirements.list[REQUIREMENT].look { others = { database = seen } }
    if state == "ok" and not seen.is_read_only then return seen end
    return ctx:refuse(("the customer's database (%s) is not ready: %s. Correct the server or ark.properties, or accept "
      .. "it with --accept %d"):format(M.name_of(database), problem or "it is read-only", REQUIREMENT))
  end)
end

--- Refuses an initialisation whose result could not be checked. `schemas`: the value of --schemas.
function M.require_schemas(ctx, database, schemas)
  if not database or not database.needs_schemas or #schemas > 0 then return end
  ctx:refuse("Aliware 3.0 needs its tables in the customer's database, and the guide does not name them; give the "
    .. "databases that the SQL files of your package create with --schemas")
end

local FILLED = "SELECT DISTINCT LOWER(table_schema) AS name FROM information_schema.tables"

--- Whether each of the schemas has tables, and what was seen.
function M.has_tables(database, schemas)
  local rows, failure = ops.try(function() return database.server:query(FILLED) end, { "mysql.*" })
  if failure then return false, failure.message end
  local is_filled, empty = {}, {}
  for _, row in ipairs(rows) do is_filled[row.name] = true end
  for _, name in ipairs(schemas) do
    if not is_filled[name:lower()] then empty[#empty + 1] = name end
  end
  return #empty == 0, #empty == 0 and "all have tables" or "no table in " .. table.concat(empty, ", ")
end

return M
