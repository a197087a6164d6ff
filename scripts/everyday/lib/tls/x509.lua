-- Reads and verifies certificates and keys with the openssl of this machine.
-- A function that can fail returns nil and a text with the cause and the advice.
local machine, ops = require "local", require "ops"

local x509 = {}

---@class everyday.X509
---@field pem string
---@field subject string
---@field issuer string
---@field subject_hash string
---@field issuer_hash string
---@field starts string
---@field expires string
---@field public_key string
---@field names string[]  in lower case; the common name if it has no alternative names
---@field has_alternative_names boolean

--- `openssl verify` reads the certificate from its stdin, and the intermediates only from a file.
local VERIFY = [[printf %s "$CHAIN" | { printf %s "$CHAIN" | openssl verify -untrusted /dev/fd/3 "$@"; } 3<&0]]

---@param path string
---@return string?
---@return string?
local function read(path)
  local text, failure = ops.try(function() return machine.read_file(path) end, { "local.*" })
  return text, failure and failure.message
end

--- What a file has in place of the expected content.
---@param text string
---@return string
local function content_of(text)
  if text:find("^\48\130..\2\1\3") then return "it is a PKCS #12 file; convert it with `openssl pkcs12 -nodes`" end
  if text:find("BEGIN PKCS7", 1, true) or text:find("^\48\130..\6\9\42\134\72\134\247\13\1\7\2") then
    return "it is a PKCS #7 file; convert it with `openssl pkcs7 -print_certs`"
  end
  if text:find("^\255\254") or text:find("^\254\255") then return "it is in UTF-16; save it as UTF-8" end
  local label = text:match("%-%-%-%-%-BEGIN ([%u%d ]+)%-%-%-%-%-")
  return label and ('its first PEM block is "%s", which is damaged or of another kind'):format(label)
    or text == "" and "it is empty" or "it is neither PEM nor DER"
end

--- The certificates in a text, as openssl writes them.
---@param text string
---@return string[]
function x509.blocks(text)
  local blocks = {}
  for body in text:gmatch("%-%-%-%-%-BEGIN CERTIFICATE%-%-%-%-%-([^-]*)%-%-%-%-%-END CERTIFICATE%-%-%-%-%-") do
    local lines = body:gsub("%s", ""):gsub(("."):rep(64), "%0\n"):gsub("\n$", "")
    blocks[#blocks + 1] = "-----BEGIN CERTIFICATE-----\n" .. lines .. "\n-----END CERTIFICATE-----\n"
  end
  return blocks
end

---@param pem string
---@return everyday.X509?  nil: it is damaged
function x509.parse(pem)
  local result = machine.read({ "openssl", "x509", "-noout", "-nameopt", "RFC2253,-esc_msb", "-subject", "-issuer",
    "-subject_hash", "-issuer_hash", "-dates", "-pubkey", "-ext", "subjectAltName" }, { stdin = pem, accept = "any" })
  if result.exit_code ~= 0 then return nil end
  local text, one = result.stdout, { pem = pem, names = {} }
  one.subject, one.issuer, one.subject_hash, one.issuer_hash, one.starts, one.expires =
    text:match("^subject=(.-)\nissuer=(.-)\n(%x+)\n(%x+)\nnotBefore=(.-)\nnotAfter=(.-)\n")
  one.public_key = text:match("%-%-%-%-%-BEGIN PUBLIC KEY.-END PUBLIC KEY%-%-%-%-%-\n")
  for kind, name in (text:match("Subject Alternative Name:.-\n(.*)") or ""):gmatch("(%u[%a ]*):([^,%s]+)") do
    if kind == "DNS" or kind == "IP Address" then table.insert(one.names, name:lower()) end
  end
  one.has_alternative_names = one.names[1] ~= nil
  one.names[1] = one.names[1] or one.subject:lower():match("%f[%w]cn=([%w*_-]+%.[%w._-]+)")
  return one
end

---@param one everyday.X509
---@return string
function x509.summary(one)
  return ("%s for %s, expires %s"):format(one.subject, table.concat(one.names, ", "), one.expires)
end

--- A wildcard matches exactly one label.
---@param names string[]
---@param name string
---@return boolean
function x509.covers(names, name)
  name = name:lower():gsub("%.$", "")
  for _, own in ipairs(names) do
    if own:lower() == name or own:lower() == name:gsub("^[^.]+", "*") then return true end
  end
  return false
end

---@param path string
---@return everyday.X509[]?
---@return string?
function x509.read_chain(path)
  local text, problem = read(path)
  if not text then return nil, problem end
  local blocks, chain = x509.blocks(text), {}
  local count = select(2, text:gsub("BEGIN CERTIFICATE%-", ""))
  if count == 0 then
    blocks = x509.blocks(machine.read({ "openssl", "x509", "-inform", "DER", "-in", path }, { accept = "any" }).stdout)
    if not blocks[1] then return nil, "the file has no certificate: " .. content_of(text) end
  end
  for i = 1, math.max(count, #blocks) do
    chain[i] = blocks[i] and x509.parse(blocks[i])
    if not chain[i] then return nil, "a certificate in the file is damaged or cut off; copy the file again" end
  end
  return chain
end

---@param path string
---@return { secret: any, public_key: string }?
---@return string?
function x509.read_key(path)
  -- With a passphrase, openssl does not prompt for one.
  local result = machine.read({ "openssl", "pkey", "-in", path, "-passin", "pass:" }, { accept = "any" })
  if result.exit_code == 0 then
    local secret = ops.secret.hide(result.stdout)
    return { secret = secret, public_key = machine.read({ "openssl", "pkey", "-pubout" }, { stdin = secret }).stdout }
  end
  local text, problem = read(path)
  if not text then return nil, problem end
  -- The bytes are the object identifier of PKCS #5 in a DER file.
  if text:find("ENCRYPTED", 1, true) or text:sub(1, 20):find("\42\134\72\134\247\13\1\5", 1, true) then
    return nil, ("the key %s is encrypted, and a reload cannot ask for its passphrase; decrypt it with `openssl pkey`")
      :format(path)
  end
  return nil, ("%s has no private key: %s"):format(path, content_of(text))
end

---@param chain everyday.X509[]
---@param ca_file string?
---@param valid_for number  seconds
---@return string?  why a client would reject the chain
function x509.chain_problem(chain, ca_file, valid_for)
  for i = 2, #chain do
    if chain[i].subject_hash ~= chain[i - 1].issuer_hash or chain[i].pem == chain[i - 1].pem then
      return ("the chain is out of order: %s is followed by %s, not by its issuer %s. Put each issuer after the"
        .. " certificate that it has signed"):format(chain[i - 1].subject, chain[i].subject, chain[i - 1].issuer)
    end
  end
  local pems, trust = {}, ca_file and { "-no-CApath", "-no-CAstore", "-CAfile", ca_file } or {}
  for i, one in ipairs(chain) do pems[i] = one.pem end
  local command = { "sh", "-c", VERIFY, "sh", "-purpose", "sslserver", "-auth_level", "2", "-show_chain",
    unpack(trust) }
  local result = machine.read(command, { env = { CHAIN = table.concat(pems) }, accept = "any" })
  local code, depth, reason = (result.stderr .. result.stdout):match("error (%d+) at (%d+) depth lookup: *([^\n]*)")
  local culprit, last = chain[(tonumber(depth) or 0) + 1], chain[#chain]
  local roots = ca_file or "the system's CAs"
  -- The CA file may have intermediates too, but clients have only the root.
  local lacks_intermediate = result.stdout:find("\ndepth=" .. #chain + 1 .. ":")
  if code == "2" or code == "20" or lacks_intermediate then
    return ("the chain is incomplete: it ends before %s, which is no root in %s. Append the intermediate certificates"
      .. " to the file, or give the root of your own CA as the CA file"):format(last.issuer, roots)
  elseif code == "18" or code == "19" then
    return ("the root %s is not in %s; give it as the CA file"):format(last.subject, roots)
  elseif code then
    return ("openssl rejects %s: %s"):format(culprit and ("%s (valid from %s to %s)")
      :format(culprit.subject, culprit.starts, culprit.expires) or "the CA's certificate", reason)
  elseif result.exit_code ~= 0 then
    return "openssl cannot verify the chain; the CA file must be PEM: " .. result.stderr:match("[^\n]*")
  end
  for i = 1, #chain do
    if machine.read({ "openssl", "x509", "-noout", "-checkend", ("%d"):format(valid_for) },
      { stdin = pems[i], accept = { 0, 1 } }).exit_code == 1 then
      return ("%s expires %s, in less than %s (`valid_for`)")
        :format(chain[i].subject, chain[i].expires, ops.duration_text(valid_for))
    end
  end
end

return x509
