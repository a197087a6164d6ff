-- The template of an access point's new version: made from the vendor's encrypted one and that of the last
-- installation, and corrected where the vendor's guide says so.
local data = require "data"
local library = require "tianqing.library"
local ops = require "ops"
local paths = require "tianqing.lib.paths"
local site = require "tianqing.site"
local templates = require "tianqing.lib.templates"
local version = require "ops.version"

local M = {}

-- Where the cache of updates is, in the section of the console.
local CDN = "proxy-pp:8083"
-- Its conversion may fail for older versions because of the section s3, which is then taken over.
local OWN_S3 = "10.7.0.0"

-- The paths of all entries with this name in a document: lists of names and positions.
local function places_of(value, name, path, found)
  path, found = path or {}, found or {}
  if type(value) ~= "table" then return found end
  for key, inner in pairs(value) do
    local here = { unpack(path) }
    here[#here + 1] = key
    if key == name then found[#found + 1] = here end
    places_of(inner, name, here, found)
  end
  return found
end

--- The text of the new template with the section s3 of the old one. Each has to have one: which of several is meant,
--- only a person can tell.
function M.with_s3(new, old)
  local from, to = places_of(data.from_yaml(old), "s3"), places_of(data.from_yaml(new), "s3")
  if #from ~= 1 or #to ~= 1 then
    error(("the number of s3 sections is %d in the old template and %d in the new one, so it is unclear which to "
      .. "copy; convert the template by hand, as the vendor's guide says, then resume"):format(#from, #to), 0)
  end
  local document = data.edit_yaml(new)
  document:set(to[1], data.edit_yaml(old):get(from[1]))
  return document:text()
end

-- The paths of the settings darwincdn in the section `web`: the entry with that key, or a map whose `name` it is.
local function cdn_places(value, path, is_in_web, found)
  if type(value) ~= "table" then return found end
  is_in_web = is_in_web or value.name == "web"
  for key, inner in pairs(value) do
    local here = { unpack(path) }
    here[#here + 1] = key
    if is_in_web and key == "darwincdn" and type(inner) ~= "table" then found[#found + 1] = here end
    cdn_places(inner, here, is_in_web or key == "web", found)
  end
  return found
end

--- The text of a template whose section `web` names the right place of the cache of updates.
function M.with_cdn(text)
  local document = data.edit_yaml(text)
  for _, place in ipairs(cdn_places(data.from_yaml(text), {}, false, {})) do
    if document:get(place) ~= CDN then document:set(place, CDN) end
  end
  return document:text()
end

--- Whether `with_cdn` finds the setting.
function M.has_cdn(text) return #cdn_places(data.from_yaml(text), {}, false, {}) > 0 end

-- The guide shows the setting only in a picture, so a template may have it in a form that is not known here.
local function ask_for_cdn(ctx, world, path)
  local is_known = ctx:fact("darwincdn was found", function()
    local text = world.first:text(path)
    -- A plan has no new template yet.
    return text == nil or M.has_cdn(text)
  end)
  if is_known then return end
  ctx:manual("darwincdn", {
    text = ("No darwincdn was found in the section web of %s on %s. Find it there, and set it to %s."):format(path,
      world.first.name, CDN),
    answer = "checked", recheck = false,
  })
end

--- The template of the first installation, whose name has the id of the licence.
local function find_old(ctx, world)
  local found = ctx:fact("old template", function()
    local list = templates.first(world.first, { site.packages .. "/tq_saas", paths.last_plan_client() })
    if #list > 0 then return list end
    -- Refused in here, nothing is recorded, and a resume looks again.
    return ctx:refuse(("%s has no darwin_template_*.yaml in %s/tq_saas or %s"):format(world.first.name, site.packages,
      paths.last_plan_client()))
  end)
  if #found == 1 then return found[1] end
  return ctx:choose("template", {
    text = "There are several templates. Which has the id of this access point's licence?", choices = found,
    assume = found[1],
  })
end

-- Arguments: the new folder, that of the last installation, the one with the new services, the old template.
local CARRY = [[
cd "$1"
cp "$2/deploy-server.db" "$3/template.yaml.enc" ../darwin-client/darwin-client "$4" .
mkdir -p third_party/ansible_inventory
cp "$2"/third_party/ansible_inventory/* third_party/ansible_inventory/
chmod u+x ./*client]]

-- The path of the result; nil: there is none yet.
local function result_of(world, folder)
  local found = templates.of_upgrade(world.first, { folder })
  return found[1]
end

local function convert(world, folder, old, current)
  local command = library:command("commands.convert_template", { TEMPLATE = old:match("[^/]*$") })
  local function call() world.first:run(command, { cwd = folder, repeatable = true }) end
  local _, failure = ops.try(call, { "ssh.exit" })
  if not failure then return end
  if version.compare(current, OWN_S3) >= 0 then error(failure, 0) end
  local old_text = world.first:text(old)
  world.first.ssh:edit(folder .. "/template.yaml", function(text) return M.with_s3(text, old_text) end,
    { sensitive = true, repeatable = true, as_user = world.first.root })
  call()
end

--- Makes the template and returns its path beside the new services. `current`: the version that runs.
function M.make(ctx, world, new, current)
  local where, old = paths.of(new), find_old(ctx, world)
  local clear = where.plan_client .. "/template.yaml"
  ctx:step("take the files of the last installation over", {
    title = "copy the files of the last installation",
    run = function()
      world.first:run({ "sh", "-euc", CARRY, "sh", where.plan_client, paths.last_plan_client(), where.saas, old },
        { repeatable = true })
    end,
  })
  ctx:group("new template", function()
    -- It has passwords in it.
    ctx:cleanup("delete the decrypted template", function()
      world.first:run({ "rm", "-f", clear }, { repeatable = true })
    end)
    ctx:step("decrypt", {
      title = "decrypt the template",
      trust_done = true,
      done = function()
        local there = world.first:exists(clear) or result_of(world, where.plan_client) ~= nil
        return there, there and "it is decrypted" or "it is encrypted"
      end,
      run = function()
        world.first:run({ "sh", "-euc", "umask 077; " .. library:shell_command "commands.decrypt_template" },
          { cwd = where.plan_client, repeatable = true })
      end,
    })
    ctx:step("convert", {
      title = "convert the template to the new version",
      trust_done = true,
      done = function()
        local result = result_of(world, where.plan_client)
        return result ~= nil, result or "there is no result"
      end,
      run = function() convert(world, where.plan_client, old, current) end,
    })
  end)
  local result = ctx:fact("template", function()
    return result_of(world, where.plan_client) or error("there is no new template", 0)
  end, { assume = where.plan_client .. "/darwin_update_template_NEW.yaml" })
  local copy = where.saas .. "/" .. result:match("[^/]*$")
  ctx:step("put it beside the services", {
    title = "copy the new template and darwin-client to " .. where.saas,
    trust_done = true,
    done = function()
      local text = world.first:text(copy)
      if not text then return false, "it is not there" end
      return M.with_cdn(text) == text, copy
    end,
    run = function()
      world.first:run({ "cp", "-p", result, where.plan_client .. "/darwin-client", where.saas }, { repeatable = true })
      world.first.ssh:edit(copy, M.with_cdn, { sensitive = true, repeatable = true, as_user = world.first.root })
    end,
  })
  ask_for_cdn(ctx, world, copy)
  return copy
end

return M
