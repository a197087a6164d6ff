-- Redirects of changes, and cookies.
-- opshost: not portable
local data = require "data"
local http = require "http"
local machine = require "local"
local ops = require "ops"
local server_test = require "bindings.http.server"
local t = require "testing"

local function echo(response) return data.from_json(response.body) end

server_test("a change follows 307 and 308 on request, once for each URL, and only to named servers", function(base)
  local other = base:gsub("127%.0%.0%.1", "localhost")
  local function to(code, location) return ("%s/redirect?code=%d&to=%s"):format(base, code, location) end
  local function refused(url, options, ending)
    options.proxy = "none"
    local message = t.raises("http.status", nil, function() http.post(url, options) end).message
    t.equal(message:match(", a redirect to (.*)$"), ending)
  end
  t.raises("http.status", ("POST %s was answered with status 307 Temporary Redirect, a redirect to %s/echo; to send "
    .. "the request there too, give follow = true"):format(to(307, "/echo?sig"), base),
    function() http.post(to(307, "/echo?sig")) end)
  local file = machine.temp() .. "/body"
  machine.write_file(file, "of a file")
  local seen = echo(http.put(to(308, "/echo"), { follow = true, body_file = file }))
  t.equal({ seen.method, seen.body }, { "PUT", "of a file" })
  t.equal(echo(http.query(to(307, "/echo"), { follow = true, body = "q" })).body, "q")
  t.equal(http.post(to(307, "/echo"), { follow = true, accept = "any" }).status, 307)
  refused(to(303, "/echo"), { follow = true }, base .. "/echo; if that is expected, add 303 to `accept`")
  refused(base .. "/again", { follow = true }, base .. "/again; the request was sent there already")
  refused(to(307, other .. "/echo"), { follow = true },
    ('%s/echo; to send the request there too, give follow_to = { "%s" }'):format(other, other))
  seen = echo(http.post(to(307, other .. "/echo"),
    { follow_to = { other }, proxy = "none", body = "b", headers = { ["X-Vault-Token"] = "t" } }))
  t.equal({ seen.method, seen.body, seen.headers["x-vault-token"] }, { "POST", "b", "t" })
  t.raises("usage.argument", "follow_to takes servers without a path, such as " .. other,
    function() http.post(base .. "/echo", { follow_to = { other .. "/echo" } }) end)
end)

--- The URL at which the server sets these cookies.
local function setting(base, cookies, location)
  local url = base .. "/cookies?" .. (location and "to=" .. location or "")
  for _, cookie in ipairs(cookies) do
    url = url .. "&set=" .. cookie:gsub("%W", function(byte) return ("%%%02X"):format(byte:byte()) end)
  end
  return url
end

server_test("a session keeps the cookies of a login until the server deletes them", function(base)
  local function sent(cookies) return echo(http.get(base .. "/echo", { cookies = cookies })).headers.cookie end
  local given = { "sid=a=b; Expires=Wed, 21 Oct 2099 07:28:00 GMT; HttpOnly", 'csrf = "q"', "broken" }
  local plain = http.get(setting(base, given))
  t.equal({ plain.set_cookie, plain.headers["set-cookie"], plain.cookies }, { given, table.concat(given, ", ") })
  t.equal(http.get(base .. "/echo").set_cookie, nil)
  local session = http.post(setting(base, given, "/home"), { cookies = {}, accept = { 302 } }).cookies
  t.equal({ sent(session), tostring(session.sid), sent {} }, { 'csrf="q"; sid=a=b', "<***>" })
  for attributes, is_kept in pairs { ["Max-Age=0"] = false, ["max-age=-1"] = false, ["Expires=never"] = true,
    ["Expires=Thu, 01 Jan 1970 00:00:00 GMT"] = false, ["expires=Thu, 01-Jan-70 00:00:01 GMT"] = false,
    ["expires=Wed, 21-Oct-2099 07:28:00 GMT"] = true, ["Max-Age=9; Expires=Thu, 01 Jan 1970 00:00:00 GMT"] = true } do
    local now = http.get(setting(base, { "sid=new; Path=/; " .. attributes }), { cookies = session }).cookies
    t.equal({ attributes, sent(now) }, { attributes, 'csrf="q"' .. (is_kept and "; sid=new" or "") })
  end
  t.raises("usage.argument", nil, function() sent { sid = ops.secret.hide "a; admin=1" } end)
  t.raises("usage.argument", "cookies and the header Cookie exclude each other",
    function() http.get(base .. "/echo", { cookies = {}, headers = { Cookie = "a=1" } }) end)
end)

server_test("a redirect keeps its cookies only in a session, and only for its server", function(base)
  local other = base:gsub("127%.0%.0%.1", "localhost")
  local function sent(url, cookies) return echo(http.get(url, { cookies = cookies, proxy = "none" })).headers.cookie end
  t.equal(sent(setting(base, { "sid=1" }, "/echo"), {}), "sid=1")
  t.equal(sent(setting(base, { "sid=1" }, "/echo")), nil)
  t.equal(sent(setting(base, { "sid=1" }, other .. "/echo"), {}), nil)
  t.equal(http.get(base .. "/redirect?to=" .. other .. "/cookies?set=sid=2", { cookies = {}, proxy = "none" }).cookies,
    {})
end)
