-- The check web.requests: sends a GET to each site of a host's web servers, and judges the answers.
local list, ops = require "ops.list", require "ops"
local addresses, requests = require "triage.lib.web.addresses", require "triage.lib.web.requests"
local format, last_lines = require "triage.lib.format", require "triage.lib.last_lines"
local log_lines = require "triage.lib.logs.lines"
local servers, settings = require "triage.lib.web.servers", require("triage.library").settings

---@class triage.SiteRequest: triage.WebRequest
---@field server triage.WebServer
---@field site triage.WebSite
---@field route triage.WebRoute
---@field rank integer  those with the lowest are sent, if there are too many
---@field index integer
---@field url string

--- Failed requests with the same answer and upstream.
---@class triage.WebFailure
---@field first triage.SiteRequest
---@field answer triage.WebAnswer
---@field line string?  of the error log
---@field urls string[]
---@field subjects string[]
---@field count integer  how many requests for the first URL have failed

local MOST_REQUESTS, MOST_REPEATS = 30, 4
local ERROR_WORDS = { "error", "exception", "fatal", "panic", "fail", "denied", "refused" }
-- Hooks and scripts often act on a GET.
local ACTIONS = { "hook", "cron", "deploy", "purge", "flush", "clear", "reset", "restart", "reload", "reboot",
  "shutdown", "delete", "remove", "trigger", "logout", "install", "update", "upgrade", "migrate", "backup", "sync",
  "%f[%a]run%f[%A]", "%f[%a]start%f[%A]", "%f[%a]stop%f[%A]", "%f[%a]send%f[%A]", "%.php", "%.cgi", "%.sh$" }
local ADVICE = "list a URL in triage_urls"

---@param all triage.WebServer[]
---@param port integer?  default is any
---@return string?
local function any_name(all, port)
  for _, server in ipairs(all) do
    for _, site in ipairs(server.sites) do
      if site.name and site.port == (port or site.port) then return site.name end
    end
  end
  return nil
end

--- A name that the upstream of a proxy accepts, from the configuration of its host. With another name, that host's
--- catch-all would answer instead of the application.
---@param route triage.WebRoute
---@param own triage.WebServer[]  of the proxy's host
---@param site triage.Site
---@param known table<triage.Host, triage.WebServer[]>
---@return string?
local function name_at_upstream(route, own, site, known)
  for _, upstream in ipairs(route.upstreams) do
    if upstream:find("^port:") then return any_name(own, tonumber(upstream:sub(6))) end
    local address, port = addresses.split(upstream:match("^address:(.*)") or "")
    local peer = address and list.filter(site.hosts, function(host)
      return host.reachable and servers.run_on(host)
        and (host.address == address or host.name == address or list.contains(host.survey.lines.address, address))
    end)[1]
    if peer then
      known[peer] = known[peer] or ops.try(function()
        return ops.deadline(settings.timeout * 0.3, servers.read, peer)
      end, { "deadline.exceeded", "ssh.*", "local.*" }) or {}
      return any_name(known[peer], port)
    end
  end
  return nil
end

--- Whether the path of a route, here or at its upstream, names an action rather than an application.
---@param route triage.WebRoute
---@return boolean
local function may_act(route)
  local paths = ("%s %s"):format(route.target or "", route.path):lower()
  return route.path ~= "/" and list.filter(ACTIONS, function(word) return paths:find(word) ~= nil end)[1] ~= nil
end

--- The requests for a host. Each port comes first, then each upstream, then the other names. A request through a
--- balancer reaches one of its servers, so it is repeated.
---@param all triage.WebServer[]
---@param whole triage.Site
---@return triage.SiteRequest[] chosen
---@return integer omitted  how many URLs get no request
---@return string[] actions  the URLs that get none, because it may change something
local function plan(all, whole)
  local wanted, is_covered, peers, actions, began = {}, {}, {}, {}, ops.now()
  for _, server in ipairs(all) do
    for _, site in ipairs(server.sites) do
      -- Varnish knows no names, and its backend is usually a web server of the same host.
      site.name_hint = site.name_hint or server.title == "Varnish" and any_name(all) or nil
      for _, route in ipairs(site.is_catch_all and site.has_neighbours and {} or site.routes) do
        local has_time = ops.now() - began < settings.timeout * 0.1
        local name = site.name or site.name_hint or has_time and name_at_upstream(route, all, whole, peers) or nil
        local upstream = table.concat(route.upstreams, " ")
        for turn = 1, math.max(1, math.min(#route.upstreams, MOST_REPEATS)) do
          local request = { address = site.address, port = site.port, name = name, path = route.path, tls = site.tls,
            proxy_protocol = site.proxy_protocol, error_log = site.error_log, server = server, site = site,
            host_header = site.host_header, route = route,
            rank = turn > 1 and 4 or not is_covered[site.port] and 1 or is_covered[upstream] and 3 or 2 }
          request.url, request.index = requests.url(request), #wanted
          local is_wanted = not format.matches(settings.web.ignore, request.url)
          if is_wanted and may_act(route) then
            actions[#actions + 1] = not list.contains(actions, request.url) and request.url or nil
          elseif is_wanted then
            wanted[#wanted + 1], is_covered[site.port], is_covered[upstream] = request, true, true
          end
        end
      end
    end
  end
  table.sort(wanted, function(a, b) return a.rank < b.rank or a.rank == b.rank and a.index < b.index end)
  local omitted = list.filter({ unpack(wanted, MOST_REQUESTS + 1, math.min(#wanted, 5000)) },
    function(request) return request.rank < 4 end)
  return { unpack(wanted, 1, math.min(#wanted, MOST_REQUESTS)) }, #omitted, actions
end

--- The last line that the server has logged for a request. nginx names the request, and Apache only the upstream.
---@param request triage.SiteRequest
---@param logged string[]
---@return string?
local function line_for(request, logged)
  local upstream = request.route.upstreams[1]
  local place = upstream and upstream:gsub("^port:", ":"):gsub("^%a+:", "")
  for index = #logged, 1, -1 do
    local line = logged[index]
    local path, name = line:match(', request: "GET (%S+) '), line:match(', host: "([^":]*)')
    if path == request.path and name == (request.name or request.address) and not line:find("%[warn%]")
      or line:find(":error%]") and line:find(place or "", 1, true) and log_lines.weight(line, 3)
      or not path and line:find("%[alert%]") then
      return line
    end
  end
  return nil
end

--- Why an answer shows neither that the site works nor that it fails.
---@param request triage.SiteRequest
---@param answer triage.WebAnswer
---@param line string?
---@return string?
---@return boolean?  true: a listed URL would show it
local function doubt(request, answer, line)
  local status, failure, title = answer.status, answer.failure, request.server.title
  if failure == "no_client" then return "needs curl" end
  if failure == "handshake" then return "no TLS handshake; it may require a client certificate" end
  if failure == "other" then return "the answer is not HTTP/1" end
  if failure == "closed" and title ~= "nginx" then return "it closes the connection", true end
  if status == 503 and (line or ""):find("%d limiting ") then return "its rate limit has refused the request" end
  local is_remote = (request.route.upstreams[1] or ""):find("^address:")
  -- An upstream's catch-all closes the connection for an unknown name, and the proxy reports that as an error.
  local was_closed = status == 502 and (title == "HAProxy" and not answer.has_server
    or is_remote and (line or ""):find("prematurely closed"))
  local is_guess = not request.name or not request.site.name and request.site.name_hint
  if is_guess and (was_closed or status == 404 and request.route.may_lack_route) then
    return "its server name is unknown", true
  end
  return nil
end

---@param request triage.SiteRequest
---@param answer triage.WebAnswer
---@return boolean
local function has_failed(request, answer)
  if answer.failure == "closed" then return not request.site.may_close end
  if answer.status == 503 and request.route.may_lack_backend then return false end
  return requests.has_failed(answer)
end

--- The last error that the upstream's unit has just logged. An application's 500 leaves nothing in the proxy's log.
---@param host triage.Host
---@param unit string
---@param began number  when the requests were sent. An earlier error may be of another incident
---@return string[]
local function just_logged(host, unit, began)
  local output = host:evidence { "journalctl", "-q", "--no-pager", "--reverse", "-n", "50", "-o", "cat",
    ("--since=-%ds"):format(math.ceil(ops.now() - began) + 2), "--unit=" .. unit }
  for line in output:gmatch("[^\n]+") do
    local text = line:find("^%S") and line:lower() or ""
    if list.filter(ERROR_WORDS, function(word) return text:find(word, 1, true) ~= nil end)[1] then
      return { ("%s: %s"):format(unit, line) }
    end
  end
  return {}
end

--- Says where the server passes the request, and returns the unit that listens there.
---@param host triage.Host
---@param problem triage.Problem
---@return string? unit
local function add_upstream(host, problem)
  local first = problem.needs[1]
  if not first then return nil end
  local listener = list.filter(host.listeners, function(one)
    return first == (one.port and "port:" .. one.port or "socket:" .. one.socket:gsub("^/var/run/", "/run/"))
  end)[1]
  local owner = not problem.needs[2] and listener and listener.unit
  local places = list.map(problem.needs, function(need) return (need:gsub("^address:", ""):gsub("^(%a+):", "%1 ")) end)
  table.insert(problem.evidence, ("it passes the request to %s%s"):format(table.concat(places, ", "),
    owner and " of " .. owner
    or not problem.needs[2] and not listener and first:find("^socket:") and ", where nothing listens" or ""))
  return owner or nil
end

---@param host triage.Host
---@param failure triage.WebFailure
---@param sent integer  how many requests its first URL has got
---@param began number
---@return triage.Problem
local function problem_of(host, failure, sent, began)
  local request, line = failure.first, failure.line
  -- Without its scheme, the name of a group of upstreams is no address.
  local logged_upstream = addresses.upstream((line or ""):match(', upstream: "%w+://([^"]*)"') or "")
  local problem = { stage = "symptom", harms = true, subjects = failure.subjects, evidence = {},
    needs = logged_upstream and { logged_upstream } or { unpack(request.route.upstreams) },
    text = ("%s %s%s%s"):format(request.server.title, requests.describe(request, failure.answer),
      failure.count < sent and (" (%d of %d requests)"):format(failure.count, sent) or "",
      failure.urls[2] and " and " .. format.count(#failure.urls - 1, "more URL") or "") }
  local unit = add_upstream(host, problem)
  local backend = request.route.backend
  if backend then
    -- A backend without any server has passed the request to none of them.
    local is_out = backend.state and backend.state.status == "DOWN"
    table.insert(problem.needs, is_out and 1 or #problem.needs + 1, "backend:" .. backend.name)
  end
  problem.subjects[#problem.subjects + 1] = request.server.unit and "unit:" .. request.server.unit
  local message = line and line:gsub("^%S+ %S+ %[%a+%] %d+#%d+: %*?%d* ?", ""):gsub("^%b[] %b[] %b[] ", "")
    :gsub("%[client %S+%] ", ""):gsub(", client: .*", ""):gsub(", referer: .*", "")
  local logged = message and { message } or unit and just_logged(host, unit, began) or {}
  last_lines.add(problem, logged)
  problem.hint = not logged[1] and requests.hint(failure.answer) or nil
  problem.client = logged[1] and log_lines.client(logged[1], unit)
    or unit and not logged[1] and failure.answer.failure == "hang" and { unit = unit } or nil
  problem.next = line and { sh = { "tail", "-n", "50", request.error_log } } or unit and { logs = unit }
    or { sh = requests.command(request) }
  return problem
end

--- Reports what the configurations and the listeners show without a request.
---@param host triage.Host
---@param all triage.WebServer[]
---@param report triage.Report
local function report_gaps(host, all, report)
  local is_named, has_urls = {}, host.vars.triage_urls ~= nil
  for _, server in ipairs(all) do
    for port in pairs(server.ports) do is_named[port] = true end
    if server.unread then
      report:not_seen(("the sites of %s in %s (%s)"):format(server.title, server.unread,
        host.is_root and "it cannot be read" or "needs root"))
    elseif not next(server.ports) and not host.is_root then
      report:not_seen(("the ports of %s (needs root)"):format(server.title))
    end
    for _, port in ipairs(server.closed) do
      report:problem { stage = "state", subjects = { "port:" .. port, server.unit and "unit:" .. server.unit },
        text = ("%s does not listen on port %d, which its configuration has"):format(server.title, port),
        evidence = { "the configuration was not reloaded, or the reload has failed" },
        next = { logs = server.unit or server.process .. ".service" } }
    end
  end
  for _, listener in ipairs(host.listeners) do
    if listener.port and servers.is_known(listener.process) and not is_named[listener.port] and not has_urls then
      is_named[listener.port] = true
      report:not_seen(("whether %s serves on port %d (no configuration that was read has this port)"):format(
        listener.process, listener.port), nil, ADVICE)
    end
  end
end

---@param host triage.Host
---@param report triage.Report
---@param site triage.Site
return function(host, report, site)
  local all = servers.of(host)
  report_gaps(host, all, report)
  local chosen, omitted, actions = plan(all, site)
  if actions[1] then
    report:not_seen(("%s%s, because a GET there may start an action"):format(actions[1],
      actions[2] and " and " .. format.count(#actions - 1, "more URL") or ""), nil, "list the URL in web.ignore")
  end
  if omitted > 0 then
    report:not_seen(("%s of its web servers, because a host gets at most %d requests"):format(
      format.count(omitted, "further URL"), MOST_REQUESTS))
  end
  if not chosen[1] then return end
  local began = ops.now()
  local answers, logged = requests.send(function(argv) return host:read(argv) end, chosen)
  report.has_checked = list.filter(answers, function(answer) return answer.status ~= nil end)[1] ~= nil
  local failures, by_key, sent, is_doubted = {}, {}, {}, {}
  for index, request in ipairs(chosen) do
    local answer, line = answers[index], line_for(request, logged[request.error_log] or {})
    local reason, needs_url = doubt(request, answer, line)
    local is_covered = request.site.is_catch_all or needs_url and host.vars.triage_urls
    sent[request.url] = (sent[request.url] or 0) + 1
    if reason and not is_doubted[request.url] and not is_covered then
      is_doubted[request.url] = true
      report:not_seen(("whether %s serves %s (%s)"):format(request.server.title, request.url, reason), nil,
        needs_url and ADVICE)
    elseif not reason and has_failed(request, answer) then
      local key = ("%s %s %s"):format(request.server.title, answer.status or answer.failure,
        table.concat(request.route.upstreams, " "))
      local failure = by_key[key] or { first = request, answer = answer, urls = {}, subjects = {}, count = 0 }
      if not by_key[key] then by_key[key], failures[#failures + 1] = failure, failure end
      failure.line, failure.count = failure.line or line, failure.count + (request.url == failure.first.url and 1 or 0)
      for known, value in pairs { [failure.urls] = request.url, [failure.subjects] = "port:" .. request.port } do
        if not list.contains(known, value) then table.insert(known, value) end
      end
    end
  end
  local problems = {}
  ops.each(failures, {}, function(failure, index)
    problems[index] = problem_of(host, failure, sent[failure.first.url], began)
  end)
  for _, problem in ipairs(problems) do report:problem(problem) end
end
