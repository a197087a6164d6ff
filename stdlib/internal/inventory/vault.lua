-- Decrypts the files and values of ansible-vault, formats 1.1 and 1.2.
local native = ...

local machine = native.globals.require("local")
local plain_text = native.internal("plain_text")
local with_local_reads = native.internal("with_local_reads")

local vault = {}

--- password file -> its password, and the texts that it has decrypted
---@type table<string, { password: any, texts: table<string, string?> }?>
local keys = {}

--- The file of --vault-password-file, which sets this variable; nil: there is none.
---@return string?
function vault.password_file()
  local getenv = native.globals.os.getenv
  local path = getenv("ANSIBLE_VAULT_PASSWORD_FILE") or ""
  return path ~= "" and (path:gsub("^~%f[/]", { ["~"] = getenv("HOME") })) or nil
end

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

--- The text as UTF-8, if it has a byte order mark.
---@param text string
---@param name string
---@return string
local function decoded(text, name)
  if not (text:find("^\239\187\191") or text:find("^\255\254") or text:find("^\254\255")) then return text end
  native.globals.require("data")
  return native.hidden("data").decoded(text, name)
end

---@param path string
---@return any secret
local function read_password(path)
  if not machine.exists(path) then fail("the vault password file %s does not exist", path) end
  local text = machine.read_file(path)
  if vault.is_program(path, text) then
    return native.globals.require("ops.secret").command { native.absolute_path(path) }
  end
  text = plain_text.trim(decoded(text, path))
  if text == "" then fail("the vault password file %s is empty", path) end
  return native.hidden_text(text, "the vault password")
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
  local path = vault.password_file() or error(native.new_error("inventory.encrypted",
    what .. " is encrypted by ansible-vault; give its password with --vault-password-file"), 0)
  local key = keys[path] or { password = with_local_reads(read_password, path), texts = {} }
  keys[path] = key
  if key.texts[text] then return key.texts[text] end
  local body = text:match("^%s*$ANSIBLE_VAULT;1%.[12];AES256%S*(.*)")
  if not body then fail("%s has an unknown vault format; opshost reads 1.1 and 1.2 with AES256", what) end
  local salt, mac, ciphertext = bytes_of(body:gsub("%s", "")):match("^(%x+)\n(%x+)\n(%x+)$")
  if not salt then fail("%s is not a complete vault; restore it", what) end
  local padded = native.hidden("ops.inventory").decrypt(key.password, bytes_of(salt), bytes_of(mac),
    bytes_of(ciphertext))
  if not padded then fail("cannot decrypt %s: the password in %s is wrong, or the vault was altered", what, path) end
  key.texts[text] = padded:sub(1, -padded:byte(-1) - 1)
  return key.texts[text]
end

--- Decrypts the text of a file, if it is a vault and there is a password.
---@param text string
---@param path string
---@return string text
---@return boolean is_vault
function vault.open(text, path)
  local is_vault = text:sub(1, 40):gsub("[%z\128-\255]", ""):find("^$ANSIBLE_VAULT;")
  -- A bundle has only the first line of a vault.
  if not is_vault or text:find("^%S*%s*$") or not vault.password_file() then return text, false end
  return vault.decrypt(decoded(text, path), path), true
end

return vault
