-- :logs HOSTS NAME: the last lines of a systemd unit, a container or a file, from all hosts in the order of time.
local native = ...

local hosts = native.internal("prompt/hosts")
local output = native.internal("prompt/output")
local place = native.internal("place")
local text = native.internal("front/text")

local USUAL_LINES, MOST_LINES, LONGEST_LINE = 20, 10000, 4096
--- Following begins with these old lines, and skips those that were shown. So none is lost between the two requests.
local OVERLAP = 1000
local FOLLOW_TIMEOUT = "720h"

---@class prompt.LogLine
---@field time number? seconds since 1970; a file has none
---@field text string
---@field host string?
---@field order integer?

--- Passes the last `count` lines to `add`; if it `follows`, also the new ones.
---@alias prompt.LogReader fun(count: integer, follows: boolean, add: fun(line: prompt.LogLine))

---@param at any
---@param argv string[]
---@param user string?
---@param follows boolean
---@param add fun(line: string)
local function read_lines(at, argv, user, follows, add)
  place.call(at, "read", argv, { as_user = user, timeout = follows and FOLLOW_TIMEOUT or nil, max_output = "64KiB",
    on_line = function(line, stream)
      if stream == "stdout" then add(line) end
    end })
end

---@param at any
---@param unit string
---@param user string?
---@return prompt.LogReader
local function journal_reader(at, unit, user)
  return function(count, follows, add)
    local argv, time = { "journalctl", "--quiet", "--no-pager", "--output=short-unix", "--lines=" .. count,
      "--unit=" .. unit, follows and "--follow" or nil }, nil
    read_lines(at, argv, user, follows, function(line)
      -- The further lines of a message have no time.
      local seconds, message = line:match("^(%d+%.%d+) %S+ (.*)")
      time = tonumber(seconds or "") or time
      add { time = time, text = message or line }
    end)
  end
end

---@param at any
---@param path string
---@param user string?
---@return prompt.LogReader
local function file_reader(at, path, user)
  return function(count, follows, add)
    local argv = follows and { "tail", "-n", "0", "-F", path } or { "tail", "-n", tostring(count), path }
    read_lines(at, argv, user, follows, function(line) add { text = line } end)
  end
end

---@param host prompt.Host
---@param name string
---@param user string?
---@return prompt.LogReader
local function container_reader(host, name, user)
  return function(count, follows, add)
    local container = hosts.SERVICES.docker(host, user):container(name)
    for line in container:logs { tail = count, timestamps = true, follow = follows,
      timeout = follows and FOLLOW_TIMEOUT or nil } do
      add { time = line.time and native.parse_timestamp(line.time), text = line.text }
    end
  end
end

---@param read prompt.LogReader
---@param count integer
---@return { read: prompt.LogReader, lines: prompt.LogLine[] }
local function last_lines(read, count)
  local lines = {}
  read(count, false, function(line)
    line.text = native.redact(line.text):sub(1, LONGEST_LINE)
    lines[#lines + 1] = line
  end)
  return { read = read, lines = lines }
end

--- The journal comes first, because a request to Docker's socket may start the engine.
---@param host prompt.Host
---@param request prompt.Request
---@param count integer
---@return { read: prompt.LogReader, lines: prompt.LogLine[] }
local function find_log(host, request, count)
  local name, user = request.rest, request.options["-u"] --[[@as string?]]
  if name:find("^/") then return last_lines(file_reader(hosts.place(host), name, user), count) end
  if request.options["-c"] then return last_lines(container_reader(host, name, user), count) end
  local is_read, journal = native.pcall(function()
    return last_lines(journal_reader(hosts.place(host), name, user), count)
  end)
  if is_read and journal.lines[1] then return journal end
  if not is_read and (native.is_stop(journal) or journal.code == "ssh.unreachable") then error(journal, 0) end
  local is_found, container = native.pcall(last_lines, container_reader(host, name, user), count)
  if is_found then return container end
  if native.is_stop(container) then error(container, 0) end
  error(native.new_error(container.code, ("found no log of %s.\nAs a unit: %s\nAs a container: %s"):format(name,
    is_read and "the journal has no lines that this user may read; try -u root, --sudo, or ssh_as_user=root in the "
      .. "inventory" or journal.message,
    container.message)), 0)
end

---@param line prompt.LogLine
---@param host_width integer 0: there is one host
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

--- Returns when all logs have ended.
---@param results prompt.Result[]
---@param host_width integer
local function follow(results, host_width)
  local found = text.map(results, function(result) return result.value and result end)
  if not found[1] then return end
  native.write(output.note("following; Ctrl-C ends it"))
  native.globals.require("ops").each(found, { parallel = #found }, function(result)
    local last = result.value.lines[#result.value.lines]
    local shown_until = last and last.time
    local ok, failure = native.pcall(result.value.read, OVERLAP, true, function(line)
      if shown_until and (line.time or 0) <= shown_until then return end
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
  if request.rest == "" or request.rest:find("^[^/]%S*%s") then
    request.usage("Name the hosts, and then one unit, container or absolute path")
  end
  local count = tonumber(tostring(request.options["-n"] or USUAL_LINES):match("^%d+$") or "") or 0
  if count < 1 or count > MOST_LINES then request.usage("-n takes a number from 1 to " .. MOST_LINES) end
  if request.options["-f"] and native.internal("prompt/session").is_watching then request.usage("Leave out -f") end
  local selected, host_width = hosts.select(request.hosts --[[@as string]]), 0
  for _, host in ipairs(selected[2] and selected or {}) do host_width = math.max(host_width, text.width(host.name)) end
  local results = hosts.each(selected, function(host) return host end, function(host)
    return find_log(host, request, count --[[@as integer]])
  end)
  local silent = text.map(results, function(result) return not (result.value and result.value.lines[1]) and result end)
  local shown = merged(results, host_width) .. output.grouped(silent, function() return output.note("no lines") end)
  if request.options["-f"] then
    native.write(shown)
    follow(results, host_width)
  else
    output.page(shown)
  end
  return { failed = text.map(results, function(result) return result.error end)[1] ~= nil }
end
