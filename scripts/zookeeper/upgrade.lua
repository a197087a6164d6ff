-- opshost plan zookeeper.upgrade --version 3.8.4 --archive apache-zookeeper-3.8.4-bin.tar.gz
-- opshost plan zookeeper.upgrade --version 3.8.0 --packages zookeeper,libzookeeper-java --package-version 3.8.0-11
local ensure, list, procedure = require "ops.ensure", require "ops.list", require "ops.procedure"
local version = require "ops.version"
local files, group = require "zookeeper.lib.files", require "zookeeper.lib.group"
local health, layout = require "zookeeper.lib.health", require "zookeeper.lib.layout"
local releases, rolling = require "zookeeper.lib.releases", require "zookeeper.lib.rolling"
local param, settings = procedure.param, require("zookeeper.library").settings

---@param text string
---@return string
local function series(text) return text:match("^%d+%.%d+") end

---@param ctx ops.procedure.Context
---@param turn zookeeper.Turn
---@param new string
local function check_versions(ctx, turn, new)
  local old = turn.version or ctx:refuse(turn.name .. " does not report its version")
  ---@cast old -nil
  if version.compare(series(new), series(old)) < 0 then
    ctx:refuse(("%s runs %s, and %s may not be able to read its data. To return to an older version, roll back the "
      .. "upgrade"):format(turn.name, old, new))
  end
  if version.fits(old, "< 3.4.6") and version.fits(new, ">= 3.5") then
    ctx:refuse(("%s runs %s, which cannot elect a leader with %s. Upgrade to 3.4.14 first"):format(turn.name, old, new))
  end
end

--- Unpacks the archive on all members, before any of them stops.
---@param ctx ops.procedure.Context
---@param ensemble zookeeper.Group
---@param p table
---@param release string
local function unpack_archive(ctx, ensemble, p, release)
  ctx:group("unpack", function()
    ctx:each(list.map(ensemble.members, function(member) return member.name end), {}, function(name)
      local member = assert(ensemble:get(name))
      ctx:require("the link can be switched", function() return releases.can_switch(member) end)
      ensure.on(ctx, member.host):archive(p.url or p.archive, release, { strip = 1, sha256 = p.sha256 })
      ctx:require("the archive has the server", function()
        local jar = ("zookeeper-%s*.jar"):format(p.version)
        local found = member.host:read({ "find", release, "-name", jar }, { accept = { 0, 1 } }).stdout
        return found ~= "", found:match("[^\n]+") or ("no %s; use the archive with -bin in its name"):format(jar)
      end)
    end)
  end)
end

return procedure.define {
  summary = "Upgrade the members one at a time, from an archive or from packages",
  command_timeout = "60s",
  forbid_skips = "the ensemble could lose its quorum",
  params = {
    servers = group.PARAM, set = rolling.SET, unset = rolling.UNSET,
    version = param.string { doc = "the version that the servers report afterwards, such as 3.8.4" },
    archive = param.path { optional = true, doc = "the binary release, a tar file of this machine" },
    url = param.string { optional = true, doc = "the address of that file instead; needs --sha256" },
    sha256 = param.string { optional = true, doc = "the checksum of the file at --url" },
    packages = param.strings { optional = true,
      doc = "names of packages, or absolute paths of local .deb or .rpm files" },
    package_version = param.string { optional = true,
      doc = "the version of the named packages, as apt or dnf prints it" },
  },
  uses = { ssh = "change", zk = "observe", http = "observe" },
  run = function(ctx, p)
    -- The safety checks parse the files and the answers of these versions, and could misjudge those of another one.
    if not p.version:find("^3%.[4-9]%.%d+$") then
      ctx:refuse("--version takes a version from 3.4.0 to 3.9.x", p.version)
    end
    if (p.archive and 1 or 0) + (p.url and 1 or 0) + (p.packages and 1 or 0) ~= 1 then
      ctx:refuse("give exactly one of --archive, --url and --packages")
    end
    if p.url and not p.sha256 then ctx:refuse("--url needs --sha256") end
    if p.packages and not p.package_version and not p.packages[1]:find("^/") then
      ctx:refuse("--packages takes names with --package-version, or absolute paths of package files", p.packages[1])
    end
    local edit, release = rolling.edits(ctx, p), settings.link .. "-" .. p.version
    local ensemble = layout.require(ctx, group.open(p.servers), { edits = p.set ~= nil or p.unset ~= nil })
    rolling.keep_tls_port(ctx, ensemble, p)
    for _, member in ipairs(ensemble.members) do
      if member.container then
        ctx:refuse(("%s runs in a container, whose version comes from its image. Replace one container at a time, and"
          .. " check `%s` after each"):format(member.name, ensemble:command("status")))
      end
    end
    local turns = rolling.turns(ctx, ensemble)
    for _, turn in ipairs(turns) do check_versions(ctx, turn, p.version) end
    if not p.packages then unpack_archive(ctx, ensemble, p, release) end

    local function change(member, turn)
      local on = ensure.on(ctx, member.host)
      -- 3.4 runs on logs alone, and later versions refuse them. With snapshot.trust.empty some versions lose the data
      -- or never write a snapshot, so the member gets one from the leader instead.
      local lacks_snapshot = series(turn.version) == "3.4" and series(p.version) ~= "3.4"
        and ctx:fact("lacks a snapshot", function() return files.list(member, "snapshot")[1] == nil end)
      local old = lacks_snapshot and files.name_for_old(ctx, { member })
      -- A plan cannot show the edit of a copy that does not exist yet, so the edit comes first.
      local is_copied = not p.packages and releases.has_configuration(member)
      if is_copied then
        edit(member)
        releases.copy_configuration(ctx, member, release)
      end
      if p.packages then
        on:package(p.packages, { version = p.package_version, restart = false, name = "install the packages" })
      else
        on:link(settings.link, release, { name = "select the release" })
      end
      if not is_copied then edit(member) end
      if old then health.guard(ctx, ensemble, member, function() files.set_aside(ctx, member, old, true) end) end
    end
    local function last()
      if series(turns[#turns].version) == series(p.version) then return end
      ctx:point_of_no_return("last member", "a leader of version " .. p.version .. " writes transactions that version "
        .. turns[#turns].version .. " may not be able to read")
    end
    rolling.restart(ctx, ensemble, turns, { change = change, version = p.version, last = last })
  end,
}
