-- Decrypts the files and values of ansible-vault, formats 1.1 and 1.2.
local native = ...

local machine = native.globals.require("local")
local plain_text = native.internal("plain_text")
local with_local_reads = native.internal("with_local_reads")

local vault = {}

---@class inventory.VaultSource
---@field path string?  nil: the password is typed
---@field label string?
---@field directory string?  of the project that names it, as a prefix

---@type inventory.VaultSource[]
local of_projects = {}
---@type table<string, any>, table<string, string?>
local passwords, decrypted = {}, {}
--- Deriving a key is slow, and many hosts have the same value.
---@type table<string, true?>
local is_wrong = {}

--- The file of --vault-password-file, which sets this variable; nil: there is none.
---@return string?
function vault.password_file()
  local getenv = native.globals.os.getenv
  local path = getenv("ANSIBLE_VAULT_PASSWORD_FILE") or ""
  return path ~= "" and (path:gsub("^~%f[/]", { ["~"] = getenv("HOME") })) or nil
end

--- Adds the passwords that an ansible.cfg names. Each is read when a vault needs it.
---@param sources inventory.VaultSource[]
function vault.add_passwords(sources)
  for _, source in ipairs(sources) do
    local is_known = false
    for _, known in ipairs(of_projects) do
      is_known = is_known or known.path == source.path and known.label == source.label
    end
    if not is_known then of_projects[#of_projects + 1] = source end
  end
end

---@return boolean
function vault.has_password() return vault.password_file() ~= nil or of_projects[1] ~= nil end

---@param format string
---@param ... any
local function fail(format, ...) error(native.new_error("inventory.vault", format:format(...)), 0) end

--- True for an executable file that is a program. Some file systems mark all files as executable.
---@param path string
---@param text string
---@return boolean
function vault.is_program(path, text)
  return (text:find("^#!") or text:find("^\127ELF")) ~= nil and machine.stat(path).mode:sub(-3):find("[1357]") ~= nil
end

--- A script gets the label if its name ends in -client, as in Ansible.
---@param path string
---@param source inventory.VaultSource
---@return string[]
local function command_of(path, source)
  local command = { native.absolute_path(path) }
  if not source.directory then return command end
  if tonumber(machine.stat(path).mode:sub(-1)) % 4 >= 2 then
    fail("everybody may write to the vault password script %s; chmod o-w %s", path, path)
  end
  if path:gsub("%.[^./]*$", ""):find("%-client$") then command = { command[1], "--vault-id", source.label } end
  if source.directory == "" then return command end
  return { "/bin/sh", "-c", 'cd -- "$0" && exec "$@"', native.absolute_path(source.directory), unpack(command) }
end

---@param source inventory.VaultSource
---@return any secret
local function read_password(source)
  local path, secret = source.path, native.globals.require("ops.secret")
  if not path then return secret.input(("Vault password (%s)"):format(source.label)) end
  if not machine.exists(path) then fail("the vault password file %s does not exist", path) end
  local text = machine.read_file(path)
  if vault.is_program(path, text) then return secret.command(command_of(path, source)) end
  text = plain_text.trim(native.decode_text(text, true).text or text)
  if text == "" then fail("the vault password file %s is empty", path) end
  return native.hidden_text(text, "the vault password")
end

--- The passwords to try: that of --vault-password-file, those with the vault's label, then the others.
---@param label string
---@return inventory.VaultSource[]
local function sources_for(label)
  local path = vault.password_file()
  local found = { path and { path = path } }
  for _, has_label in ipairs { true, false } do
    for _, source in ipairs(of_projects) do
      if (source.label == label) == has_label then found[#found + 1] = source end
    end
  end
  return found
end

--- nil and the error if the password cannot be read. Like Ansible, opshost then tries the others.
---@param source inventory.VaultSource
---@return any? secret
---@return any? failure
local function password_of(source)
  local key = (source.path or "") .. "@" .. (source.label or "")
  if passwords[key] then return passwords[key] end
  local ok, result = native.pcall(with_local_reads, read_password, source)
  if not ok and (native.is_stop(result) or not native.is_error(result)) then error(result, 0) end
  if not ok then return nil, result end
  passwords[key] = result
  return result
end

---@param hex string
---@return string
local function bytes_of(hex)
  return (hex:gsub("%x%x", function(pair) return string.char(tonumber(pair, 16)) end))
end

---@param text string
---@param what string the file or variable, for errors
---@return string
function vault.decrypt(text, what)
  if not vault.has_password() then
    error(native.new_error("inventory.encrypted",
      what .. " is encrypted by ansible-vault; give its password with --vault-password-file"), 0)
  end
  local key = (vault.password_file() or "") .. text
  if decrypted[key] then return decrypted[key] end
  local label, body = text:match("^%s*$ANSIBLE_VAULT;1%.[12];AES256;?(%S*)(.*)")
  if not body then fail("%s has an unknown vault format; opshost reads 1.1 and 1.2 with AES256", what) end
  local salt, mac, ciphertext = bytes_of(body:gsub("%s", "")):match("^(%x+)\n(%x+)\n(%x+)$")
  if not salt then fail("%s is not a complete vault; restore it", what) end
  local tried, first_failure = {}, nil
  for _, source in ipairs(sources_for(label == "" and "default" or label)) do
    local password, failure = password_of(source)
    local attempt = (source.path or "") .. "@" .. (source.label or "") .. text
    local padded = password and not is_wrong[attempt]
      and native.hidden("ops.inventory").decrypt(password, bytes_of(salt), bytes_of(mac), bytes_of(ciphertext))
    if padded then
      decrypted[key] = padded:sub(1, -padded:byte(-1) - 1)
      return decrypted[key]
    end
    is_wrong[attempt] = password and true
    first_failure = first_failure or failure
    tried[#tried + 1] = password and (source.path and "in " .. source.path or "that you typed")
  end
  if first_failure and not (tried[1] and vault.password_file()) then error(first_failure, 0) end
  error(native.new_error("inventory.vault", ("cannot decrypt %s: the password %s is wrong, or the vault was altered")
    :format(what, table.concat(tried, " and "))), 0)
end

local has_warned = false

--- For a value that no password opens. That is usual for the vault id of another team. Otherwise the password is
--- probably mistyped, which the operator should know before a step fails.
---@param text string
---@param problem string
function vault.warn_if_own(text, problem)
  local label = text:match("AES256;(%S+)") or "default"
  for _, source in ipairs(sources_for(label)) do
    if (source.label or "default") == label and not has_warned then
      has_warned = true
      native.warn(problem .. ". A step that uses this value will fail")
    end
  end
end

--- Decrypts the text of a file, if it is a vault and there is a password.
---@param text string
---@param path string
---@return string text
---@return boolean is_vault
function vault.open(text, path)
  local is_vault = text:sub(1, 40):gsub("[%z\128-\255]", ""):find("^$ANSIBLE_VAULT;")
  -- A bundle has only the first line of a vault.
  if not is_vault or text:find("^%S*%s*$") or not vault.has_password() then return text, false end
  return vault.decrypt(native.decode_text(text, true).text or text, path), true
end

return vault
