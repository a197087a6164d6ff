-- What has to be so after an upgrade, before a person looks at the console.
local http = require "http"
local installed = require "tianqing.lib.installed"
local ops = require "ops"
local site = require "tianqing.site"
local versions = require "tianqing.lib.versions"
local workloads = require "tianqing.lib.workloads"

local M = {}

-- The old version that a workload has an image of, or nil. Where `from` is not known, all but the new one are old.
local function old_version(one, from)
  for _, version in ipairs((installed.from_images { one })) do
    if version == from or not from and version ~= versions.target then return version end
  end
  return nil
end

-- Each upgrade deletes it.
local OLD_SABRE = workloads.name { kind = "deployment", name = site.deployments.old_sabre[1],
  namespace = site.deployments.old_sabre[2] }

-- The workloads of before that are gone, and those with an image of the old version, as a list of texts.
local function left_behind(before, now, from)
  local texts, known = {}, site.left_behind or {}
  for _, row in ipairs(workloads.compare(before, now)) do
    if row.change == "gone" and row.workload ~= OLD_SABRE and not known[row.workload] then
      texts[#texts + 1] = row.workload .. " is gone"
    end
  end
  for _, one in ipairs(now) do
    local name, version = workloads.name(one), old_version(one, from)
    if version and not known[name] then
      texts[#texts + 1] = ("%s still has an image of version %s"):format(name, version)
    end
  end
  return texts
end

-- How many workloads of before have another image now.
local function count_changed(before, now)
  local count, last = 0, nil
  for _, row in ipairs(workloads.compare(before, now)) do
    if row.change:find("^image of ") and row.workload ~= last then count, last = count + 1, row.workload end
  end
  return count
end

local function has_new_version(now) return select(2, installed.from_images(now))[versions.target] ~= nil end

--- Whether every workload of before is there, those of before and the new ones run, and none has an image of the old
--- version.
function M.look_at_workloads(world, before, from)
  local now = workloads.read(world.cluster)
  local broken = workloads.broken(before, now)
  if #broken > 0 then return false, table.concat(broken, "; ") end
  if #before > 0 and not has_new_version(now) and count_changed(before, now) == 0 then
    return false, "no image has changed, and none names the new version"
  end
  local left = left_behind(before, now, from)
  if #left == 0 then return true, ("%d workloads"):format(#now) end
  return false, table.concat(left, "; ") .. "; if this is expected for the new version, name them in left_behind of "
    .. "tianqing.site, and resume"
end

--- "3 of 5": the workloads with a new image, if no image names the new version; else false.
function M.changed_without_version(world, before)
  local now = workloads.read(world.cluster)
  return not has_new_version(now) and ("%d of %d"):format(count_changed(before, now), #before)
end

--- Whether the page of the console answers, seen from the first application server.
function M.look_at_page(world)
  local answer, failure = ops.try(function()
    return http.get(site.web, { via = world.first.ssh, proxy = "none", follow = false, accept = "any", verify = false,
      timeout = "10s" })
  end, { "http.*" })
  if failure then return false, failure.message end
  return answer.status < 500, ("%s answers with status %d"):format(site.web, answer.status)
end

return M
