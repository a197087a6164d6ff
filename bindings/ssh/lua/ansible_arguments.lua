-- The arguments in ansible_ssh_*args whose effect depends on the transport. The inventory has converted those that
-- select target, user and trust (ssh_arguments.cpp). What is in no table here changes nothing for a command: -C, -q,
-- -t, -v, ControlMaster.
local native = ...

local shell_words = native.internal("shell_words")

local ansible_arguments = {}

local VARIABLES = { "ansible_ssh_args", "ansible_ssh_common_args", "ansible_ssh_extra_args" }
local WITH_VALUE = "BbcDEeFIiJLlmOoPpQRSWw"

local USE_OPENSSH = "the built-in ssh client lacks it; set ssh_transport=openssh"
local NO_FORWARDING = "opshost opens no forwarding from ssh's settings; keep `ssh -N` running for it"
local OWN_COMMANDS = "opshost runs only its own commands; remove it"

--- Flags that the OpenSSH transport gets as options. `harmless`: the built-in client behaves like that anyway.
---@type table<string, { [integer]: string, harmless: boolean? }?>
local AS_OPTIONS = {
  A = { "ForwardAgent=yes" },
  a = { "ForwardAgent=no", harmless = true },
  K = { "GSSAPIAuthentication=yes", "GSSAPIDelegateCredentials=yes" },
  k = { "GSSAPIDelegateCredentials=no", harmless = true },
}

--- Flag or keyword in lower case -> why it is not followed.
---@type table<string, string?>
local NOT_FOLLOWED = {}
for reason, names in pairs {
  [NO_FORWARDING] = "-D -L -R -w -X -Y dynamicforward localforward remoteforward tunnel forwardx11",
  [OWN_COMMANDS] = "-f -G -N -O -Q -s -V localcommand remotecommand sessiontype",
  [USE_OPENSSH] = [[addressfamily bindaddress bindinterface casignaturealgorithms ciphers forwardagent
    gssapidelegatecredentials hostbasedauthentication hostkeyalgorithms kexalgorithms macs pkcs11provider
    pubkeyacceptedalgorithms pubkeyacceptedkeytypes requiredrsasize securitykeyprovider]],
} do
  for name in names:gmatch("%S+") do NOT_FOLLOWED[name] = reason end
end

local ASKS_FOR_NOTHING = { no = true, ["false"] = true, none = true, any = true, default = true }

local warned = {}

---@param host table
---@param setting string
---@param reason string
local function warn(host, setting, reason)
  if warned[setting] then return end
  warned[setting] = true
  native.warn(("the ssh option %s of the host %s is ignored: %s"):format(setting, native.describe(host.name), reason))
end

---@param host table
---@return { letter: string, value: string? }[]
local function flags_of(host)
  local flags = {}
  for _, variable in ipairs(VARIABLES) do
    local text = rawget(host.vars, variable)
    local words = type(text) == "string" and shell_words.of_line((text:gsub("{{.-}}", "{{}}"))) or {}
    local at = 1
    while words[at] do
      local letters, rest = words[at]:match("^%-([^" .. WITH_VALUE .. "]*)(.*)$")
      for letter in (letters or ""):gmatch(".") do flags[#flags + 1] = { letter = letter } end
      if rest and rest ~= "" then
        if #rest == 1 then at = at + 1 end
        flags[#flags + 1] = { letter = rest:sub(1, 1), value = #rest == 1 and words[at] or rest:sub(2) }
      end
      at = at + 1
    end
  end
  return flags
end

---@param host table
---@param options any[]
---@param uses_openssh boolean
local function warn_of_options(host, options, uses_openssh)
  for _, option in ipairs(options) do
    local keyword, value = tostring(option):match("^%s*(%w+)[%s=]+(.*)$")
    local reason = keyword and NOT_FOLLOWED[keyword:lower()]
    -- "+" only allows more algorithms. If the host needs one of them, the login fails with that reason.
    if reason and not (reason == USE_OPENSSH and uses_openssh) and not ASKS_FOR_NOTHING[value:lower()]
      and not value:find("^%+") then
      warn(host, keyword, reason)
    end
  end
end

--- Returns `options` of ssh.connect with those that the host's flags add, and warns once of each that is ignored.
---@param host table  of an inventory
---@param options any
---@param transport any
---@return any
function ansible_arguments.applied(host, options, transport)
  if options ~= nil and type(options) ~= "table" then return options end
  local uses_openssh = (transport or native.globals.os.getenv("OPSHOST_SSH_TRANSPORT")) == "openssh"
  warn_of_options(host, options or {}, uses_openssh)
  -- As in ssh, the last flag wins, also against -o. Among options the first one does.
  local all = {}
  for _, flag in ipairs(flags_of(host)) do
    local name, added = "-" .. flag.letter, AS_OPTIONS[flag.letter]
    if flag.letter == "S" and flag.value and not flag.value:find("{{", 1, true) then
      added = { ('ControlPath="%s"'):format(flag.value), harmless = true }
    end
    if NOT_FOLLOWED[name] then warn(host, name, NOT_FOLLOWED[name]) end
    if added and uses_openssh then
      for _, option in ipairs(added) do table.insert(all, 1, option) end
    elseif added and not added.harmless then
      warn(host, name, USE_OPENSSH)
    end
  end
  if not all[1] then return options end
  for _, option in ipairs(options or {}) do all[#all + 1] = option end
  return all
end

return ansible_arguments
