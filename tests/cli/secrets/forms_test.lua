-- What the classifier masks, and what it leaves readable.
local forms = require "cli.secrets.forms"
local secret = require "ops.secret"
local t = require "ops.test"

--- The differences from the expected texts, all at once.
local function wrong(expected_by_text)
  local found = {}
  for text, expected in pairs(expected_by_text) do
    -- The test's own output would mask what it is about to show.
    local masked = secret.mask(text)
    if masked ~= expected then found[#found + 1] = masked:gsub("%a", "%0.") end
  end
  return found
end

t.test("a named value is masked, and nothing else of its text", function()
  local expected = {}
  for _, form in ipairs(forms.named) do
    for _, value in ipairs { "swordfish", "Tr0ub4dor-3", "31415926" } do
      for _, ending in ipairs { "\n", "\r\n" } do
        local text = form:gsub("\n", ending) .. ending
        expected[text:gsub("@@", value) .. ""] = text:gsub("@@", "***") .. ""
      end
    end
  end
  t.equal(wrong(expected), {})
end)

t.test("a value with blanks, quotes or symbols is masked whole", function()
  local expected = {}
  for text, value in pairs {
    ["password = @@"] = "correct horse battery", ["password: @@"] = "a#b;c&d,e)f", ['password: "@@"'] = 'a\\"b c',
    ["psk: '@@'"] = "it''s", ["auth_pass @@"] = "1111", ["bindpw @@"] = "two words", ["password=@@"] = "пароль",
    ["passwd: @@"] = "!@#$%^&*", ["token=@@"] = "${TOKEN:-abc}", ["pass: @@"] = "$ecr3t",
    ['{"data":{@@},"kind":"Secret","metadata":{"name":"db"}}'] = '"bob":"YQ=="',
  } do
    expected[text:gsub("@@", function() return value end) .. ""] = text:gsub("@@", "***") .. ""
  end
  t.equal(wrong(expected), {})
end)

t.test("what may be a part of a secret is masked", function()
  local expected = {}
  for _, case in ipairs(forms.doubtful) do expected[case[1] .. "\n"] = case[2] .. "\n" end
  t.equal(wrong(expected), {})
end)

t.test("a value that looks like a secret is masked", function()
  local expected = {}
  for form, value in pairs(forms.by_value) do expected[form:gsub("@@", value) .. ""] = form:gsub("@@", "***") .. "" end
  t.equal(wrong(expected), {})
end)

t.test("a key is masked line by line", function()
  local key = "-----BEGIN EC PRIVATE KEY-----\n%s\n%s\n-----END EC PRIVATE KEY-----\nport 1\n"
  t.equal(secret.mask(key:format("bm90IGEga2V5", "YQ==")), key:format("***", "***"))
end)

t.test("a text that only mentions secrets stays", function()
  local expected = {}
  for _, text in ipairs(forms.harmless) do expected[text] = text end
  t.equal(wrong(expected), {})
end)

t.test("names", function()
  local found = {}
  for i, name in ipairs { "bakPassword", "rootpw", "user_pwd", "ssl_key", "password_file", "bypass", "author" } do
    found[i] = secret.classify(name) or "none"
  end
  t.equal(found, { "secret", "secret", "secret", "possible", "possible", "none", "none" })
end)

t.test("a password is masked before a long line of unfinished settings", function()
  for _, part in ipairs(forms.unfinished) do
    t.equal(secret.mask("requirepass hunter2\n" .. part:rep(16000 / #part) .. "@"):match("^[^\n]*"), "requirepass ***")
  end
end)

t.test("a masked message can be cut anywhere, is a valid fact, and hides nothing after it", function()
  local command = ". Run `opshost run mysql_ha.repair`, or SET a = 'b'"
  local function check(text, mask)
    local masked = mask(text)
    local whole = ("db2 cannot apply: %s%s"):format(masked, command)
    local is_right = not secret.find(whole) and not masked:find("swordfish") and masked ~= "***"
      and secret.mask_message(whole):sub(-#command) == command
    -- The test's own output would mask what it is about to show.
    return is_right or (masked:gsub("%a", "%0."))
  end
  local server_text = require "shared.lib.server.text"
  for _, sql in ipairs { "UPDATE u SET token = 'swordfish' WHERE id = 1", "UPDATE u SET password='swordfish'",
    "CREATE USER a IDENTIFIED BY 'swordfish'", "SET PASSWORD FOR 'a'@'b' = PASSWORD('swordfish')",
    [[INSERT INTO u VALUES ('{\"token\": \"swordfish\"}', 'https://a:b@c/?token=swordfish&x')]],
    'UPDATE u SET api_key="swordfish", secret = 12345678' } do
    for length = 1, #sql do
      local cut = sql:sub(1, length)
      t.equal(check(cut, secret.mask_message), true)
      t.equal(check(("Error 'x' on query. Query: '%s'"):format(cut), server_text.message), true)
    end
  end
  t.equal(check("INSERT INTO u (name, password) VALUES ('a', 'swordfish')", server_text.statement), true)
  t.equal(server_text.statement "DROP TABLE password_resets", "DROP TABLE password_resets")
  t.equal(server_text.statement "UPDATE u SET token = 'a' WHERE id = 1", "UPDATE u SET token = *** WHERE id = 1")
  t.equal(secret.mask_message "Access denied for 'a'@'b' (using password: YES)",
    "Access denied for 'a'@'b' (using password: YES)")
end)
