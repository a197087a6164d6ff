-- Licences in an upgrade. Version 2.5.6 has a new kind, so the folder keys/ is left behind only on the way to it.
-- Source: the vendor's service-license.md.
local machine = require "local"
local packages = require "hotdb.lib.package"
local precondition = require "hotdb.lib.precondition"
local site = require "hotdb.site"

local M = {}

---@alias hotdb.Licence {valid: boolean, nodes: integer, databases: integer?, seconds: integer?}

--- A state from `hotdb.lib.snapshot`.
---@class hotdb.LicenceState
---@field name string
---@field version string
---@field licence hotdb.Licence? nil: the node is switched off
---@field data_nodes integer
---@field databases integer? nil: no node serves

local DAY = 86400

--- Whether licences of one version also work in the other.
---@param from string
---@param to string
---@return boolean
function M.is_kept(from, to) return packages.has("own_licence", from) == packages.has("own_licence", to) end

---@param nodes integer
---@param databases integer?
---@return string
local function size_text(nodes, databases)
  return ("%d data nodes%s"):format(nodes, databases and (" and %d logical databases"):format(databases) or "")
end

---@param seconds integer? from now
---@return string
local function end_text(seconds)
  return seconds and "expires on " .. os.date("!%Y-%m-%d", os.time() + seconds) or "does not expire"
end

--- A node with a licence that is too small starts, but refuses all SQL.
---@param licence hotdb.Licence
---@param state hotdb.LicenceState
---@return boolean
---@return string seen
function M.is_enough(licence, state)
  if not licence.valid or (licence.seconds or 0) < 0 then return false, "the licence is not valid" end
  local databases = licence.databases and state.databases
  return licence.nodes >= state.data_nodes and (not databases or licence.databases >= databases),
    ("the licence allows %s; the site has %s"):format(size_text(licence.nodes, licence.databases),
      size_text(state.data_nodes, databases))
end

--- Refuses an upgrade after which a node would lack a licence. The content of `files` is checked only after the start.
---@param ctx any
---@param state hotdb.LicenceState
---@param to string
---@param files string[] of --licence
function M.check(ctx, state, to, files)
  for _, path in ipairs(files) do
    precondition.check(ctx, "the files of --licence exist", machine.exists(path) ~= nil, path .. " does not exist")
  end
  local licence, advice = state.licence, "Give a new one with --licence"
  if not M.is_kept(state.version, to) then
    licence = { valid = true, nodes = site.trial_licence.nodes, databases = site.trial_licence.databases }
    advice = "That is the trial licence of the new version; request one with hotdb.licence_request, and give it with "
      .. "--licence"
  end
  if #files > 0 or not licence then return end
  local is_enough, seen = M.is_enough(licence, state)
  precondition.check(ctx, "the licence of the new version is enough for " .. state.name, is_enough,
    seen .. ". " .. advice)
end

--- A node's line on the page to sign.
---@param state hotdb.LicenceState
---@param to string
---@param files string[] of --licence
---@return string
function M.of_node(state, to, files)
  local licence, trial = state.licence, site.trial_licence
  local is_kept = M.is_kept(state.version, to)
  local text = state.name .. (is_kept and ": keys/ is kept" or ": the old licence does not work in the new version")
  if #files > 0 then return ("%s; added to keys/: %s"):format(text, table.concat(files, ", ")) end
  if not is_kept then
    return ("%s. The TRIAL licence allows %s for %d days. If it starts today, it %s; then the node refuses all SQL. "
      .. "Request a licence with hotdb.licence_request"):format(text, size_text(trial.nodes, trial.databases),
      trial.days, end_text(trial.days * DAY))
  end
  if not licence then return text end
  return ("%s; the licence allows %s and %s"):format(text, size_text(licence.nodes, licence.databases),
    end_text(licence.seconds))
end

--- The platform's lines on the page to sign.
---@param from string
---@param to string
---@return string
function M.of_platform(from, to)
  local text = M.is_kept(from, to) and "keys/ is kept, if it exists"
    or "keys/ stays in the old folder, because its licences do not work in the new version"
  if not packages.has("own_licence", to) then return text end
  return text .. "\nThe package may add a trial CPU licence to keys/, which has priority over the licences of the "
    .. "compute nodes. If they have their own, delete it after the upgrade"
end

return M
