-- Reads certificates with openssl, and judges their dates.
local dates, format, ops = require "triage.lib.dates", require "triage.lib.format", require "ops"
local list, settings = require "ops.list", require("triage.library").settings

---@alias triage.Certificate { subject: string?, from: string?, to: string? }

---@class triage.TlsTarget
---@field owner string  "port 443 for shop.test"
---@field addresses string[]  tried in turn
---@field options string?  of s_client
---@field subjects string[]?
---@field is_catch_all boolean?  it serves nothing, so no client depends on its certificate

local certificates = {}

-- Arguments: seconds, then for each target the options of s_client and its addresses, each as one word. Nothing is
-- verified, and loading the system's CA certificates would take most of openssl's time.
local READ = [[command -v openssl >/dev/null || exit 127
export SSL_CERT_FILE=/dev/null SSL_CERT_DIR=/dev/null
set -f
limit= number=0
command -v timeout >/dev/null && limit="timeout $1"
shift
certificate() {
  for address in $2; do
    sent=$($limit openssl s_client $1 -connect "$address" </dev/null)
    code=$?
    printf '%s\n' "$sent" | openssl x509 -noout -dates -subject && return
    case $code in 124 | 143) echo hang; return ;; esac
  done
}
while [ $# -gt 0 ]; do
  number=$((number + 1))
  certificate "$1" "$2" 2>/dev/null | sed "s/^/$number /" &
  shift 2
done
wait]]

---@param text string  the output of `openssl x509 -dates -subject`
---@return triage.Certificate
function certificates.parse(text)
  return { from = text:match("notBefore=([^\n]+)"), to = text:match("notAfter=([^\n]+)"),
    subject = text:match("subject= ?([^\n]+)") }
end

--- The problem of a certificate that has expired, is not valid yet or expires soon. Its date must be readable.
---@param owner string
---@param certificate triage.Certificate
---@return triage.Problem?
function certificates.problem(owner, certificate)
  local from, to, now = dates.parse(certificate.from), assert(dates.parse(certificate.to)), os.time()
  -- A certificate for less than a day is renewed automatically, as Caddy does when a third of its time is left.
  local warning = from and to - from < 86400 and math.min((to - from) / 6, settings.tls.expiry) or settings.tls.expiry
  local state = to < now and ("expired %s ago"):format(format.age(now - to))
    or from and from > now + 300 and ("is not valid for another %s"):format(format.age(from - now))
    or to - now < warning and "expires in " .. format.age(to - now)
  if not state then return nil end
  local is_invalid = not state:find("^expires")
  return { stage = "resource", cause = is_invalid and "certificate" or nil, harms = is_invalid or nil,
    since = to < now and to or nil, text = ("the certificate of %s %s"):format(owner, state),
    evidence = { ("%svalid until %s"):format(certificate.subject and certificate.subject .. ", " or "",
      certificate.to) } }
end

---@param report triage.Report
---@param target { owner: string, subjects: string[]?, is_catch_all: boolean? }
---@param certificate triage.Certificate
---@param next triage.Next
---@param host string?
function certificates.judge(report, target, certificate, next, host)
  if not dates.parse(certificate.to) then
    report:unknown { host = host, text = ("the certificate of %s has no readable date"):format(target.owner) }
    return
  end
  report.has_checked = true
  local problem = certificates.problem(target.owner, certificate)
  if problem and target.is_catch_all then
    report:note(problem.text .. ", but only a catch-all server that serves nothing has it", host)
  elseif problem then
    problem.host, problem.next, problem.subjects = host, next, target.subjects
    report:problem(problem)
  end
end

--- Reads the certificates that servers send, with one command, and reports them.
---@param report triage.Report
---@param targets triage.TlsTarget[]  of those with the same address and certificate, only the first is reported
---@param read fun(argv: string[]): table
---@param place? { host: string, runs_on: string }  for a site check
function certificates.probe(report, targets, read, place)
  local limit, host = math.ceil(settings.timeout * 0.6), place and place.host
  local argv = { "sh", "-c", READ, "sh", tostring(limit) }
  for _, target in ipairs(targets) do
    argv[#argv + 1], argv[#argv + 2] = target.options or "", table.concat(target.addresses, " ")
  end
  local result = ops.try(function() return ops.deadline(settings.timeout * 0.8, read, argv) end,
    { "deadline.exceeded" })
  local texts, is_judged = list.map(targets, function() return result and "" or "hang\n" end), {}
  for number, line in (result and result.stdout or ""):gmatch("(%d+) ([^\n]*\n)") do
    texts[tonumber(number)] = texts[tonumber(number)] .. line
  end
  for index, target in ipairs(targets) do
    local text, command = texts[index], { "openssl", "s_client", "-showcerts", "-connect", target.addresses[1] }
    for word in (target.options or ""):gmatch("%S+") do command[#command + 1] = word end
    if text == "hang\n" then
      report:unknown { host = host, subjects = target.subjects,
        text = ("the certificate of %s was not read within %s: the server hangs, or the host is overloaded"):format(
          target.owner, ops.duration_text(limit)) }
    elseif text == "" and not target.is_catch_all then
      report:not_seen(("the certificate of %s (%s)"):format(target.owner,
        result and result.exit_code == 127 and "needs openssl" or "no TLS handshake"), host)
    elseif text ~= "" and not is_judged[target.addresses[1] .. text] then
      is_judged[target.addresses[1] .. text] = true
      certificates.judge(report, target, certificates.parse(text), { sh = command, host = place and place.runs_on },
        host)
    end
  end
end

return certificates
