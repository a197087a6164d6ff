-- Compares a password with an account's hash. A trial login could lock the account, or be refused for this machine.

--- SHA-crypt, which caching_sha2_password uses. The server computes it, because a script cannot read a secret.
local SHA_CRYPT = [[
WITH RECURSIVE
input AS (SELECT CAST(? AS BINARY) AS p, UNHEX(?) AS s),
start AS (SELECT p, s, LENGTH(p) AS n, UNHEX(SHA2(CONCAT(p, s, p), 256)) AS b FROM input),
first AS (SELECT p, s, n, UNHEX(SHA2(CONCAT(p, s, LEFT(REPEAT(b, n), n), %s), 256)) AS a FROM start),
rounds (i, c, p, s) AS (
  SELECT 0, a, LEFT(REPEAT(UNHEX(SHA2(REPEAT(p, n), 256)), 8), n), LEFT(UNHEX(SHA2(REPEAT(s, 16 + ASCII(a)), 256)), 20)
  FROM first
  UNION ALL
  SELECT i + 1, UNHEX(SHA2(CONCAT(IF(i & 1, p, c), IF(MOD(i, 3), s, ''), IF(MOD(i, 7), p, ''), IF(i & 1, c, p)), 256)),
    p, s
  FROM rounds WHERE i < %d)
SELECT /*+ SET_VAR(cte_max_recursion_depth = 5000000) */ HEX(c) AS digest FROM rounds ORDER BY i DESC LIMIT 1]]

local DIGITS = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

--- The byte order and the base 64 of SHA-crypt.
---@param hex string
---@return string
local function encoded(hex)
  local function byte(i) return i and tonumber(hex:sub(2 * i + 1, 2 * i + 2), 16) or 0 end
  local text = ""
  for group = 0, 10 do
    local first = group * 21 % 30
    local value = group == 10 and byte(31) * 256 + byte(30)
      or (byte(first) * 256 + byte((first + 10) % 30)) * 256 + byte((first + 20) % 30)
    for _ = 1, group == 10 and 3 or 4 do
      text, value = text .. DIGITS:sub(value % 64 + 1, value % 64 + 1), math.floor(value / 64)
    end
  end
  return text
end

--- Returns nil for a plugin whose hashes it cannot compare.
---@param db any
---@param account { plugin: string, hash: string }
---@param password any  a secret
---@return boolean?
return function(db, account, password)
  if account.plugin == "mysql_native_password" then
    local sql = "SELECT CONCAT('*', UPPER(SHA1(UNHEX(SHA1(?))))) AS digest"
    return db:query(sql, { password })[1].digest == account.hash
  end
  if account.plugin ~= "caching_sha2_password" then return nil end
  local thousands, salt, digest = account.hash:match("^%$A%$(%x%x%x)%$(" .. ("."):rep(20) .. ")(.*)$")
  if not digest then return false end
  -- One part for each bit of the password's length, which is at most 256.
  local bits = {}
  for i = 0, 8 do bits[i + 1] = ("IF(n >> %d, IF(n >> %d & 1, b, p), '')"):format(i, i) end
  local sql = SHA_CRYPT:format(table.concat(bits, ", "), tonumber(thousands, 16) * 1000)
  local hex_salt = salt:gsub(".", function(char) return ("%02x"):format(char:byte()) end)
  return encoded(db:query(sql, { password, hex_salt })[1].digest) == digest
end
