-- :triage [HOSTS] [--only CHECKS] [--sudo] [--context NAMES]
local native = ...

local text = native.internal("front/text")

local LISTS = { { "--only", "only" }, { "--context", "contexts" } }

--- Lets the next reads use the access of --sudo.
---@param selection string?  may also name clusters
local function share_access(selection)
  local require = native.globals.require
  local words = text.map(text.words(selection or "", "[^,]+"), function(word)
    local is_cluster = word:find("^%w[^*?[]*$") and require("triage.checks.kubernetes.clusters").is_name(word)
    return not is_cluster and word
  end)
  if selection and not words[1] then return end
  for _, host in ipairs(require("triage.lib.hosts").select(selection and table.concat(words, ","))) do
    native.internal("prompt/access").checked_as_root[host.name] = true
  end
  native.internal("prompt/services").choose_again()
end

---@param request prompt.Request
---@return prompt.Done
return function(request)
  if request.rest ~= "" then request.usage("Separate hosts with commas") end
  local is_default = request.hosts == "local" and not native.chosen_inventory()
  local hosts = not is_default and request.hosts or nil
  ---@type table<string, any>
  local options = { hosts = hosts, sudo = request.options["--sudo"], prompt = true }
  local fields = { ("hosts = %s"):format(hosts and native.lua_string(hosts)), options.sudo and "sudo = true" }
  for _, option in ipairs(LISTS) do
    local value, names = request.options[option[1]], {}
    if value then
      local quoted = {}
      for name in (value .. ","):gmatch("(.-),") do
        names[#names + 1], quoted[#quoted + 1] = name, native.lua_string(name)
      end
      options[option[2]] = names
      fields[#fields + 1] = ("%s = { %s }"):format(option[2], table.concat(quoted, ", "))
    end
  end
  local ok, result = pcall(native.globals.require("triage.lib.run").check, options)
  local failure = not ok and result --[[@as any]]
  -- A wrong selection or check is a mistake in the line, which needs no traceback.
  if type(failure) == "string" then text.fail("usage.command", "%s", failure) end
  if not ok and failure.code:find("^inventory%.") then text.fail("usage.command", "%s", failure.message) end
  if not ok then error(failure, 0) end
  if options.sudo then share_access(hosts) end
  local shown = native.globals.require("triage.lib.layout").text(result, request.options["--verbose"] ~= nil)
  native.internal("prompt/output").page(shown .. "\n")
  return { script = ('require("triage.lib.run").print { %s }'):format(table.concat(fields, ", ")) }
end
