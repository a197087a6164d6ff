-- Which login `pull` sends for which name, and reports of a pull that the lab's engines do not give.
local data = require "data"
local fake = require "bindings.docker.fake_engine"
local machine = require "local"
local ops = require "ops"
local t = require "testing"
local test = t.test

local OPSHOST = machine.read(ops.shell "readlink /proc/$PPID/exe").stdout:gsub("\n", "")
local HUB = "https://index.docker.io/v1/"
local AUTH = "YW5uOnNlY3JldDpvbmU=" -- ann:secret:one
local CREATE = "POST /v1.41/images/create"

--- Pulls in another opshost, which has this config.json and the credential helper "test" with that shell code.
--- Returns the login that the engine got, or the error.
local function pulling(fn, refusal)
  local answers = fake.modern { [CREATE] = { status = 500, json = { message = refusal or "asked" } } }
  fake.with_engine(answers, function(_, asked, endpoint)
    fn(function(name, config, more)
      local folder = machine.temp()
      more = more or {}
      machine.write_file(folder .. "/config.json", type(config) == "string" and config or data.to_json(config))
      machine.write_file(folder .. "/docker-credential-test", "#!/bin/sh\n" .. (more.helper or ""), { mode = "0755" })
      local said = machine.run({ OPSHOST, "eval", ("local engine = require('docker').connect(%q, { tls = "
        .. "false }) print(select(2, pcall(engine.pull, engine, %q, { %s })).message)"):format(endpoint, name,
        more.options or "") }, { env = { DOCKER_CONFIG = folder, PATH = folder .. ":" .. os.getenv("PATH"),
        PASSWORD = "secret:one", DOCKER_AUTH_CONFIG = more.inline or "" } }).stdout
      local all = asked()
      return said:find("(asked)", 1, true) and all[#all].login or (said:gsub(folder:gsub("%p", "%%%0"), "DIR"))
    end)
  end)
end

local function ann(address) return { serveraddress = address, username = "ann", password = "secret:one" } end

test("config.json: a login goes to its own registry, and to no other", function()
  pulling(function(pull)
    local config = { auths = { [HUB] = { auth = AUTH }, ["https://old.test/v2/"] = { auth = AUTH },
      ["plain.test:5000"] = { username = "ann", password = "secret:one" },
      ["token.test"] = { identitytoken = "refresh" } } }
    for name, login in pairs {
      nginx = ann(HUB), ["team/shop:1"] = ann(HUB), ["index.docker.io/team/shop"] = ann(HUB),
      ["old.test/shop"] = ann "old.test", ["plain.test:5000/a/b:1"] = ann "plain.test:5000",
      ["token.test/shop"] = { serveraddress = "token.test", identitytoken = "refresh" },
      ["plain.test/shop"] = {}, ["old.test.example/shop"] = {}, ["localhost/shop"] = {},
    } do
      t.equal({ name, pull(name, config) }, { name, login })
    end
    t.equal(pull("nginx", config, { options = "anonymous = true" }), {})
    local own = "user = 'ann', password = require('ops').secret.env 'PASSWORD'"
    t.equal(pull("nginx", "broken", { options = own }), ann(HUB))
    t.equal(pull("nginx", "broken", { inline = data.to_json(config) }), ann(HUB))
    t.equal(pull("nginx", "\n"), {})
  end)
end)

test("a registry's own helper comes before the store, and both before the file", function()
  pulling(function(pull)
    local helper = { helper = [[printf '{"Username":"<token>","Secret":"for %s"}' "$(cat)"]] }
    local auths = { ["a.test"] = { auth = AUTH } }
    t.equal(pull("a.test/x", { auths = auths, credsStore = "missing", credHelpers = { ["a.test"] = "test" } }, helper),
      { serveraddress = "a.test", identitytoken = "for a.test" })
    t.equal(pull("nginx", { credsStore = "test" }, helper).identitytoken, "for " .. HUB)
    t.equal(pull("a.test/x", { auths = auths, credsStore = "test", credHelpers = { ["a.test"] = "" } }), ann "a.test")
  end)
end)

test("with a broken file or helper, a public image is pulled without a login", function()
  pulling(function(pull)
    t.equal(pull("a.test/x", { credsStore = "missing" }), {})
    t.equal(pull("a.test/x", "broken"), {})
  end)
end)

test("a registry's rate limit is retryable", function()
  for _, answer in ipairs { { 429, "You have reached your pull rate limit" }, { 500, "toomanyrequests: slow down" } } do
    fake.with_engine(fake.modern { [CREATE] = { status = answer[1], json = { message = answer[2] } } }, function(engine)
      t.equal(t.raises("docker.registry", nil, function() engine:pull("shop:1") end).retryable, true)
    end)
  end
end)

test("if the registry needs a login, a broken file or helper is an error that quotes no password", function()
  pulling(function(pull)
    local function says(problem, config, more)
      t.equal(pull("a.test/x", config, more), problem .. ". Repair it, or give `user` and `password`, or `anonymous`\n")
    end
    local helper, store = "docker-credential-test (named in DIR/config.json)", { credsStore = "test" }
    says("DIR/config.json: it is not valid JSON in line 2", '{"auths":\n {"a.test": {"password": hunter22}}}')
    says('DIR/config.json: "auths" is not an object', { auths = "hunter22" })
    says('DIR/config.json: "auth" of a.test is not USER:PASSWORD in base64',
      { auths = { ["a.test"] = { auth = "a:b" } } })
    says('DIR/config.json: "../test" is not the name of a credential helper', { credsStore = "../test" })
    says(helper .. ': it failed: the keyring is locked', store, { helper = "echo the keyring is locked; exit 1" })
    says("the output of " .. helper .. ": it is not valid JSON in line 1", store, { helper = "echo hunter22" })
    t.truthy(pull("a.test/x", { credsStore = "missing" }):find("^docker%-credential%-missing %(named in"))
  end, "unauthorized: authentication required")
end)

test("invalid names and half a login are refused before anything is sent", function()
  fake.with_engine(fake.modern {}, function(engine, asked)
    t.raises("usage.argument", '"https://a.test/x" is not the name of an image; write '
      .. "[REGISTRY/]REPOSITORY[:TAG][@sha256:DIGEST]", function() engine:pull("https://a.test/x") end)
    for _, name in ipairs { "", "shop:", "shop@", "shop@1", "shop:1\n", "shop&tag=2", "sha256:" .. fake.ID } do
      t.raises("usage.argument", nil, function() engine:pull(name) end)
    end
    t.raises("usage.argument", "a login needs both `user` and `password`",
      function() engine:pull("x", { user = "a" }) end)
    t.equal(asked(), {})
  end)
end)

test("a report that breaks off, or ends without the image, is no success", function()
  local line = '{"status":"Downloading","id":"a1","progressDetail":{"current":5,"total":9}}\r\n'
  fake.with_engine(fake.modern { [CREATE] = { { pieces = { line }, hold = 0 }, { text = line } } }, function(engine)
    t.equal(t.raises("docker.connection_lost", nil, function() engine:pull("shop:1") end).maybe_applied, true)
    t.raises("docker.registry", "the engine could not get shop:1 from its registry (the pull ended without the image)",
      function() engine:pull("shop:1") end)
  end)
end)
