-- Finds secrets that have no name beside them, by their own form or by that of their line.
local native = ...

local values = native.internal("secrets/values")

local forms = {}

--- A text that the line must have, and a pattern whose captures are the positions of the secret.
local LINES = {
  { "$", "()%$[1256y]%l?%$[%w./$=,]+()" }, { "$apr1$", "()%$apr1%$[%w./$]+()" }, { "$argon2", "()%$argon2%S+()" },
  { "SHA}", "{S?SHA}()[%w+/=]+()" },
  -- .pgpass; a DSN of Go; a login of Oracle
  { ":", "^[%w*./_-]+:[%d*]+:[%a*_][%w*_-]*:[%a*_][%w*_.-]*:()[^/%s].*()" },
  { "@", "[%w_]:()[^%s:/@]+()@%l+%(" }, { "@", "%f[%w_][%w_]+/()[^%s:/@]+()@[%w_][%w_.]*%f[%s%z]" },
  -- HAProxy, Redis, net-snmp, Cisco, Debian's preseed
  { "auth", "^%s*stats%s+auth%s+[^%s:]+:()%S+()" }, { "user", "^%s*user%s+%S+%s.*%s>()%S+()" },
  { "com2sec", "^%s*com2sec6?%s+%S+%s+%S+%s+()%S+()" }, { "createUser", "^%s*createUser%s+%S+%s+%S+%s+()%S.*()" },
  { "community", "^%s*snmp%-server%s+community%s+()%S+()" },
  { "sentinel", "^%s*sentinel%s+auth%-pass%s+%S+%s+()%S+()" }, { "password", "^d%-i%s+%S+%s+password%s+()%S+()" },
  -- The userlist.txt of PgBouncer
  { '"', '^"[^"]+"[ \t]+"()[^"]+()"[ \t"]*$' },
  -- Tokens with a well-known start
  { "gh", "%f[%w]()gh[pousr]_%w%w%w%w%w%w%w%w+()" }, { "glpat-", "()glpat%-[%w_-]+()" }, { "xox", "()xox%l%-[%w-]+()" },
  { "eyJ", "%f[%w]()eyJ[%w_-]+%.eyJ[%w_-]+%.[%w_-]+()" },
  { "hooks.slack.com", "hooks%.slack%.com/services/()[%w/]+()" },
}

--- A line with one of these has a public key or a checksum.
local PUBLIC = { "ssh%-%w+ aaaa", "ecdsa%-sha2", "sha%-?%d", "md5", "sum", "digest", "commit", "fingerprint", "public",
  "hash", "rev", "id%f[%A]", "p=mi" }

---@param line string
---@param add secrets.Add
function forms.find(line, add)
  for _, form in ipairs(LINES) do
    local from = line:find(form[1], 1, true) and (line:match("^%s*#+%s*()") or 1)
    while from do
      local first, stop = line:match(form[2], from)
      if first and values.is_secret(line:sub(first, stop - 1), values.CERTAIN) then add(first, stop) end
      from = not form[2]:find("^%^") and stop
    end
  end
end

--- Reports the passwords of a JAAS file, in which user_NAME is the password of NAME.
---@param text string
---@param add secrets.Add
function forms.find_jaas(text, add)
  if not text:find("LoginModule", 1, true) then return end
  for first, stop in text:gmatch('%f[%w]user_[%w_.@-]+%s*=%s*"()[^"\n]+()') do
    ---@cast first any
    if values.is_secret(text:sub(first, stop - 1), values.CERTAIN) then add(first, stop) end
  end
end

--- Reports random words.
---@param line string
---@param add secrets.Add
function forms.find_random(line, add)
  local is_public
  for first, word, stop in line:gmatch("()([^%s\"'<>=:,;()%[%]{}]+)=?=?()") do
    ---@cast first any
    if values.is_random(word) or #word >= 32 and word:find("^%x+$") then
      if is_public == nil then is_public = values.matches_any(line:lower(), PUBLIC) end
      if not is_public then add(first, stop) end
    end
  end
end

return forms
