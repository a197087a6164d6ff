-- Which TLS versions a server speaks, and whether they would still work with another kind of key.
local list, text = require "ops.list", require "ops.text"
local x509 = require "everyday.lib.tls.x509"

local versions = {}

local ALL = { "1.0", "1.1", "1.2", "1.3" }
--- OpenSSL 3 offers the versions before 1.2 only at the security level 0.
local FLAGS = {
  ["1.0"] = { "-tls1", "-cipher", "DEFAULT:@SECLEVEL=0" },
  ["1.1"] = { "-tls1_1", "-cipher", "DEFAULT:@SECLEVEL=0" },
  ["1.2"] = { "-tls1_2" },
  ["1.3"] = { "-tls1_3" },
}

--- Prints the `ssl_ciphers` of an nginx that uses the file $1. The rest of its configuration may have secrets.
local NGINX_CIPHERS = [=[
configuration=$(nginx -T 2>/dev/null) || exit 0
case $configuration in *"$1"*) ;; *) exit 0 ;; esac
printf '%s\n' "$configuration" | sed 's/#.*//' | tr '\n;{}' ' \n\n\n' |
  sed -n 's/^[[:space:]]*ssl_ciphers[[:space:]]//p']=]

---@param host any
---@param address string
---@param name string
---@param flags string[]
---@return string?  the server's certificate; nil: the handshake fails
local function handshake(host, address, name, flags)
  local command = { "openssl", "s_client", "-showcerts", "-connect", address, "-servername", name, unpack(flags) }
  -- Loading the trusted roots would take most of the time, and the chain is not verified here.
  local how = { accept = { 0, 1 }, timeout = "15s", env = { SSL_CERT_FILE = "/dev/null" } }
  return x509.blocks(host:read(command, how).stdout)[1]
end

---@param host any
---@param address string
---@param name string
---@return string[]  such as { "1.2", "1.3" }
function versions.working(host, address, name)
  return list.filter(ALL, function(version) return handshake(host, address, name, FLAGS[version]) ~= nil end)
end

---@param host any
---@param address string
---@param name string
---@param wanted string[]  of `working`
---@param replaced string?  a certificate that shows an answer to be from a process before the reload
---@return string?
function versions.problem(host, address, name, wanted, replaced)
  for _, version in ipairs(wanted) do
    local leaf = handshake(host, address, name, FLAGS[version])
    if not leaf then
      return ("%s no longer works with TLS %s, so such clients are locked out. Check that the server's ciphers"
        .. " match the kind of the key"):format(name, version)
    end
    if leaf == replaced then return ("%s still gets the old certificate with TLS %s"):format(name, version) end
  end
  return nil
end

--- The kind of a key, by the algorithm's identifier at the start of its base64.
---@param public_key string  PEM
---@return "RSA"|"ECDSA"|nil
local function kind_of(public_key)
  local start = public_key:match("\n(%S+)") or ""
  if start:find("BgkqhkiG9w0BAQE", 1, true) or start:find("DQYJKoZIhvcNAQEB", 1, true) then return "RSA" end
  if start:find("HKoZIzj0CA", 1, true) or start:find("ByqGSM49AgE", 1, true) then return "ECDSA" end
  return nil
end

--- Before TLS 1.3, each cipher works with one kind of key. A server does not show its ciphers for another kind, so
--- this reads them from nginx. For other servers only the check after the reload finds the problem.
---@param host any
---@param options table  of certificate.install
---@param name string
---@param old everyday.X509
---@param new everyday.X509
---@return string?
function versions.foreseen_problem(host, options, name, old, new)
  local kind = kind_of(new.public_key)
  if not kind or kind == kind_of(old.public_key) then return nil end
  local settings = host:read({ "sh", "-c", NGINX_CIPHERS, "sh", options.certificate_path }).stdout
  local others = { "ALL" }
  for _, setting in ipairs(text.lines(settings)) do
    local ciphers = host:read({ "openssl", "ciphers", "-v", (setting:gsub("[%s\"']", "")) }, { accept = "any" })
    if ciphers.exit_code ~= 0 or ciphers.stdout:find("Au=" .. kind, 1, true) then return nil end
    for cipher in ciphers.stdout:gmatch("(%S+) +%S+ +Kx=%S+ +Au=[A-Z]") do table.insert(others, "!" .. cipher) end
  end
  -- If the server accepts any other cipher, these settings belong to other virtual hosts.
  if not others[2] or handshake(host, options.address, name, { "-tls1_2", "-cipher", table.concat(others, ":") }) then
    return nil
  end
  return ("the new key is %s, and nginx has no cipher for it, so TLS 1.2 clients of %s would be locked out. Add one"
    .. " such as ECDHE-%s-AES128-GCM-SHA256 to `ssl_ciphers`, or keep the old kind of key"):format(kind, name, kind)
end

return versions
