-- opshost run mysql_ha.verify [--servers HOSTS] [--databases A,B | --tables DB.A,DB.B] [--chunk-rows N] [--json]:
-- compares the rows of the replicas with the primary's. Exit code 2: something differs, or was not compared.
local data, list, ops = require "data", require "ops.list", require "ops"
local compare, groups = require "mysql_ha.lib.verify.comparison", require "mysql_ha.lib.group"
local donors = require "mysql_ha.lib.seed.donors"
local printable = require("mysql_ha.lib.report").printable

local USAGE = "use [--servers HOSTS] [--databases A,B | --tables DB.A,DB.B] [--chunk-rows N] [--json]"

local given = require "mysql_ha.lib.flags"(ops.args, { "servers", "databases", "tables", "chunk-rows" }, USAGE)

---@param text string?
---@return string[]?
local function split(text)
  local names = {}
  for name in (text and text .. "," or ""):gmatch("([^,]*),") do names[#names + 1] = name end
  return text and names
end

local is_json = list.contains(ops.args, "--json")
local scope = { databases = split(given.databases), tables = split(given.tables),
  on_lag = function(seen) if not is_json then print(seen .. "; waiting") end end,
  chunk_rows = tonumber((given["chunk-rows"] or "10000"):match("^[1-9]%d?%d?%d?%d?%d?$") or "") }
if not scope.chunk_rows then error("--chunk-rows takes a number from 1 to 999999", 0) end
if scope.tables and scope.databases then error("--databases and --tables exclude each other; " .. USAGE, 0) end
scope.databases = scope.databases or scope.tables and list.map(scope.tables, function(name)
  return name:match("^([^.]+)%.") or error(("name the table %q as DATABASE.TABLE"):format(name), 0)
end)

local group = groups.of_arguments(given.servers and { "--servers", given.servers } or {})
local result = compare(group, scope)

-- Without --from, a rebuild may copy a replica that has the same damage, or damage in a table that was not compared.
local different = list.filter(result.replicas, function(replica) return replica.different[1] ~= nil end)
local donor = different[1] and not scope.databases and donors.verified(group:survey(), result) or result.primary
for _, replica in ipairs(different) do
  replica.rebuild = group:command(("rebuild --target %s --from %s"):format(replica.name, donor))
end

---@param replica mysql_ha.ReplicaResult
local function show(replica)
  local verdict = replica.different[1] and "differs from" or replica.not_compared[1] and "is not fully compared with"
    or "is equal to"
  print(("%s %s %s: %d of %d tables are equal, with %d rows"):format(replica.name, verdict, result.primary,
    replica.equal, result.tables, replica.rows))
  for _, one in ipairs(replica.different) do
    print(printable(("- %s: %s%s"):format(one.table, one.text,
      (one.chunks or 0) > 1 and ("; %d chunks differ"):format(one.chunks) or "")))
  end
  for _, one in ipairs(replica.not_compared) do
    print(printable(("- not compared: %s%s"):format(one.table and one.table .. ": " or "", one.text)))
  end
  if replica.different[1] then
    print(("If the data of %s is right, replace that of %s with `%s`"):format(result.primary, replica.name,
      replica.rebuild))
  end
end

if is_json then
  print(data.to_json(result))
else
  for _, replica in ipairs(result.replicas) do show(replica) end
end
if not result.equal then os.exit(2) end
