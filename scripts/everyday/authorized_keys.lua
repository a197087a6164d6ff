-- Add or remove an SSH public key in the files from which sshd reads a user's keys.
local ensure, library, param = require "ops.ensure", require "ops.library", require("ops.procedure").param
local list, text = require "ops.list", require "ops.text"
local key_layout = require "everyday.lib.keys.layout"
local hosts, key_file = require "everyday.lib.hosts", require "everyday.lib.keys.file"

local authorized_keys = {}

local KEY = param.string { doc = "one public key: the text of a .pub file, or a line of authorized_keys" }
local SHARED = param.boolean { default = false, doc = "true: it may change a file that other accounts use too" }
--- Those of sshd(8). A flag can also begin with "no-".
local FLAGS = { "agent-forwarding", "port-forwarding", "pty", "touch-required", "user-rc", "verify-required",
  "x11-forwarding" }
local OPTIONS = { "cert-authority", "restrict", 'command=""', 'environment=""', 'expiry-time=""', 'from=""',
  'permitlisten=""', 'permitopen=""', 'principals=""', 'tunnel=""' }

--- In a plan: "HOST USER" -> blob -> whether the key will allow a login after the steps so far.
---@type table<string, table<string, boolean>>
local planned = {}

--- True if the blob consists of complete fields, the first of which is the type. A key that was cut off has not.
---@param key everyday.AuthorizedKey
---@return boolean
local function is_complete(key)
  local bytes, at, fields = text.from_base64(key.blob) or "", 1, 0
  while at + 3 <= #bytes do
    local a, b, c, d = bytes:byte(at, at + 3)
    at, fields = at + 4 + ((a * 256 + b) * 256 + c) * 256 + d, fields + 1
  end
  return at == #bytes + 1 and fields > 1 and bytes:byte(4) == #key.type and bytes:sub(5, 4 + #key.type) == key.type
end

--- The messages do not quote the text, which may be a private key.
---@param given string
---@return everyday.AuthorizedKey
local function public_key(given)
  local line = text.trim(given)
  local key = key_file.parse(line)
  local problem = (given:find("PRIVATE KEY") or given:find("^PuTTY%-User")) and "is a private key; give its .pub file"
    or line:find("[\r\n]") and "has several lines; call the function once for each key"
    or not key and 'is not a public key such as "ssh-ed25519 AAAA... alice"; for a file, pass its content'
    or key and not is_complete(key) and "is damaged or cut off; copy it again from its .pub file"
  if problem or not key then error("authorized_keys: the option `key` " .. problem, 0) end
  return key
end

--- sshd ignores a line with such an option.
---@param key everyday.AuthorizedKey
---@return string?
local function invalid_option(key)
  for option in key.options:lower():gsub('\\"', ""):gsub('"[^"]*"', '""'):gmatch("[^,]+") do
    if not list.contains(OPTIONS, option) and not list.contains(FLAGS, (option:gsub("^no%-", ""))) then
      return option:match("^[^=]*")
    end
  end
  return nil
end

---@param key everyday.AuthorizedKey
---@return boolean
local function allows_login(key)
  return not ("," .. key.options:lower()):find(",command=") and not invalid_option(key)
end

---@param file everyday.KeyFile
---@param key everyday.AuthorizedKey
---@return everyday.AuthorizedKey[] entries  of this key
---@return string lines
local function entries_of(file, key)
  local entries = list.filter(file.keys, function(entry) return entry.blob == key.blob end)
  return entries, table.concat(list.map(entries, function(entry) return entry.line end), "\n")
end

--- True if this key allows a login, and no other one does.
---@param files everyday.KeyFile[]
---@param key everyday.AuthorizedKey
---@param changes table<string, boolean>  of the plan
---@return boolean
local function is_last_key(files, key, changes)
  local usable = {}
  for _, file in ipairs(files) do
    for _, entry in ipairs(file.ignored and {} or file.keys) do
      local counts = entry.blob == key.blob or not file.place.is_guess
      usable[entry.blob] = usable[entry.blob] or counts and allows_login(entry)
    end
  end
  for blob, is_usable in pairs(changes) do usable[blob] = is_usable end
  for blob, is_usable in pairs(usable) do
    if is_usable and blob ~= key.blob then return false end
  end
  return usable[key.blob] == true
end

--- One ready step. Its attribute `line` has all lines with this key, so an undo touches no other key. The lines of the
--- default file come first, and those of each other file follow a line "# PATH".
---@class everyday.KeyStep
---@field ctx any
---@field host any
---@field user string
---@field account string  "USER on HOST"
---@field key everyday.AuthorizedKey
---@field wanted table
---@field is_removal boolean
---@field options string?  that the key must have; nil: any
---@field shared boolean
---@field layout everyday.KeyLayout  as of the last read
local KeyStep = {}
KeyStep.__index = KeyStep

---@type table<string, true>
local has_warned = {}

---@param warning string
function KeyStep:warn(warning)
  local message = ("warning: the keys of %s: %s"):format(self.account, warning)
  if has_warned[message] then return end
  has_warned[message] = true
  -- A plan does not show the log.
  if self.ctx.planning then print(message) else self.ctx:log(message) end
end

---@param file everyday.KeyFile
---@return string?
function KeyStep:sharer(file) return key_layout.sharer(self.host, self.user, self.layout, file.place) end

---@return everyday.KeyFile[] all
---@return everyday.KeyFile[] holders  those with the key; to add a key, only those that sshd reads
---@return everyday.KeyFile? main  the first holder, or the file for a new key; the step's modes are its modes
function KeyStep:files()
  local all = key_file.read_all(self.host, self.user, self.layout)
  local files = list.filter(all, function(file) return self.is_removal or not file.ignored end)
  local holders = list.filter(files, function(file) return entries_of(file, self.key)[1] end)
  if holders[1] or self.is_removal or not files[2] then return all, holders, holders[1] or files[1] end
  for _, file in ipairs(files) do
    if file.place.path:find("^~") or not self:sharer(file) then return all, holders, file end
  end
  return all, holders, files[1]
end

---@return table<string, string>
function KeyStep:read()
  self.layout = key_layout.read(self.host, self.user, self.is_removal)
  for _, warning in ipairs(key_layout.warnings(self.layout, self.is_removal)) do self:warn(warning) end
  local _, holders, main = self:files()
  local lines, has_options = {}, true
  for _, file in ipairs(holders) do
    if file.place.path ~= key_layout.DEFAULT then table.insert(lines, "# " .. file.place.path) end
    for _, entry in ipairs((entries_of(file, self.key))) do
      table.insert(lines, entry.line)
      has_options = has_options and entry.options == (self.options or entry.options)
    end
  end
  local state = { line = lines[1] and table.concat(lines, "\n") }
  if self.is_removal then return state end
  if lines[1] and has_options then state.line = self.wanted.line end
  for _, name in ipairs { "file_mode", "directory_mode" } do
    state[name] = main and not key_file.is_private(main[name]) and main[name] or self.wanted[name]
  end
  return state
end

--- Why the step has not reached its goal, although the files are as wanted.
---@param has_changed boolean
---@return string?
function KeyStep:failure(has_changed)
  self.layout = self.layout or key_layout.read(self.host, self.user, self.is_removal)
  if self.is_removal and self.layout.said.unread then
    return ("the key of %s may still log in: `sshd -T` has failed (%s), and %s was not read. Remove the key as root")
      :format(self.account, self.layout.said.failure, self.layout.said.unread)
  elseif self.is_removal then
    return not has_changed and self.layout.said.uid == ""
      and ("no key of %s was removed, because this user does not exist; check the spelling"):format(self.account) or nil
  end
  if self.options then return nil end
  local invalid
  for _, file in ipairs((select(2, self:files()))) do
    for _, entry in ipairs((entries_of(file, self.key))) do
      invalid = invalid_option(entry)
      if not invalid then return nil end
    end
  end
  return invalid and ("sshd ignores the key of %s, because of its option %q; give the right ones as `options`")
    :format(self.account, invalid)
end

---@param line any  the attribute
---@param holders everyday.KeyFile[]
---@param main everyday.KeyFile?
---@return table<string, string>  path -> the key's new lines there
function KeyStep:lines_by_path(line, holders, main)
  local by_path, path = {}, key_layout.DEFAULT
  local is_new = not self.is_removal and line == self.wanted.line
  for _, file in ipairs(holders[1] and holders or { main }) do by_path[file.place.path] = is_new and line or "" end
  if is_new or line == ensure.absent then return by_path end
  for one in line:gmatch("[^\n]+") do
    if one:find("^# ") then
      path = one:sub(3)
    else
      by_path[path] = (by_path[path] or "") == "" and one or by_path[path] .. "\n" .. one
    end
  end
  return by_path
end

---@param state table
---@param current table
---@return table[]  for key_file.replace, each with its `file`
function KeyStep:changes(state, current)
  local function changed(name) return state[name] ~= current[name] and state[name] end
  local all, holders, main = self:files()
  local by_path, changes = changed "line" and self:lines_by_path(state.line, holders, main) or {}, {}
  for _, file in ipairs(all) do
    local _, old = entries_of(file, self.key)
    local new = by_path[file.place.path]
    local change = { file = file, old = old, new = new or old }
    -- In a plan, the file lacks the changes of earlier steps.
    local is_needed = change.new ~= old or file == main and (not self.is_removal or state.line == ensure.absent)
    for _, name in ipairs { "file_mode", "directory_mode" } do
      change[name] = file == main and changed(name) or file[name]
    end
    if is_needed then table.insert(changes, change) end
    by_path[file.place.path] = nil
  end
  if next(by_path) then
    error(("cannot restore the key of %s in %s, which `sshd -T` no longer names; restore AuthorizedKeysFile first")
      :format(self.account, (next(by_path))), 0)
  end
  return changes
end

--- Refuses a key that would not work, and a lockout.
function KeyStep:check()
  local ctx, key, account = self.ctx, self.key, self.account
  local all, _, main = self:files()
  local is_login = self.layout.is_login
  if is_login == nil then is_login = all[1].is_login end
  if not self.is_removal and invalid_option(key) then
    ctx:refuse(("sshd would ignore the key of %s, because of its option %q; check the spelling in sshd(8), and put a"
      .. " value in double quotes"):format(account, invalid_option(key)))
  elseif (self.is_removal or not allows_login(key)) and is_login and is_last_key(all, key, planned[account]) then
    ctx:refuse(("cannot %s the last key of %s, which is the login that opshost uses; add another key first")
      :format(self.is_removal and "remove" or "force a command on", account))
  elseif not main then
    local reasons = list.map(all, function(file) return file.place.path .. " " .. file.ignored end)
    ctx:refuse(("sshd reads no key file of %s: %s; correct that first"):format(account, table.concat(reasons, ", ")))
  elseif not self.is_removal and main.home_mode:find("[2367]$") then
    ctx:refuse(("sshd ignores the keys of %s, because everybody may write to the home directory (mode"
      .. " %s); run `chmod o-w` on it"):format(account, main.home_mode))
  end
end

--- A shared file may also have the last key of the login.
---@param file everyday.KeyFile
function KeyStep:check_shared(file)
  local sharer, login = self:sharer(file), self.layout.login
  if not sharer then return end
  if not self.shared then
    self.ctx:refuse(("the key file %s of %s is also used by other accounts, such as %s; to change it for all of them,"
      .. " give `shared = true`"):format(file.place.path, self.account, sharer))
  end
  if not login or self.layout.is_login or not self.is_removal and allows_login(self.key) then return end
  local files = key_file.read_all(self.host, login, key_layout.read(self.host, login))
  if is_last_key(files, self.key, planned[self.account]) then
    self.ctx:refuse(("cannot change this key in the shared file %s of %s: it is the last key of %s, which is the login"
      .. " that opshost uses; add another key first"):format(file.place.path, self.account, login))
  end
end

---@param changes table[]
function KeyStep:write(changes)
  for _, change in ipairs(changes) do key_file.replace(self.host, self.user, change.file, change) end
end

---@param current table
function KeyStep:apply(current)
  -- It fails in a plan, unless an earlier step may create the user. A central file can outlast its user.
  if not self.is_removal or self.layout.said.uid ~= "" then hosts.of(self.host):read { "id", self.user } end
  self:check()
  local changes = self:changes(self.wanted, current)
  for _, change in ipairs(changes) do self:check_shared(change.file) end
  self:write(changes)
  if self.ctx.planning then planned[self.account][self.key.blob] = not self.is_removal and allows_login(self.key) end
end

---@param ctx any
---@param host any
---@param user string
---@param goal { key: everyday.AuthorizedKey, wanted: table, options: string?, shared: boolean }
---@return table  StepResult
local function key_step(ctx, host, user, goal)
  if type(user) ~= "string" or not user:find("^[%w_][%w_.@$-]*$") then
    error(("authorized_keys: %q is not the name of a user"):format(tostring(user)), 0)
  end
  local account = ("%s on %s"):format(user, hosts.name(host))
  planned[account] = planned[account] or {}
  local self = setmetatable({ ctx = ctx, host = host, user = user, account = account, key = goal.key,
    wanted = goal.wanted, is_removal = goal.wanted.line == ensure.absent, options = goal.options,
    shared = goal.shared }, KeyStep)
  local step = ensure.define { kind = "authorized key",
    read = function() return self:read() end,
    apply = function(_, _, _, current) self:apply(current) end,
    restore = function(_, _, before, current) self:write(self:changes(before, current)) end }
  local name = ("...%s of %s"):format(goal.key.blob:sub(-16), user)
  local result = step(ctx, host, name, goal.wanted)
  -- An error would keep a revoked key on the remaining hosts.
  local fact = ("%s of the key %s on %s"):format(self.is_removal and "removal" or "use", name, hosts.name(host))
  local failure = ctx:fact(fact, function() return self:failure(result.changed) or false end, { if_unrecorded = false })
  if failure then ctx:found(failure, nil) end
  return result
end

authorized_keys.present = library.fn {
  name = "authorized_keys.present", arguments = { "ctx", "host", "user", "options" },
  doc = [[
Ensure a key among the user's authorized keys, as a ready step. `host` needs root, or that user, and the procedure
`uses = { ssh = "change" }`. Other keys and comments stay as they are.

- A key that is there with another comment is not changed. Its options stay, unless you give some. If
  sshd ignores the key because of them, the run continues, and ends with exit code 2.
- A new directory gets the mode 700, and a new file 600. So do those that others may write to, which sshd would ignore.
- A rollback restores the key's old lines and the modes. It leaves a new file empty.
- `sshd -T` names the files. A new key goes to ~/.ssh/authorized_keys if sshd reads that, or else to the user's first
  own file. Without root or sshd, the step warns and uses only ~/.ssh/authorized_keys.
- In a directory of root, owner and modes stay, and a new file gets 644. Other files are changed as the user, so root
  follows no link below another user's home directory.]],
  options = { key = KEY, shared = SHARED,
    options = param.string { optional = true, doc = [[sshd's options, such as 'from="10.0.0.0/8"'; "" removes all]] } },
  example = [[
authorized_keys.present(ctx, host, "deploy", { key = require("local").read_file "/etc/keys/alice.pub" })]],
  run = function(ctx, host, user, given)
    local key = public_key(given.key)
    local options = given.options or key.options ~= "" and key.options or nil
    local line = text.trim(("%s %s %s %s"):format(options or "", key.type, key.blob, key.comment))
    local parsed = key_file.parse(line)
    if not parsed or parsed.options ~= (options or "") or parsed.options:find("%c")
      or parsed.options:gsub('\\"', ""):gsub('"[^"]*"', ""):find('"') then
      error(("authorized_keys: the options %q must be one line, with commas between them, and blanks only between"
        .. " double quotes"):format(options), 0)
    end
    return key_step(ctx, host, user, { key = parsed, options = options, shared = given.shared,
      wanted = { line = line, file_mode = "600", directory_mode = "700" } })
  end,
}

authorized_keys.absent = library.fn {
  name = "authorized_keys.absent", arguments = { "ctx", "host", "user", "options" },
  doc = [[
Remove each line with this key, whatever its comment and options, from the user's ~/.ssh/authorized_keys and all files
that `sshd -T` names. A rollback adds the lines again. Open sessions continue. The step warns if sshd has an
AuthorizedKeysCommand. Without root it cannot ask sshd, and takes authorized_keys2 and all files that sshd_config names.
If it cannot read that configuration, or if the user does not exist and no file has the key, the run continues, and ends
with exit code 2.

The step refuses to remove the last key of the user that opshost logs in as; a key with a forced command does not count.
It cannot know whether you have the private half of another key, so try a new key before you remove the old one.]],
  options = { key = KEY, shared = SHARED },
  example = [[
authorized_keys.absent(ctx, host, "deploy", { key = require("local").read_file "/etc/keys/bob.pub" })]],
  run = function(ctx, host, user, given)
    return key_step(ctx, host, user,
      { key = public_key(given.key), wanted = { line = ensure.absent }, shared = given.shared })
  end,
}

return authorized_keys
