-- Keep the last releases in a directory, and remove the older ones.
local ensure, library, ops = require "ops.ensure", require "ops.library", require "ops"
local hosts, param = require "everyday.lib.hosts", require("ops.procedure").param

--- Adds each part of the link's target to `names`, because a link may be relative, or point into a release.
---@param host any
---@param path string
---@param names table<string, boolean>
---@return table<string, boolean> names
local function add_linked(host, path, names)
  for _ = 1, 40 do
    local link = ops.try(function() return host:stat(path, { follow = false }) end, { "ssh.not_found" })
    if not link or link.type ~= "link" then break end
    for name in link.target:gmatch("[^/]+") do names[name] = true end
    path = (link.target:find("^/") and "" or path:match("^.*/") or "") .. link.target:gsub("/+$", "")
  end
  return names
end

--- "1.10" sorts after "1.9".
---@param name string
---@return string
local function version_key(name) return (name:gsub("%d+", function(digits) return ("%20s"):format(digits) end)) end

--- The date and time in a name such as 20250131120000, 2025-01-31_1200, v20250131-a1b2c3 or 1738324800.
---@param name string
---@return string?  14 digits
local function date_of(name)
  if name:find("^1%d+$") and #name == 10 then return tostring(os.date("!%Y%m%d%H%M%S", tonumber(name))) end
  local day, rest = name:match("^%D*(20%d%d%p?[01]%d%p?[0-3]%d)(.*)")
  if not day then return nil end
  local time = rest:match("^[T%p]?(%d%d%p?%d%d%p?%d%d)Z?%f[%W]") or rest:match("^[T%p]?(%d%d%p?%d%d)Z?%f[%W]") or ""
  return ((day .. time):gsub("%D", "") .. "000000"):sub(1, 14)
end

---@param ctx any
---@param host any
---@param options table
---@return string[]  the names of the releases to remove
local function surplus(ctx, host, options)
  local entries = host:exists(options.directory) and host:list(options.directory) or {}
  local running, linked = add_linked(host, options.current, {}), {}
  for _, entry in ipairs(entries) do
    if entry.type == "link" then add_linked(host, options.directory .. "/" .. entry.name, linked) end
  end
  local others, room, knows_running = {}, options.keep - 1, false
  for _, entry in ipairs(entries) do
    local name = entry.name
    if entry.type == "directory" and not name:find("^%.") and name ~= "lost+found" then
      knows_running = knows_running or running[name]
      if running[name] and name ~= options.release then
        room = room - 1
      elseif name ~= options.release and not linked[name] then
        -- An unpacked directory may have the time of its build, and a program may write into it.
        local marker = host:exists(options.directory .. "/" .. name .. "/.opshost-archive")
        others[#others + 1] = { name = name, time = (marker or entry).modified }
      end
    end
  end
  -- A copy or a `touch` changes the time of a directory, but not a date in its name.
  local has_dates = true
  for _, other in ipairs(others) do
    other.date = date_of(other.name)
    has_dates = has_dates and other.date ~= nil
  end
  table.sort(others, function(a, b)
    if has_dates and a.date ~= b.date then return a.date > b.date end
    if a.time ~= b.time then return a.time > b.time end
    return version_key(a.name) > version_key(b.name)
  end)
  local names = {}
  for i = #others, math.max(room, 0) + 1, -1 do names[#names + 1] = others[i].name end
  if names[1] and not knows_running then
    ctx:refuse(("the running release on %s is unknown, because %s is not a link to a release in %s. Give the link that"
      .. " the service uses as `current`"):format(hosts.name(host), options.current, options.directory))
  end
  return names
end

local releases = {}

releases.prune = library.fn {
  name = "releases.prune", arguments = { "ctx", "host", "options" },
  doc = [[
Remove the oldest releases of an ssh host, so that `keep` remain with the new one. Call it before you switch the link:
the release that runs until then always stays. `uses` needs `ssh = "change"`. Each host needs its own group, as in
`ctx:rolling`.

- Each subdirectory is a release, unless its name begins with a dot. If all names are timestamps, they give the order.
  Otherwise its age is the time at which `archive` has unpacked it, or else its modification time.
- A release to which a link in `directory` points stays, and does not count.
- A removed release moves to the run's backup, from which a rollback restores it. So its disk space is free only after
  `opshost runs --prune` has deleted the run.]],
  options = {
    directory = param.string { doc = "the directory that has only releases" },
    current = param.string { doc = "the link to the running release" },
    release = param.string { doc = "the name of the new release in `directory`" },
    keep = param.integer { default = 5, doc = "the number of releases, with the new one; at least 2" },
  },
  example = [[
releases.prune(ctx, host, { directory = "/srv/shop/releases", current = "/srv/shop/current", release = "2.0" })]],
  run = function(ctx, host, options)
    if options.keep < 2 then ctx:refuse("`keep` must be at least 2, for the new release and the running one") end
    if not options.release:find("^[^./][^/]*$") then
      ctx:refuse(("the release %q must be a name without a slash, and without a dot at its start")
        :format(options.release))
    end
    options.directory, options.current = options.directory:gsub("/+$", ""), options.current:gsub("/+$", "")
    local old = ctx:fact("old releases in " .. options.directory, function() return surplus(ctx, host, options) end)
    for _, name in ipairs(old) do
      -- Somebody may switch the link before a resume.
      ctx:guard(("%s/%s is not running"):format(options.directory, name), function()
        return not add_linked(host, options.current, {})[name], "the link " .. options.current
      end, function()
        ensure.on(ctx, host):absent(options.directory .. "/" .. name, { recursive = true })
      end, { in_rollback = false })
    end
  end,
}

return releases
