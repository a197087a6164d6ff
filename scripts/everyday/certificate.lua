-- Rotate a TLS certificate: check its key, chain and names first, and the served certificate after the reload.
local ensure, library, ops = require "ops.ensure", require "ops.library", require "ops"
local hosts, x509 = require "everyday.lib.hosts", require "everyday.lib.tls.x509"
local list, param = require "ops.list", require("ops.procedure").param
local tls_versions = require "everyday.lib.tls.versions"

--- Seconds. The checks of the TLS versions must not use up `timeout`, however many names there are.
local HANDSHAKE_TIME = 1
--- A server can have a certificate of each kind for one name.
local KEY_KINDS = { {}, { "-sigalgs", "RSA-PSS+SHA256:RSA+SHA256" }, { "-sigalgs", "ECDSA+SHA256:ECDSA+SHA384" } }

---@param options table  of certificate.load
---@param key table?
---@param key_problem string?
---@return table?  the public data of the certificate
---@return string?
local function examine(options, key, key_problem)
  local chain, problem = x509.read_chain(options.certificate)
  if not chain or not key then return nil, problem or key_problem end
  local leaf, pem, needed = chain[1], "", ""
  for i, one in ipairs(chain) do
    if one.public_key == key.public_key and leaf.public_key ~= key.public_key then
      return nil, ("the chain is out of order: the key's certificate is number %d in the file; put it first"):format(i)
    end
    pem = pem .. one.pem
    -- A server may leave out the root.
    if i == 1 or one.subject_hash ~= one.issuer_hash then needed = pem end
  end
  if leaf.public_key ~= key.public_key then
    return nil, ("the key %s does not match %s; give the key of its signing request"):format(options.key, leaf.subject)
  end
  if not leaf.has_alternative_names then return nil, "it has no subjectAltName, and clients ignore the common name" end
  for _, name in ipairs(options.names) do
    if not x509.covers(leaf.names, name) then
      return nil, ("it is not valid for %s, only for %s"):format(name, table.concat(leaf.names, ", "))
    end
  end
  problem = x509.chain_problem(chain, options.ca_file, options.valid_for)
  return not problem and { leaf = leaf, pem = pem, needed = needed } or nil, problem
end

---@param host any
---@param address string
---@param name string
---@param kind string[]?
---@return string  the chain that a client gets; empty if the handshake fails
---@return string  the error of openssl
local function served(host, address, name, kind)
  local result = host:read({ "openssl", "s_client", "-showcerts", "-connect", address, "-servername", name,
    unpack(kind or {}) }, { accept = { 0, 1 }, timeout = "15s" })
  return table.concat(x509.blocks(result.stdout)), result.stderr:match("[^\n]*")
end

---@param host any
---@param address string
---@param names string[]
---@param expected fun(name: string): string[]  the served chain must begin with one of these
---@return boolean
---@return string?
local function serves(host, address, names, expected)
  for _, name in ipairs(names) do
    local found, first = false, nil
    for _, kind in ipairs(KEY_KINDS) do
      local chain = served(host, address, name, kind)
      first = first or x509.blocks(chain)[1]
      for _, pem in ipairs(expected(name)) do found = found or chain:sub(1, #pem) == pem end
      if found then break end
    end
    local other = not found and first and x509.parse(first)
    if not found then return false, name .. " gets " .. (other and x509.summary(other) or "no certificate") end
  end
  return true
end

--- certbot links live/NAME/fullchain.pem to archive/NAME/fullchain1.pem, and the server's path may link to either.
---@param host any
---@param path string  exists, so its links have no cycle
---@return boolean
local function is_from_certbot(host, path)
  local target = host:stat(path, { follow = false }).target
  if not target then return path:find("/archive/[^/]+/%l+%d+%.pem$") ~= nil end
  return is_from_certbot(host, (target:find("^/") and "" or path:match("^.*/") or "") .. target)
end

---@class everyday.CertificateBefore
---@field file string  the first certificate of the file
---@field served table<string, string>  by name
---@field versions table<string, string[]>  of TLS, by name
---@field needs_reload boolean?
---@field parameters string?

--- What the host has before the rotation. Refuses a rotation that would lose a name or a TLS version, or that
--- cannot be verified.
---@param ctx any
---@param host any
---@param new table
---@param options table
---@return everyday.CertificateBefore
local function inspect(ctx, host, new, options)
  local function refuse(problem, ...)
    ctx:refuse(("the certificate on %s cannot be rotated: " .. problem):format(hosts.name(host), ...))
  end
  for _, path in ipairs { options.certificate_path, options.key_path } do
    if not host:exists(path) then refuse("%s does not exist; give the path in the server's configuration", path) end
    if is_from_certbot(host, path) then
      refuse("%s belongs to certbot, whose next renewal would fail or replace the new certificate. Renew it with"
        .. " certbot, or configure the server with files of its own", path)
    end
  end
  local text = host:read_file(options.certificate_path)
  local blocks = x509.blocks(text)
  local file = blocks[1] and x509.parse(blocks[1])
  if not file then refuse("%s has no PEM certificate", options.certificate_path) end
  if text:find("PRIVATE KEY-----", 1, true) and options.key_path ~= options.certificate_path then
    refuse("%s has the key too; give this path also as `key_path`", options.certificate_path)
  end
  local before, olds = { file = blocks[1], served = {}, versions = {} }, { file }
  -- HAProxy and Apache read these from the certificate's file.
  local parameters = text:match("%-%-%-%-%-BEGIN DH PARAMETERS%-+[^-]+%-+END DH PARAMETERS%-+")
  before.parameters = parameters and parameters .. "\n" or ""
  for _, name in ipairs(new.names) do
    local chain, failure = served(host, options.address, name)
    if chain == "" then refuse("%s serves no certificate for %s: %s", options.address, name, failure) end
    before.served[name] = x509.blocks(chain)[1]
    local old = before.served[name] ~= before.file and x509.parse(before.served[name])
    if old and x509.covers(old.names, name) then table.insert(olds, old) end
    before.versions[name] = tls_versions.working(host, options.address, name)
    local problem = list.contains(before.versions[name], "1.2")
      and tls_versions.foreseen_problem(host, options, name, old or assert(file), new.leaf)
    if problem then refuse("%s", problem) end
  end
  for _, old in ipairs(olds) do
    local lost = {}
    for _, name in ipairs(old.names) do
      if not x509.covers(new.leaf.names, name) and not x509.covers(new.drop_names, name) then lost[#lost + 1] = name end
    end
    if lost[1] then
      refuse("the old one is valid for %s, and the new one is not. List names that no client uses in `drop_names`"
        .. " (--drop-names)", table.concat(lost, ", "))
    end
  end
  before.needs_reload = table.concat(blocks) == new.pem
    and not serves(host, options.address, new.names, function() return { new.needed } end)
  return before
end

local SERVER = {
  certificate_path = param.string { doc = "the server's file with the certificate and its chain" },
  key_path = param.string { doc = "its file with the key; the same path if one file has both, as for HAProxy" },
  address = param.string { default = "127.0.0.1:443", doc = "where the host itself reaches the server" },
  reload = { type = "function", doc = "called as reload(host): makes the server read the files; may be repeated" },
  timeout = param.duration { default = "30s", doc = "how long the server may take to serve the certificate" },
}

local certificate = {}

certificate.load = library.fn {
  name = "certificate.load", arguments = { "ctx", "options" },
  doc = [[
Read and check a certificate and its key, for `check` and `install`. `uses` needs `["local"] = "observe"`, and this
machine needs OpenSSL 3.

The run is refused if the key is encrypted, weak or of another certificate, if the chain is incomplete or out of order,
if a certificate of the chain is not valid now or expires soon, or if a name is missing. Revocation is not checked. The
files may be PEM or DER, and one file may have both. The journal gets the certificate, but never the key: a resume reads
the key again, and a rollback needs neither file.]],
  options = {
    certificate = param.path { doc = "the local file with the certificate, followed by its intermediates" },
    key = param.path { doc = "the local file with its private key" },
    names = param.strings { doc = "names that clients request; the served certificate is checked for each (SNI)" },
    drop_names = param.strings { optional = true, doc = "names of the old certificate that the new one may lack" },
    ca_file = param.path { optional = true, doc = "the trusted roots, as PEM; default: those of this machine" },
    valid_for = param.duration { default = "1d", doc = "how long the chain must still be valid" },
  },
  example = [[
local new = certificate.load(ctx, { certificate = p.certificate, key = p.key, names = { "shop.example" } })]],
  run = function(ctx, options)
    if not options.names[1] then ctx:refuse("`names` is empty; give a name that clients request") end
    local key, key_problem = x509.read_key(options.key)
    local public = ctx:fact("certificate for " .. options.names[1], function()
      local found, problem = examine(options, key, key_problem)
      return found or ctx:refuse(("the certificate %s cannot be used: %s"):format(options.certificate, problem))
    end)
    ctx:log("new certificate: " .. x509.summary(public.leaf))
    if key and key.public_key ~= public.leaf.public_key then
      key, key_problem = nil, options.key .. " has another key than at the start of the run"
    end
    return { leaf = public.leaf, pem = public.pem, needed = public.needed, names = options.names,
      drop_names = options.drop_names or {}, key = key and key.secret, key_problem = key_problem }
  end,
}

certificate.check = library.fn {
  name = "certificate.check", arguments = { "ctx", "host", "new", "options" }, options = SERVER,
  doc = [[
Refuse the run if `install` with these options would be refused: a file is missing on the ssh host, the server does not
answer, the old certificate has a name that the new one lacks, or nginx has no TLS 1.2 cipher for the new kind of key.
Call it for all hosts before the first change.]],
  example = "certificate.check(ctx, host, new, nginx)",
  run = function(ctx, host, new, options)
    ctx:fact("check of " .. options.certificate_path, function()
      return inspect(ctx, host, new, options) ~= nil
    end)
  end,
}

certificate.install = library.fn {
  name = "certificate.install", arguments = { "ctx", "host", "new", "options" }, options = SERVER,
  doc = [[
Replace the certificate and the key on an ssh host, reload the server, and wait until it serves the new chain for each
name. Each TLS version that worked before must work again.
`uses` needs `ssh = "change"`, and the host needs `openssl`. The files keep their owners and modes. Each
host needs its own group, as in `ctx:rolling`; so does `check`. A link stays, and its target is replaced; the files of
certbot are refused. DH parameters in the certificate's file stay.

A rollback restores both files, reloads, and waits for the old certificate. The old key stays in the run's backup on the
host, until `opshost runs --prune` deletes the run. If the host had the new files already and only the reload was
missing, a rollback cannot bring the old certificate back.]],
  example = [[
certificate.install(ctx, host, new, { certificate_path = "/etc/nginx/tls/site.crt",
  key_path = "/etc/nginx/tls/site.key", reload = function() service.reload(host, "nginx") end })]],
  run = function(ctx, host, new, options)
    local on, subject = ensure.on(ctx, host), options.certificate_path
    local before = ctx:fact("old " .. subject, function() return inspect(ctx, host, new, options) end)
    local timeout = options.timeout
    for _, versions in pairs(before.versions) do timeout = timeout + #versions * HANDSHAKE_TIME end
    local function reload() options.reload(host) end
    local function works(expected, replaced)
      local is_served, problem = serves(host, options.address, new.names, expected)
      for _, name in ipairs(is_served and new.names or {}) do
        problem = problem or tls_versions.problem(host, options.address, name, before.versions[name], replaced)
      end
      return problem == nil, problem
    end
    local function serves_new()
      return works(function() return { new.needed } end, before.file ~= new.leaf.pem and before.file or nil)
    end
    local function serves_old()
      return works(function(name) return { before.file, before.served[name] } end)
    end
    -- Without the key, the guard stops each change. A rollback needs only the names of the steps.
    local key = new.key or ops.secret.hide("the key is not available")
    ctx:handler("reload for " .. subject, {
      run = reload, verify = serves_new, verify_undo = serves_old, timeout = timeout,
    }, function()
      ctx:guard("the key matches " .. subject, function() return new.key ~= nil, new.key_problem end, function()
        if options.key_path == options.certificate_path then
          on:file(options.key_path, ops.secret.format("%s%s%s", new.pem, key, before.parameters))
        else
          on:file(options.key_path, key)
          on:file(options.certificate_path, new.pem .. before.parameters)
        end
      end, { in_rollback = false })
    end)
    if before.needs_reload then
      ctx:step("serve " .. subject, { done = serves_new, run = reload, repeatable = true, timeout = timeout,
        irreversible = "the old certificate is only in the server's memory", needs_no_undo = true })
    end
  end,
}

return certificate
