-- Sends GET requests from a host, all at once with one command. They follow no redirect and use no proxy.
local addresses, settings = require "triage.lib.web.addresses", require("triage.library").settings

---@class triage.WebRequest
---@field address string  where it connects
---@field port integer
---@field name string?  for Host and SNI; default is the address
---@field host_header string?  default is the name and the port
---@field path string
---@field tls boolean?
---@field proxy_protocol boolean?
---@field error_log string?

---@class triage.WebAnswer
---@field status integer?
---@field failure ("refused"|"hang"|"closed"|"handshake"|"unresolved"|"no_client"|"other")?  if there is no status
---@field has_server boolean  it has the header Server, which HAProxy's own error pages lack

local requests = {}

-- Arguments: seconds, the log files, "--", and seven for each request. Each request prints "answer NUMBER CODE STATUS",
-- with the exit code that curl has for the result. Then follows what the logs have gained meanwhile.
-- - Certificates are not verified: the area tls judges them.
-- - nc shuts down its side at the end of its input, and nginx then drops the request. So `sleep` keeps the pipe open.
local SCRIPT = [=[
export LC_ALL=C
has() { command -v "$1" >/dev/null; }
send() {
  { printf 'GET %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: opshost-triage\r\nConnection: close\r\n\r\n' "$path" "$header"
    sleep "$limit" & } | timeout "$limit" "$@"
  case $? in 0) code=52 ;; 124 | 143) code=28 ;; *) code=$failed ;; esac
  printf '\ncode %s\n' "$code"
}
get() {
  scheme=$1 address=$2 port=$3 name=$4 path=$5 proxy=$6 header=$7 failed=7
  place=$address:$port
  case $address in *:*) place=[$address]:$port ;; esac
  if has curl; then
    route=
    [ "$name" = "$place" ] || [ "$name:$port" = "$place" ] || route="--resolve ${name%:*}:$port:${place%:*}"
    curl -q -sgk --noproxy '*' -m "$limit" --max-filesize 1 -A opshost-triage -o /dev/null -D - $route $proxy \
      -H "Host: $header" "$scheme://$name$path"
    printf '\ncode %s\n' $?
  elif [ -n "$proxy" ] || ! has timeout; then echo code 127
  elif [ "$scheme" = https ]; then
    failed=35
    if has openssl; then send openssl s_client -quiet -servername "${name%:*}" -connect "$place"; else echo code 127; fi
  elif has bash; then
    send bash -c 'exec 3<>"/dev/tcp/$0/$1" || exit; head -n 5 >&3; sed "/^.\$/q" <&3; exit 0' "$address" "$port"
  elif has nc; then send nc "$address" "$port"
  else echo code 127; fi
}
summary() {
  head -c 65536 | awk -v number="$1" '/^HTTP\/[0-9.]+ [2-5]/ && !status { status = $2 }
    /^[Ss]erver:/ { server = "server" } /^code [0-9]+$/ { code = $2 }
    END { print "answer", number, code + 0, status + 0, server }'
}
limit=$1 logs= number=0; shift
while [ "$1" != -- ]; do
  [ -f "$1" ] && [ -r "$1" ] && logs="$logs$(stat -Lc %s "$1") $1
"
  shift
done
shift
answers=$(set -f
  while [ $# -gt 0 ]; do
    number=$((number + 1))
    get "$@" 2>/dev/null | summary $number &
    shift 7
  done
  wait)
echo "$answers"
echo "$answers" | grep -qE '^answer [0-9]+ [0-9]+ [05]' || exit 0
printf %s "$logs" | while read -r before file; do
  added=$(($(stat -Lc %s "$file") - before))
  echo "file $file"
  [ $added -le 0 ] || tail -c $((added < 32768 ? added : 32768)) "$file" | sed 's/^/log /'
  echo
done]=]

local FAILURES = { [6] = "unresolved", [7] = "refused", [28] = "hang", [35] = "handshake", [52] = "closed",
  [55] = "closed", [56] = "closed", [16] = "closed", [92] = "closed", [126] = "no_client", [127] = "no_client" }
local DESCRIPTIONS = { unresolved = "has no address in DNS", refused = "refuses the connection",
  hang = "does not answer within %d s", handshake = "fails the TLS handshake", other = "sends no valid HTTP",
  closed = "closes the connection without an answer" }

--- How long a request may take, in whole seconds. The rest of the check's time is for the configuration and evidence.
---@return integer
function requests.limit() return math.ceil(settings.timeout * 0.5) end

---@param request triage.WebRequest
---@return string  "shop.test", "127.0.0.1:8080"
local function authority(request)
  local text = addresses.join(request.name or request.address, request.port)
  return request.port == (request.tls and 443 or 80) and text:match("^(.*):") or text
end

--- Its URL for a message. A query may have a token, and is left out.
---@param request triage.WebRequest
---@return string
function requests.url(request)
  return ("%s://%s%s"):format(request.tls and "https" or "http", authority(request), request.path:match("^[^?]*"))
end

--- 501 and 505 refuse the kind of request, as a 4xx does.
---@param answer triage.WebAnswer
---@return boolean
function requests.has_failed(answer)
  local status = answer.status
  return not status or status >= 500 and status ~= 501 and status ~= 505
end

--- The `hint` for a failure of the application itself. Frameworks open their log only to write a line, so triage
--- does not find it among the open files.
---@param answer triage.WebAnswer
---@return string?
function requests.hint(answer)
  if answer.status ~= 500 and answer.failure ~= "hang" then return nil end
  return "the application may log the reason to a file of its own; add that file to the setting `logs.files`"
end

--- What a server has done with a failed request: "answers 502 for http://shop.test/".
---@param request triage.WebRequest
---@param answer triage.WebAnswer
---@return string
function requests.describe(request, answer)
  return ("%s for %s"):format(answer.status and "answers " .. answer.status
    or DESCRIPTIONS[answer.failure]:format(requests.limit()), requests.url(request))
end

--- A command that repeats the request.
---@param request triage.WebRequest
---@return string[]
function requests.command(request)
  local argv = { "curl", "-sSik", "-m", "30", "--noproxy", "*" }
  if request.name then
    local address = addresses.join(request.address, request.port):match("^(.*):")
    argv[#argv + 1], argv[#argv + 2] = "--resolve", ("%s:%d:%s"):format(request.name, request.port, address)
  end
  if (request.host_header or authority(request)) ~= authority(request) then
    argv[#argv + 1] = "-HHost:" .. request.host_header
  end
  argv[#argv + 1] = request.proxy_protocol and "--haproxy-protocol" or nil
  argv[#argv + 1] = requests.url(request)
  return argv
end

--- The request for a URL; nil if it is none, or has a login.
---@param url string
---@return triage.WebRequest?
function requests.of_url(url)
  local scheme, place, path = url:match("^(https?)://([%w._:%[%]-]+)([^#%s]*)")
  local address, port = addresses.split(place or "")
  if not address or path:find("^[^/?]") then return nil end
  return { address = address, port = port or scheme == "https" and 443 or 80, tls = scheme == "https",
    path = path:find("^/") and path or "/" .. path }
end

---@param read fun(argv: string[]): { stdout: string, stderr: string }
---@param all triage.WebRequest[]
---@return triage.WebAnswer[] answers
---@return table<string, string[]> logged  if a request has failed: the lines that each error log has gained meanwhile
function requests.send(read, all)
  local argv, is_listed = { "sh", "-c", SCRIPT, "opshost-triage", tostring(requests.limit()) }, {}
  for _, request in ipairs(all) do
    local log = request.error_log
    if log and not is_listed[log] then argv[#argv + 1], is_listed[log] = log, true end
  end
  argv[#argv + 1] = "--"
  for _, request in ipairs(all) do
    for _, word in ipairs { request.tls and "https" or "http", request.address, tostring(request.port),
      authority(request), request.path, request.proxy_protocol and "--haproxy-protocol" or "",
      request.host_header or authority(request) } do
      argv[#argv + 1] = word
    end
  end
  local result, answers, logged, lines = read(argv), {}, {}, {}
  for line in result.stdout:gmatch("[^\n]+") do
    local number, code, status, server = line:match("^answer (%d+) (%d+) (%d+) ?(.*)")
    if number then
      answers[tonumber(number)] = { status = status ~= "0" and tonumber(status) or nil, has_server = server ~= "",
        failure = status == "0" and (FAILURES[tonumber(code)] or "other") or nil }
    elseif line:find("^file ") then
      lines = {}
      logged[line:sub(6)] = lines
    end
    lines[#lines + 1] = line:match("^log (.*)")
  end
  for index = 1, #all do
    if not answers[index] then
      error("the requests were not sent: " .. (result.stderr:match("[^\n]+") or "no error message"), 0)
    end
  end
  return answers, logged
end

return requests
