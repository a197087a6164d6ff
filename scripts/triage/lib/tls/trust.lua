-- Verifies the name and the chain of a server's certificate, as a client does. certificates.lua judges its dates.
local list, ops = require "ops.list", require "ops"
local addresses, requests = require "triage.lib.web.addresses", require "triage.lib.web.requests"
local format, settings = require "triage.lib.format", require("triage.library").settings

---@class triage.TlsClient
---@field address string  with the port
---@field name string
---@field owner string  "port 443 for shop.test"
---@field subjects string[]?
---@field site triage.WebSite?
---@field is_guess boolean?  the name may stand for a wildcard, so that no client may use it

local trust = {}

local MOST = 30
-- The numbers of OpenSSL's verification errors.
local WRONG_NAME, ONLY_LEAF = 62, 21
local UNKNOWN_ISSUER, DATES = { 2, 18, 19, 20, 21, 27 }, { 9, 10 }

-- Arguments: seconds, then the address and the name of each client. s_client continues after a verification error.
local VERIFY = [[limit= number=0
command -v timeout >/dev/null && limit="timeout $1"
shift
verify() {
  sent=$($limit openssl s_client -connect "$1" -servername "$2" -verify_hostname "$2" </dev/null 2>&1)
  case $? in 124 | 143) echo hang ;; esac
  printf '%s\n' "$sent" | grep -E '^(depth=|verify error:|subject=|issuer=|unknown option)'
  printf '%s\n' "$sent" | openssl x509 -noout -text | grep -E 'DNS:|CT Precertificate SCTs'
}
while [ $# -gt 0 ]; do
  number=$((number + 1))
  verify "$1" "$2" 2>/dev/null | cut -c 1-300 | sed "s/^/$number /" &
  shift 2
done
wait]]

--- An address or a name without a domain is used by health checks, which do not verify.
---@param name string
---@return boolean
local function has_domain(name) return name:find("%.%a[%w-]*$") ~= nil and not name:find("%.localdomain$") end

---@param request triage.WebRequest
---@return triage.TlsClient?
function trust.client_of_url(request)
  if not (request.tls and has_domain(request.address)) then return nil end
  local address = addresses.join(request.address, request.port)
  return { address = address, name = request.address, owner = address }
end

---@param name string
---@param port integer
---@return boolean
local function is_ignored(name, port)
  return format.matches(settings.web.ignore, requests.url { address = name, port = port, tls = true, path = "/" })
end

--- A client for each name of a site, the main name first.
---@param site triage.WebSite
---@return triage.TlsClient[]
function trust.clients_of(site)
  if not (site.tls and site.name) or is_ignored(site.name, site.port) then return {} end
  local names, is_exact = { site.name }, {}
  for _, configured in ipairs(site.names or {}) do
    local name = not configured:find("*", 1, true) and addresses.name { configured }
    if name then
      is_exact[name] = true
      if name ~= site.name then names[#names + 1] = name end
    end
  end
  names = list.filter(names, function(name) return has_domain(name) and not is_ignored(name, site.port) end)
  return list.map(names, function(name)
    return { address = addresses.join(site.address, site.port), name = name, site = site,
      owner = ("port %d for %s"):format(site.port, name), subjects = { "port:" .. site.port },
      is_guess = name:find("^www%.") ~= nil and not is_exact[name] }
  end)
end

--- Why a client rejects a certificate, even if it trusts the private issuers.
---@param client triage.TlsClient
---@param text string  of VERIFY
---@return string[] reasons
---@return boolean has_unknown_issuer
local function reasons_in(client, text)
  local reasons, has_unknown_issuer, depth, subject = {}, false, "0", ""
  for line in text:gmatch("[^\n]+") do
    if line:find("^depth=%d+ ") then depth, subject = line:match("^depth=(%d+) (.*)") end
    local digits, message = line:match("^verify error:num=(%d+):(.*)")
    local code = tonumber(digits)
    if code == WRONG_NAME then
      local names = (text:match("DNS:[^\n]*") or subject):gsub("DNS:", "")
      reasons[#reasons + 1] = not client.is_guess and "it is for other names: " .. names or nil
    elseif code == ONLY_LEAF and text:find("CT Precertificate SCTs", 1, true) then
      -- Only public issuers use Certificate Transparency, and none of them signs with its root.
      reasons[#reasons + 1] = "the server does not send the intermediate certificate of its public issuer"
    elseif code and list.contains(UNKNOWN_ISSUER, code) then
      has_unknown_issuer = true
    elseif code and not (depth == "0" and list.contains(DATES, code)) then
      reasons[#reasons + 1] = ("%s%s: %s"):format(subject, depth == "0" and "" or " in its chain", message)
    end
  end
  return reasons, has_unknown_issuer
end

--- A server without a handshake is left to the check of the dates, which connects to the same port.
---@param report triage.Report
---@param clients triage.TlsClient[]
---@param read fun(argv: string[]): table
---@param host string?  for a site check
function trust.verify(report, clients, read, host)
  local argv = { "sh", "-c", VERIFY, "opshost-triage", tostring(math.ceil(settings.timeout * 0.6)) }
  local chosen, is_known = {}, {}
  for _, client in ipairs(clients) do
    chosen[#chosen + 1] = not is_known[client.owner] and client or nil
    is_known[client.owner] = true
  end
  if not chosen[1] then return end
  if #chosen > MOST then
    report:not_seen(("whether the certificates match the names after the first %d"):format(MOST), host)
    chosen = { unpack(chosen, 1, MOST) }
  end
  for _, client in ipairs(chosen) do argv[#argv + 1], argv[#argv + 2] = client.address, client.name end
  local result = ops.try(function() return ops.deadline(settings.timeout * 0.8, read, argv) end,
    { "deadline.exceeded" })
  local texts, is_noted = list.map(chosen, function() return result and "" or "hang\n" end), {}
  for number, line in (result and result.stdout or ""):gmatch("(%d+) ([^\n]*\n)") do
    texts[tonumber(number)] = texts[tonumber(number)] .. line
  end
  local problems, of_site = {}, {}
  for index, client in ipairs(chosen) do
    local text = texts[index]
    local reasons, has_unknown_issuer = reasons_in(client, text)
    local issuer = text:match("issuer= ?([^\n]*)") or "unknown"
    local key = tostring(client.site or client) .. table.concat(reasons, "\n")
    if of_site[key] then
      of_site[key].text = of_site[key].text .. ", " .. client.name
    elseif reasons[1] then
      of_site[key] = { host = host, stage = "resource", cause = "certificate", harms = true, subjects = client.subjects,
        text = "clients reject the certificate of " .. client.owner, evidence = reasons,
        next = { sh = { "openssl", "s_client", "-connect", client.address, "-servername", client.name,
          "-verify_hostname", client.name } } }
      problems[#problems + 1] = of_site[key]
    elseif text:find("^hang") or text:find("^unknown option") then
      report:not_seen(("whether clients accept the certificate of %s (%s)"):format(client.owner,
        text:find("^hang") and "timeout" or "needs OpenSSL 1.1"), host, false)
    elseif has_unknown_issuer and not is_noted[issuer] then
      is_noted[issuer] = true
      report:note(("the certificate of %s has a private issuer, or an incomplete chain: %s"):format(client.owner,
        issuer), host)
    end
  end
  for _, problem in ipairs(problems) do report:problem(problem) end
end

return trust
