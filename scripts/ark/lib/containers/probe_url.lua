-- The platform's second kind of probe: "http://container:8080/ping" has to reply with 2xx or 3xx, and
-- "tcp://container:3306" has to accept a connection. The word `container` stands for the container's own address.
local M = {}

-- A server may listen only on the address that its host name has.
local SCRIPT = [[
{ exec 3<>"/dev/tcp/127.0.0.1/$1" || exec 3<>"/dev/tcp/$HOSTNAME/$1"; } 2>/dev/null ||
  { echo "port $1 does not answer"; exit 1; }
[ -n "$2" ] || exit 0
printf 'GET %s HTTP/1.0\r\nHost: localhost:%s\r\n\r\n' "$2" "$1" >&3
read -r _ status _ <&3
case $status in [23]*) exit 0 ;; esac
echo "GET $2 on port $1 got ${status:-no reply}"; exit 1]]

--- The command that runs this probe in its container; nil for another scheme or host.
---@param url string
---@return string[]?
function M.command(url)
  local scheme, port, path = url:match("^(%l+)://container:(%d+)(.*)$")
  if not scheme then scheme, port, path = url:match("^(%l+)://container(:?)(.*)$") end
  if port == ":" then return nil end
  local is_http = scheme == "http" and (path == "" or path:find("^/"))
  if not is_http and not (scheme == "tcp" and port ~= "" and path:find("^/?$")) then return nil end
  return { "bash", "-c", SCRIPT, "bash", port ~= "" and port or "80",
    is_http and (path ~= "" and path or "/") or "" }
end

return M
