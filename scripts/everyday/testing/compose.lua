-- A stand-in for Docker Compose, for offline tests of procedures that use everyday.compose.
local data, library, list, t = require "data", require "ops.library", require "ops.list", require "ops.test"
local keys, param = require("ops.table").keys, require("ops.procedure").param

---@param text string
---@return string
local function hex(text) return (text:gsub(".", function(char) return ("%02x"):format(char:byte()) end)) end

--- The services after "--", or else all.
---@param argv string[]
---@param services table<string, string>
---@return string[]
local function selected(argv, services)
  for i, word in ipairs(argv) do if word == "--" then return { unpack(argv, i + 1) } end end
  return keys(services)
end

---@param project table
---@return string
local function inspected(project)
  return data.to_json(list.map(keys(project.containers), function(name)
    local it = project.containers[name]
    if it.restarts and it.state == "running" then it.restarts = it.restarts + 1 end
    return { Name = "/app-" .. name .. "-1", Image = "sha256:" .. hex(it.image),
      RestartCount = it.restarts, Config = { Image = it.image, Labels = { ["com.docker.compose.service"] = name } },
      State = { Status = it.state, ExitCode = 0,
        StartedAt = (it.has_served and "2021" or "2020") .. "-01-01T00:00:00Z",
        Health = { Status = it.state == "running" and it.health or "unhealthy" } } }
  end))
end

--- Does what files/compose_dump.sh does.
---@param project table
---@param argv string[]
---@return table
local function dump(project, argv)
  local action, path = argv[5], argv[7]
  local answer = project.on_database and project.on_database(action)
  if answer then return answer end
  if action == "verify" or action == "restore" then
    if not project.dumps[path] then return { exit_code = 1, stderr = path .. " is missing; put the dump back" } end
    if action == "restore" then project.database = project.dumps[path] end
  elseif action == "backup" or action == "rescue" and not project.dumps[path] then
    project.dumps[path] = project.database
  end
  return {}
end

return library.fn {
  name = "testing.compose", arguments = { "host", "options" },
  doc = [[
Answer the calls of `everyday.compose` on `host`, which is a `site:host` with the project's .env file. All containers
run at first, and every image can be pulled. Returns a table with these fields:

- `containers`: for each service its `image`, `state` ("running" or "exited") and `health`.
- `on_start`: set it to a function(name, container), which can set `health` to "unhealthy", or `state`. Also
  set `has_served` to get the question with which a real rollback of such a container begins. With `restarts = 0` and
  the `health` "starting", the container restarts again and again.
- `on_run`: set it to a function(image, command) for `compose.run`. It may return an answer: `{ exit_code = 1 }`.
- `database`: any value, which stands for the data in the database's container. `compose.upgrade` dumps and restores it.
- `dumps`: that value in each dump, by its path.
- `on_database`: set it to a function(action), which may return an answer in place of the usual one. The actions are
  "check", "try", "backup", "verify", "rescue" (the dump of a rollback) and "restore".]],
  options = {
    directory = param.string { doc = "the project's directory" },
    services = { type = "table<string, string>", optional = true,
      doc = "the image of each service; ${NAME} is read from .env. Default: those of the host's compose.yml" },
  },
  example = [[
host.files["/srv/shop/.env"] = "TAG=1\n"
local shop = require "everyday.testing.compose"(host, { directory = "/srv/shop",
  services = { web = "shop:${TAG}" } })]],
  run = function(host, options)
    local project, images = { containers = {}, database = "data", dumps = {} }, {}
    --- `planned` is the input of a plan's preview: the names and texts of its edited files.
    local function file(name, planned)
      local pattern = "\n" .. name:gsub("%p", "%%%0") .. "\n(.-)\n%-%- opshost: end"
      return ("\n" .. (planned or "")):match(pattern) or host.files[options.directory .. "/" .. name]
    end
    local function written_images(planned)
      if options.services then return options.services end
      local text = assert(file("compose.yml", planned), "testing.compose needs `services` or a compose.yml")
      local found = {}
      for name, service in pairs(data.from_yaml(text).services) do found[name] = service.image end
      return found
    end
    local function image_of(name, planned)
      local env = "\n" .. (file(".env", planned) or "")
      local function value(key, rest) return env:match("\n" .. key .. "=(%S*)") or rest:match("^:?%-(.*)") or "" end
      return (written_images(planned)[name]:gsub("%${([%w_]+)([^}]*)}", value))
    end
    local function config(planned)
      local services = {}
      for name in pairs(written_images(planned)) do services[name] = { image = image_of(name, planned) } end
      return data.to_json { name = "app", services = services }
    end
    for name in pairs(written_images()) do
      project.containers[name] = { image = image_of(name), state = "running", health = "healthy" }
      images[image_of(name)] = true
    end
    local function allow(verb, pattern, answer)
      host:allow(verb, t.like(pattern), answer)
      -- With the option `project` or `files`.
      local command = pattern:match("docker compose( .*)")
      if not command then return end
      host:allow(verb, t.like(pattern:sub(1, -#command - 1) .. " %S*project%-directory.-" .. command), answer)
    end
    local function read(pattern, answer) allow("read", pattern, answer) end
    read("docker compose version", { stdout = "2.29.7\n" })
    -- The containers have no labels, so the project has its default name and files.
    read("^sh %-c format=$2; listed=$%(docker ps ", {})
    read("^docker compose config", function() return { stdout = config() } end)
    read("^docker compose config %-%-no%-interpolate", function()
      local services = {}
      for name, image in pairs(written_images()) do services[name] = { image = image } end
      return { stdout = data.to_json { services = services } }
    end)
    read("^docker compose exec %-T %S+ sh .* client %l+ %S+$", function(argv)
      local answer = argv[#argv - 1] == "check" and project.on_database and project.on_database("check")
      return answer or { stdout = "tables 1\n" }
    end)
    for _, verb in ipairs { "read", "run" } do
      host:allow(verb, t.like "^sh .* dump %l+ %S+ .*%.sql%.gz", function(argv) return dump(project, argv) end)
    end
    read("^sh .*docker compose config", function(_, how) return { stdout = "/tmp/copy\n" .. config(how.stdin) } end)
    read("^docker compose %-%-dry%-run", {})
    read("^docker compose ps", function()
      return { stdout = table.concat(list.map(keys(project.containers), hex), "\n") }
    end)
    read("^docker container inspect", function() return { stdout = inspected(project) } end)
    read("^docker image inspect", function(argv)
      for image in pairs(images) do
        local id = "sha256:" .. hex(image)
        if argv[#argv] == image or argv[#argv] == id then return { stdout = id } end
      end
      return { exit_code = 1, stderr = "No such image" }
    end)
    read("^docker logs", {})
    read("^date %+%%s$", { stdout = "1800000000\n" })

    local function for_each(verb, change)
      allow("run", "^docker compose " .. verb .. " ", function(argv)
        for _, name in ipairs(selected(argv, written_images())) do change(name, project.containers[name]) end
        return {}
      end)
    end
    for_each("pull", function(name) images[image_of(name)] = true end)
    for_each("stop", function(_, container) if container then container.state = "exited" end end)
    for_each("start", function(name, container)
      if container.state == "running" then return end
      container.state = "running"
      if project.on_start then project.on_start(name, container) end
    end)
    for_each("rm", function(name) project.containers[name] = nil end)
    for_each("up", function(name, old)
      if old and old.state == "running" and old.image == image_of(name) then return end
      project.containers[name] = { image = image_of(name), state = "running", health = "healthy" }
      if project.on_start then project.on_start(name, project.containers[name]) end
    end)
    allow("run", "^docker compose run ", function(argv)
      local command = selected(argv, {})
      return project.on_run and project.on_run(image_of(table.remove(command, 1)), command) or {}
    end)
    host:allow("run", t.like "^docker rm %-%-force opshost", {})
    host:allow("run", t.like "^docker tag sha256:", {})
    return project
  end,
}
