-- Downloads a URL to a temporary file of this machine, once for all targets. A plan does it too, so it finds a wrong
-- checksum and can read an archive.
local native = ...

local frames = native.internal("process/frame")
local model = native.internal("ensure/model")
local Spool = native.internal("ensure/content/spool")
local states = native.internal("ensure/paths/states")
local Target = native.internal("ensure/target")
local waiting = native.internal("waiting")
local with_local_reads = native.internal("with_local_reads")
local machine = native.globals.require("local")

local fetch = {}

local SECONDS_BETWEEN_REPORTS = 0.5
local SECONDS_BETWEEN_LOGS = 10
local REQUEST_OPTIONS = { "headers", "user", "password", "token", "proxy", "ca_file" }

--- SHA-256 -> the file, or the latch of the step that downloads it
local files, busy = {}, {}

---@param source string
---@return boolean
function fetch.is_url(source) return source:find("^%a[%w+.-]*://") ~= nil end

--- The URL without its login and its query, which may have a token.
---@param url string
---@return string
function fetch.shown(url) return native.printable((url:gsub("[?#].*", ""):gsub("^(.-://)[^/]*@", "%1"))) end

--- Refuses a wrong URL or checksum, and returns the checksum in lower case.
---@param target ensure.Target
---@param what string
---@param url string
---@param sha256 string?
---@return string
function fetch.check(target, what, url, sha256)
  if not url:lower():find("^https?://[^%s%c]+$") then
    target:fail("usage.argument", what, "the URL must begin with http:// or https://, and have no spaces")
  end
  local digits = (sha256 or ""):lower():gsub("^sha256:", "")
  if #digits ~= 64 or digits:find("%X") then
    target:fail("usage.argument", what, "`sha256` must be 64 hexadecimal digits, got " .. native.describe(sha256))
  end
  return digits
end

--- Returns a function that reports the transferred bytes of a step.
---@param what string
---@param step string?  its path
---@return fun(done: integer, total: integer?)
function fetch.progress(what, step)
  local next_log = native.now() + SECONDS_BETWEEN_LOGS
  local function size(bytes) return ("%.1fMiB"):format(bytes / 2 ^ 20) end
  return function(done, total)
    local line = ("%s: %s%s"):format(what, size(done), total and " of " .. size(total) or "")
    if step then native.see_step(step, line) end
    if native.now() < next_log then return end
    next_log = native.now() + SECONDS_BETWEEN_LOGS
    native.log("info", line)
  end
end

---@param url string
---@param spool ensure.Spool
---@param options table
---@param report fun(done: integer)
local function stream(url, spool, options, report)
  -- The checksum is that of the bytes on the server, also if it labels a .tar.gz as gzip-encoded.
  local request = { decompress = false, timeout = options.timeout }
  for _, name in ipairs(REQUEST_OPTIONS) do request[name] = options[name] end
  request.ca_file = request.ca_file and native.internal("ensure/content/source").resolve(request.ca_file)
  local give_up, next_report = native.now() + options.timeout, 0
  local chunks = native.globals.require("http").chunks(url, request)
  -- The timeout of the request begins again with each chunk.
  local is_complete = waiting.bounded(math.max(give_up - native.now(), 0.001), function()
    for chunk in chunks do
      spool:add(chunk)
      if native.now() >= next_report then
        next_report = native.now() + SECONDS_BETWEEN_REPORTS
        report(spool.size)
      end
    end
  end)
  if not is_complete then
    Target.new(machine, {}):fail("ensure.failed", spool.what,
      ("it is incomplete after %s; give a longer `timeout`"):format(native.duration_text(options.timeout)))
  end
  spool:flush()
  report(spool.size)
end

---@param url string
---@param sha256 string
---@param options table
---@param step ensure.Step?
---@return ensure.Source
local function download(url, sha256, options, step)
  local shown = fetch.shown(url)
  local name = shown:match("^.-://.*/([%w_][%w_.+-]*)$") or "download"
  local spool = Spool.new(name:sub(-200), "download " .. shown, options.timeout)
  local report = fetch.progress("download " .. name, step and step.path)
  -- With this scope the request leaves a plan exact. The checksum fixes what it returns.
  local ok, failure = native.pcall(frames.scoped, { watched = true, filled = { "preview" } }, stream, url, spool,
    options, report)
  if not ok and native.is_error(failure) and failure.code == "http.unreachable" and not model.is_complete() then
    error(native.new_stop("plan.unknown", ("%s does not answer before the earlier changes"):format(shown)), 0)
  end
  if not ok then error(failure, 0) end
  local path, size = spool.path, spool.size
  local actual = with_local_reads(machine.checksum, path, { timeout = options.timeout })
  if actual ~= sha256 then
    Target.new(machine, {}):fail("ensure.checksum", "download " .. shown,
      ("its %d bytes have the SHA-256 %s, not %s"):format(size, actual, sha256))
  end
  return { path = path, size = size, sha256 = sha256, url = shown, is_temporary = true,
    content = size <= states.SMALL and with_local_reads(machine.read_file, path) or nil }
end

---@param url string
---@param sha256 string  from fetch.check
---@param options table  of the step
---@param step ensure.Step?
---@return ensure.Source
function fetch.file(url, sha256, options, step)
  while busy[sha256] do native.wait_latch(busy[sha256], "the download of " .. fetch.shown(url)) end
  if files[sha256] then return files[sha256] end
  local latch = native.latch()
  busy[sha256] = latch
  local ok, result = native.pcall(download, url, sha256, options, step)
  busy[sha256], files[sha256] = nil, ok and result or nil
  native.open_latch(latch)
  if not ok then error(result, 0) end
  return result
end

return fetch
