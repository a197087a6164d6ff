-- The build of a compute node. Its manager port reports only "2.5.3", so the build date comes from the package that has
-- the node's files, or from --from.
local installed = require "hotdb.lib.installed"
local package_file = require "hotdb.lib.package_file"
local packages = require "hotdb.lib.package"
local program = require "hotdb.lib.program"
local version = require "ops.version"

local M = {}

--- A state from `hotdb.lib.snapshot`.
---@class hotdb.BuildState
---@field name string
---@field version string as the node reports it
---@field build string? the version with a build date from another source
---@field has_files boolean? whether its files are those of the new package; nil: unknown

---@param node any
---@param numbers string
---@param package any
---@param p {old_package: string?, from: string?}
---@return string?
local function find_date(node, numbers, package, p)
  local old = p.old_package and package_file.open(p.old_package)
  if not (old and installed.is(node, old)) then old = installed.find_package(node, package, numbers) end
  if old and old.build_date then return old.build_date end
  return p.from and packages.numbers(p.from) == numbers and version.parse(p.from).build_date or nil
end

--- Adds `build` and `has_files` to a node's state. Call it before the state is recorded.
---@param node any
---@param state hotdb.BuildState
---@param package any the new one
---@param p {old_package: string?, from: string?}
function M.identify(node, state, package, p)
  local numbers = packages.numbers(state.version)
  if numbers == packages.numbers(package.version) then state.has_files = installed.is(node, package) end
  if version.parse(state.version).build_date then return end
  local date = package.build_date
  if not state.has_files then date = find_date(node, numbers, package, p) end
  state.build = date and numbers .. "-" .. date
end

--- A node's version, with its build date if that is known.
---@param state hotdb.BuildState
---@return string
function M.of(state) return state.build or state.version end

--- Whether a node has the build of a package; nil: only a person knows.
---@param state hotdb.BuildState
---@param package any
---@return boolean?
function M.matches(state, package)
  if not program.is_same_version(M.of(state), package.version) then return false end
  return state.has_files or program.is_same_build(M.of(state), package.version) or nil
end

--- Whether a node needs no upgrade. Asks if that is unknown.
---@param ctx any
---@param state hotdb.BuildState
---@param package any
---@return boolean
function M.is_upgraded(ctx, state, package)
  local matches = M.matches(state, package)
  if matches ~= nil then return matches end
  local differs = state.has_files == false
  local answer = ctx:choose("build on " .. state.name, {
    text = ("%s has version %s, and no build date shows whether %s is newer%s. Is it the same build (same), or should "
      .. "the package replace it (other)?"):format(state.name, M.of(state), package.name,
      differs and "; their files differ" or ""),
    choices = { "same", "other" },
    assume = differs and "other" or "same",
  })
  -- From here on, `matches` agrees with the answer.
  state.has_files = answer == "same" or state.has_files
  return answer == "same"
end

return M
