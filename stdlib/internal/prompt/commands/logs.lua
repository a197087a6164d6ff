-- :logs HOSTS NAME...: the last lines of units, containers, files or pods, in the order of time.
local native = ...

local hosts = native.internal("prompt/hosts")
local output = native.internal("prompt/output")
local pods = native.internal("prompt/commands/logs/pods")
local readers = native.internal("prompt/commands/logs/readers")
local text = native.internal("front/text")

--- One log on one host, or of one container of a pod.
---@class prompt.LogSource
---@field name string
---@field read fun(): prompt.Log
---@field file? fun(path: string): prompt.LogSource  the source for one of the log's `files`
---@field has_ended boolean?  it cannot be followed

---@param host prompt.Host
---@param name string
---@param query prompt.LogQuery
---@return prompt.Log
local function container_log(host, name, query)
  local services, user = native.internal("prompt/services"), query.options["-u"] --[[@as string?]]
  local container = (user and services.docker_as(host, user) or services.connect(host, "docker")):container(name)
  return readers.stream(function(options)
    options.timestamps = true
    return container:logs(options)
  end, query)
end

--- The journal comes first, because a request to Docker's socket may start the engine.
---@param host prompt.Host
---@param name string
---@param query prompt.LogQuery
---@return prompt.Log
local function find_log(host, name, query)
  if name:find("^/") then return (name:find("[*?[]") and readers.glob or readers.file)(host, name, query) end
  if query.options["-c"] then return container_log(host, name, query) end
  local is_read, journal = native.pcall(readers.journal, host, name, query)
  if is_read then journal.files = readers.files_of(host, name, query) end
  if is_read and (not journal.is_empty or journal.files[1]) then return journal end
  local code = not is_read and journal.code or ""
  if not is_read and (native.is_stop(journal) or code == "ssh.unreachable" or code:find("timeout$")) then
    error(journal, 0)
  end
  local is_found, container = native.pcall(container_log, host, name, query)
  if is_found then return container end
  if native.is_stop(container) then error(container, 0) end
  error(native.new_error(container.code, ("found no log of %s.\nAs a unit: %s\nAs a container: %s"):format(name,
    is_read and "the journal has no lines that this user may read; try -u root, --sudo, or ssh_as_user=root in the "
      .. "inventory" or journal.message,
    container.message)), 0)
end

---@param selection string
---@param query prompt.LogQuery
---@return prompt.LogSource[]
local function sources_on(selection, query)
  local selected, sources = hosts.select(selection), {}
  for _, host in ipairs(selected) do
    for _, name in ipairs(query.names) do
      local label = not query.names[2] and host.name or selected[2] and host.name .. " " .. name or name
      sources[#sources + 1] = { name = label, read = function() return find_log(host, name, query) end,
        file = function(path)
          return { name = selected[2] and host.name .. " " .. path or path,
            read = function() return readers.file(host, path, query) end }
        end }
    end
  end
  return sources
end

--- Reads the logs, and then the files that they name. Those files replace a log that is empty.
---@param sources prompt.LogSource[]
---@return prompt.Result[]
local function read_all(sources)
  local results, files = {}, {}
  for _, result in ipairs(hosts.each(sources --[[@as any]], function(source) return source end,
    function(source) return source.read() end)) do
    local paths = result.value and result.value.files or {}
    text.append(files, text.map(paths, (result.host --[[@as prompt.LogSource]]).file))
    results[#results + 1] = not (paths[1] and result.value.is_empty) and result or nil
  end
  return files[1] and text.append(results, read_all(files)) or results
end

---@param line prompt.LogLine
---@param host_width integer 0: there is one log
---@return string
local function line_text(line, host_width)
  local date = native.globals.os.date
  local is_today = line.time and date("!%F", math.floor(line.time)) == date("!%F")
  local time = line.time and date(is_today and "!%T" or "!%F %T", math.floor(line.time))
  local host = host_width > 0 and native.printable(line.host) .. (" "):rep(host_width - text.width(line.host or ""))
  local shown = native.safe_lines(line.text, 1).text
  return text.join("  ", time and output.styled(time, "faint"), host and output.styled(host, "strong"),
    shown == "" and "\n" or shown)
end

---@param results prompt.Result[]
---@param host_width integer
---@return string
local function merged(results, host_width)
  local lines = {}
  for _, result in ipairs(results) do
    for _, line in ipairs(result.value and result.value.lines or {}) do
      line.host, line.order = result.item, #lines + 1
      lines[#lines + 1] = line
    end
  end
  table.sort(lines, function(one, other)
    if (one.time or 0) ~= (other.time or 0) then return (one.time or 0) < (other.time or 0) end
    return one.order < other.order
  end)
  return table.concat(text.map(lines, function(line) return line_text(line, host_width) end))
end

--- Says where lines are missing: before the limit of a period, or before the part that a filter has searched.
---@param results prompt.Result[]
---@param query prompt.LogQuery
---@return string
local function remarks(results, query)
  ---@param log prompt.Log
  ---@return string?
  local function remark(log)
    if query.is_only_new then return nil end
    local missing = not log.lines[1] and text.join(" ", "no lines", query.filter and ("with %q"):format(query.filter),
      query.since and "in the last " .. query.options["--since"])
    return (missing or log.searched) and text.join("; ", missing,
        log.searched and ("only the last %s were searched"):format(log.searched))
      or query.since and #log.lines >= query.count and ("only the last %d lines; -n shows more"):format(query.count)
      or nil
  end
  local shown = text.map(results, function(result) return (result.error or remark(result.value)) and result end)
  return output.grouped(shown, function(log) return output.note(native.printable(remark(log))) end)
end

--- Returns when all logs have ended.
---@param results prompt.Result[]
---@param host_width integer
---@param query prompt.LogQuery
local function follow(results, host_width, query)
  local found = text.map(results, function(result)
    return result.value and not (result.host --[[@as prompt.LogSource]]).has_ended and result
  end)
  if not found[1] then return end
  native.write(output.note("following; Ctrl-C ends it"))
  native.globals.require("ops").each(found, { parallel = #found }, function(result)
    local last = result.value.lines[#result.value.lines]
    local shown_until = last and last.time or query.since and native.globals.os.time() - query.since
    local ok, failure = native.pcall(result.value.follow, function(line)
      if shown_until and line.time and line.time <= shown_until or not query.matches(line.text) then return end
      line.host, shown_until = result.item, nil
      native.write(line_text(line, host_width))
    end)
    if not ok and native.is_stop(failure) then error(failure, 0) end
    native.write(native.printable(result.item) .. ": " .. (ok and "the log has ended\n" or hosts.failure_text(failure)))
  end)
end

---@param request prompt.Request
---@return prompt.Done
return function(request)
  local query = native.internal("prompt/commands/logs/query")(request)
  if request.options["-f"] and native.internal("prompt/session").is_watching then request.usage("Leave out -f") end
  local are_pods = pods.are_named(query)
  local sources, remark = (are_pods and pods.sources or sources_on)(request.hosts --[[@as string]], query)
  local results, host_width = read_all(sources), 0
  local has_labels = results[2] or are_pods or results[1] and results[1].host ~= sources[1]
  for _, result in ipairs(has_labels and results or {}) do
    host_width = math.max(host_width, text.width(result.item))
  end
  local shown = (query.is_only_new and "" or merged(results, host_width)) .. remarks(results, query)
    .. (remark and output.note(remark) or "")
  if request.options["-f"] then
    native.write(shown)
    follow(results, host_width, query)
  else
    output.page(shown)
  end
  return { failed = text.map(results, function(result) return result.error end)[1] ~= nil }
end
