-- Create, change, lock or drop an account of MySQL or MariaDB, with its password and its grants.
local ensure, library, ops = require "ops.ensure", require "ops.library", require "ops"
local keys, param = require("ops.table").keys, require("ops.procedure").param
local grants, has_password = require "everyday.lib.mysql.grants", require "everyday.lib.mysql.password"
local definition, list = require "everyday.lib.mysql.definition", require "ops.list"
local retirement = require "everyday.lib.mysql.retirement"

local mysql_account = {}

local HOST = param.string { default = "%", doc = "the host part of the account" }
local ALLOW_REPLICA = param.boolean { default = false,
  doc = "true: the server may be a writable replica, as in a pair of primaries" }

---@param db any
---@param account string[]  its user and host
---@return { plugin: string, hash: string, locked: boolean }?
local function find(db, account)
  local row = db:query("SELECT plugin, authentication_string AS hash FROM mysql.user WHERE user = ? AND host = ?",
    account)[1]
  if not row then return nil end
  -- MariaDB's mysql.user has no column for the lock.
  local created = db:query("SHOW CREATE USER ?@?", account)[1]
  return { plugin = row.plugin, hash = row.hash or "",
    locked = created[created.columns[1]]:find(" ACCOUNT LOCK") ~= nil }
end

---@param db any
---@param account string[]
---@return table<string, true>
local function grants_of(db, account)
  local set, other = grants.read(db, account)
  return set or error(("%s@%s has a grant that is not on databases or tables: %s; manage it with your own step")
    :format(account[1], account[2], other), 0)
end

--- Runs `body` in a group, after a check that the server is a primary.
---@param ctx any
---@param db any
---@param name string
---@param options table
---@param body function
local function on_primary(ctx, db, name, options, body)
  ctx:group(name, function()
    ctx:require("the server is a writable primary", function()
      if db:variables("read_only").read_only ~= "OFF" then return false, "read_only is on; connect to the primary" end
      local channel = not options.allow_replica and db:replica_channels()[1]
      if channel then return false, ("it replicates from %s; connect to the primary"):format(channel.primary_host) end
      return true
    end)
    body()
  end)
end

--- Each grant is an attribute, so each statement changes only one, and a half-applied change is the step's own.
---@param account string[]
---@param options table
---@return function
local function account_step(account, options)
  local function read(db)
    local found = find(db, account)
    if not found then return ensure.absent end
    ---@type table<string, any>
    local state = { locked = found.locked }
    for grant in pairs(options.grants and grants_of(db, account) or {}) do state[grant] = "granted" end
    return state
  end
  local function apply(db, _, wanted, current)
    if wanted == ensure.absent then return db:execute("DROP USER IF EXISTS ?@?", account) end
    local lock = wanted.locked and " ACCOUNT LOCK" or " ACCOUNT UNLOCK"
    if current == ensure.absent then
      db:execute("CREATE USER ?@? IDENTIFIED BY ?" .. lock, { account[1], account[2], options.password })
      current = { locked = wanted.locked }
    end
    -- Revoke first: REVOKE ALL would also remove the new grants.
    for _, grant in ipairs(keys(wanted)) do
      if wanted[grant] == ensure.absent and current[grant] == "granted" then
        local is_widened = wanted[grant:gsub("^.- ON ", "ALL PRIVILEGES ON ")] == "granted"
        if not is_widened or grant:find("^GRANT ") then grants.send(db, "REVOKE", grant, account) end
      end
    end
    for _, grant in ipairs(keys(wanted)) do
      if wanted[grant] == "granted" and current[grant] ~= "granted" then grants.send(db, "GRANT", grant, account) end
    end
    if wanted.locked ~= nil and wanted.locked ~= current.locked then db:execute("ALTER USER ?@?" .. lock, account) end
  end
  return ensure.define { kind = "account", read = read, apply = apply, restore = apply }
end

mysql_account.present = library.fn {
  name = "mysql_account.present", arguments = { "ctx", "db", "user", "options" },
  doc = [[
Ensure that an account exists, with this password, exactly these grants, and this lock. `db` is from `mysql.connect`.
`uses` needs mysql = "change". A replica is refused. Sessions that are open continue after a lock or a new password.

A rollback drops a new account. Of an existing one it restores the grants and the lock, but not the password, because
the journal keeps no hashes. A rotation needs two accounts, as in `opshost new rotate --example password`.

- The server compares the password with its hash, so its general query log would show the password.
- Passwords need mysql_native_password or caching_sha2_password. Grants of roles, columns and routines are refused.
- A change from ALL to fewer privileges leaves the account without them for a moment.]],
  options = {
    host = HOST, allow_replica = ALLOW_REPLICA,
    password = { type = "any", optional = true, doc = "a secret; required for a new account. Default: unchanged" },
    grants = { type = "table<string, string>", optional = true,
      doc = 'privileges by "DATABASE.TABLE"; all others are revoked. Default: unchanged' },
    locked = param.boolean { optional = true, doc = "true: it cannot log in. Default: unchanged" },
  },
  example = [[
mysql_account.present(ctx, db, "report", { password = ops.secret.env "REPORT_PASSWORD",
  grants = { ["shop.*"] = "SELECT, SHOW VIEW" } })]],
  run = function(ctx, db, user, options)
    local account, name = { user, options.host }, user .. "@" .. options.host
    local password = type(options.password) == "string" and ops.secret.hide(options.password) or options.password
    on_primary(ctx, db, (options.locked and "locked account " or "account ") .. name, options, function()
      local before = ctx:fact("before", function()
        local found, granted, problem = find(db, account), grants.normalize(db, options.grants or {})
        if not granted then ctx:fail(("the grants of %s are invalid: %s"):format(name, problem)) end
        ---@cast granted -nil
        if not found and not password then ctx:fail(name .. " does not exist; give `password` to create it") end
        if found and password and has_password(db, found, password) == nil then
          ctx:fail(("%s logs in with %s, whose hashes cannot be compared; omit `password`"):format(name, found.plugin))
        end
        return { exists = found ~= nil, wanted = keys(granted),
          held = keys(found and options.grants and grants_of(db, account) or {}) }
      end)
      if before.exists and password then
        ctx:step("set the login", { repeatable = true, title = ("account %s: new password"):format(name),
          irreversible = "the old password of " .. name, needs_no_undo = true,
          done = function() return has_password(db, find(db, account) or {}, password) == true end,
          run = function() db:execute("ALTER USER ?@? IDENTIFIED BY ?", { user, options.host, password }) end })
      end
      local wanted = { locked = options.locked }
      for _, grant in ipairs(before.held) do wanted[grant] = ensure.absent end
      for _, grant in ipairs(before.wanted) do wanted[grant] = "granted" end
      local step = account_step(account, { password = password, grants = options.grants })
      step(ctx, db, name, wanted, { name = "grants and lock" })
    end)
  end,
}

mysql_account.absent = library.fn {
  name = "mysql_account.absent", arguments = { "ctx", "db", "user", "options" },
  doc = "Drop an account. A replica is refused. A rollback cannot restore the account; `locked` can be undone.",
  options = { host = HOST, allow_replica = ALLOW_REPLICA },
  example = [[mysql_account.absent(ctx, db, "report", { host = "10.0.0.%" })]],
  run = function(ctx, db, user, options)
    local account, name = { user, options.host }, user .. "@" .. options.host
    on_primary(ctx, db, "no account " .. name, options, function()
      ctx:step("drop", { repeatable = true, title = "drop the account " .. name, irreversible = "the account " .. name,
        needs_no_undo = true, done = function() return find(db, account) == nil end,
        run = function() db:execute("DROP USER IF EXISTS ?@?", account) end })
    end)
  end,
}

--- The columns of mysql.user for REQUIRE and for the limits of WITH.
local RESTRICTIONS = { "ssl_type", "ssl_cipher", "x509_issuer", "x509_subject", "max_questions", "max_updates",
  "max_connections", "max_user_connections" }

---@param db any
---@param account string[]
---@return string?  "ssl_type ANY, max_user_connections 5"; nil: it has none
local function restrictions_of(db, account)
  local sql = ("SELECT %s FROM mysql.user WHERE user = ? AND host = ?"):format(table.concat(RESTRICTIONS, ", "))
  local row, found = db:query(sql, account)[1], {}
  for _, column in ipairs(RESTRICTIONS) do
    local value = tostring(row[column])
    if value ~= "" and value ~= "0" then found[#found + 1] = column .. " " .. value end
  end
  return found[1] and table.concat(found, ", ")
end

mysql_account.read = library.fn {
  name = "mysql_account.read", arguments = { "db", "user", "options" },
  doc = [[
Read an account's `locked` and `grants`, in the form that `present` takes. Returns nil if there is none. If the account
requires TLS or has resource limits, `restrictions` describes them; `present` neither sets nor removes these.]],
  options = { host = HOST },
  example = [[local grants = ctx:fact("grants", function() return mysql_account.read(db, "report").grants end)]],
  run = function(db, user, options)
    local found, by_object = find(db, { user, options.host }), {}
    if not found then return nil end
    for _, grant in ipairs(keys(grants_of(db, { user, options.host }))) do
      local privilege, object = grant:match("^(.-) ON (.*)$")
      by_object[object] = by_object[object] and by_object[object] .. ", " .. privilege or privilege
    end
    return { locked = found.locked, grants = by_object, restrictions = restrictions_of(db, { user, options.host }) }
  end,
}

mysql_account.logins = library.fn {
  name = "mysql_account.logins", arguments = { "db", "user" },
  doc = [[
Count a user's logins on this server: `open` sessions, and the `total` so far. The total also shows clients with short
connections. Raises if the server does not count logins, or if `db` lacks the privilege PROCESS.]],
  example = [[print(mysql_account.logins(db, "report").total)]],
  run = function(db, user)
    -- This raises without PROCESS. The other tables would silently leave out the sessions of other users.
    db:query "SELECT COUNT(*) FROM information_schema.innodb_trx"
    local counter = db:variables("performance_schema").performance_schema == "ON" and "performance_schema.users"
      or db:variables("userstat").userstat == "ON" and "information_schema.user_statistics"
      or error("the server does not count logins, so clients with short connections would be missed. On MariaDB, run "
        .. "`SET GLOBAL userstat = ON`; on MySQL, enable performance_schema", 0)
    local row = db:query(("SELECT total_connections AS total FROM %s WHERE user = ?"):format(counter), { user })[1]
    return { total = row and tonumber(row.total) or 0,
      open = #db:query("SELECT id FROM information_schema.processlist WHERE user = ?", { user }) }
  end,
}

local REPLICAS = { type = "any", optional = true, doc = "the replicas that clients log in to: a list of connections" }
local TIMEOUT = param.duration { default = "10m", doc = "how long a replica may need to catch up" }

mysql_account.hosts = library.fn {
  name = "mysql_account.hosts", arguments = { "db", "user" },
  doc = "List the host parts of a user's accounts: `all`, and those that are `unlocked`.",
  example = [[print(mysql_account.hosts(db, "report").unlocked[1])]],
  run = function(db, user)
    local rows = db:query("SELECT host AS part FROM mysql.user WHERE user = ? ORDER BY host", { user })
    local all = list.map(rows, function(row) return row.part end)
    return { all = all, unlocked = list.filter(all, function(host)
      local found = find(db, { user, host })
      return found and not found.locked
    end) }
  end,
}

--- A replication filter can drop the statements for accounts, so the position alone proves nothing.
---@param ctx any
---@param db any
---@param user string
---@param options table
local function await_replicas(ctx, db, user, options)
  local function unlocked(server) return table.concat(mysql_account.hosts(server, user).unlocked, ", ") end
  for _, replica in ipairs(options.replicas or {}) do
    replica:wait_caught_up(db, { timeout = options.timeout })
    local wanted, found = unlocked(db), unlocked(replica)
    if found ~= wanted then
      ctx:fail(("%s is unlocked for the hosts %q on the primary, but for %q on %s; check the replication filters, and"
        .. " correct the accounts there"):format(user, wanted, found, tostring(replica)))
    end
  end
end

---@class everyday.AccountCopy
---@field host string
---@field plugin string
---@field wanted string[][]  attributes, as pairs of name and value
---@field held string[]?  the names of the attributes that the copy has; nil: it does not exist

---@param ctx any
---@param db any
---@param from string
---@param user string
---@return everyday.AccountCopy[]
local function copies_of(ctx, db, from, user)
  local parts, existing = mysql_account.hosts(db, from).all, mysql_account.hosts(db, user).all
  if not parts[1] then ctx:refuse(("cannot copy the user %s, which does not exist; check its name"):format(from)) end
  for _, host in ipairs(existing) do
    if not list.contains(parts, host) then
      ctx:refuse(("%s@%s exists, but %s@%s does not, so clients from there would not get the copy; drop it first")
        :format(user, host, from, host))
    end
  end
  return list.map(parts, function(host)
    local source = definition.read(db, { from, host })
    if source.problem then
      ctx:refuse(("cannot copy %s@%s: %s; manage it with your own step"):format(from, host, source.problem))
    end
    return { host = host, plugin = source.plugin,
      wanted = list.map(keys(source.attributes), function(name) return { name, source.attributes[name] } end),
      held = list.contains(existing, host) and keys(definition.read(db, { user, host }).attributes) or nil }
  end)
end

--- An existing account is altered and not replaced, because it may be the definer of views and routines.
---@param ctx any
---@param db any
---@param user string
---@param copy everyday.AccountCopy
---@param password any
local function copy_steps(ctx, db, user, copy, password)
  local account, name = { user, copy.host }, user .. "@" .. copy.host
  local function set_login(format)
    db:execute(format:format(definition.login(db, copy.plugin)), { user, copy.host, password })
  end
  local function has_login()
    local found = find(db, account)
    return found ~= nil and found.plugin == copy.plugin and has_password(db, found, password) == true
  end
  if copy.held then
    local is_comparable = copy.plugin == "mysql_native_password" or copy.plugin == "caching_sha2_password"
    ctx:step("login of " .. name, { repeatable = true, title = ("account %s: new password"):format(name),
      irreversible = "the old password of " .. name, needs_no_undo = true, done = is_comparable and has_login or nil,
      run = function() set_login "ALTER USER ?@? %s" end })
  end
  local function read() return find(db, account) and definition.read(db, account).attributes or ensure.absent end
  local function apply(_, _, wanted, current)
    if wanted == ensure.absent then return db:execute("DROP USER IF EXISTS ?@?", account) end
    if current == ensure.absent then
      set_login "CREATE USER ?@? %s ACCOUNT LOCK"
      current = {}
    end
    definition.change(db, account, wanted, current)
  end
  local wanted = {}
  for _, attribute in ipairs(copy.held or {}) do wanted[attribute] = ensure.absent end
  for _, pair in ipairs(copy.wanted) do wanted[pair[1]] = pair[2] end
  local step = ensure.define { kind = "account", read = read, apply = apply, restore = apply }
  step(ctx, db, name, wanted, { name = "definition of " .. name })
end

mysql_account.copy = library.fn {
  name = "mysql_account.copy", arguments = { "ctx", "db", "user", "options" },
  doc = [[
Make a user equal to another one, but for the password, and wait until the replicas have it. For each host part, it
copies SHOW CREATE USER and SHOW GRANTS: the plugin, TLS, limits, password rules, the lock, roles and all grants.
An account that logs in without a stored password, or with several methods, is refused.

A rollback drops a new account. Of an existing one it restores all but the password and its plugin.]],
  options = { from = param.string { doc = "the user to copy" }, password = { type = "any", doc = "a secret" },
    replicas = REPLICAS, timeout = TIMEOUT, allow_replica = ALLOW_REPLICA },
  example = [[mysql_account.copy(ctx, db, "report2", { from = "report", password = ctx:secret "password" })]],
  run = function(ctx, db, user, options)
    local password = type(options.password) == "string" and ops.secret.hide(options.password) or options.password
    on_primary(ctx, db, ("copy %s to %s"):format(options.from, user), options, function()
      local copies = ctx:fact("before", function() return copies_of(ctx, db, options.from, user) end)
      for _, copy in ipairs(copies) do copy_steps(ctx, db, user, copy, password) end
      if not (options.replicas or {})[1] then return end
      ctx:step("wait for the replicas", { repeatable = true, needs_no_undo = true, run = function()
        if not ctx.planning then await_replicas(ctx, db, user, options) end
      end })
    end)
  end,
}

---@param ctx any
---@param db any
---@param user string
---@param options table
---@param failed_check (fun(): string?)?  its problem unlocks the user again
local function lock(ctx, db, user, options, failed_check)
  on_primary(ctx, db, "locked user " .. user, options, function()
    local hosts = ctx:fact("hosts", function() return mysql_account.hosts(db, user) end)
    if not hosts.all[1] then ctx:fail(("cannot lock the user %s, which does not exist"):format(user)) end
    local function set(state)
      for _, host in ipairs(hosts.unlocked) do db:execute("ALTER USER ?@? ACCOUNT " .. state, { user, host }) end
      if not ctx.planning then await_replicas(ctx, db, user, options) end
    end
    local function run()
      set "LOCK"
      local problem = failed_check and not ctx.planning and failed_check()
      if not problem then return end
      set "UNLOCK"
      ctx:fail(("after the lock of %s, %s. The user is unlocked again; move that client to %s, then resume")
        :format(user, problem, options.successor))
    end
    ctx:step("lock", { repeatable = true, title = "lock the accounts of " .. user, run = run,
      undo = function() set "UNLOCK" end })
  end)
end

mysql_account.lock = library.fn {
  name = "mysql_account.lock", arguments = { "ctx", "db", "user", "options" },
  doc = "Lock a user's accounts, with any host part. The step and its undo wait until the replicas have the change.",
  options = { replicas = REPLICAS, timeout = TIMEOUT, allow_replica = ALLOW_REPLICA },
  example = [[mysql_account.lock(ctx, db, "report")]],
  run = function(ctx, db, user, options) lock(ctx, db, user, options) end,
}

mysql_account.retire = library.fn {
  name = "mysql_account.retire", arguments = { "ctx", "db", "user", "options" },
  doc = [[
Lock a user once its clients have moved to another one. It waits until the successor has logged in, each client is
healthy, and the user has had no session for `quiet_time`. The health checks run during that time, so a client without
visitors shows its user too. If a check fails after the lock, the user is unlocked again, and the step fails.

A client that logs in more rarely than `quiet_time`, such as a nightly job, is not seen, and is locked out.]],
  options = {
    successor = param.string { doc = "the user that the clients have now" },
    logins_before = param.integer { default = 0, doc = "the `total` of its `usage` before the first client got it" },
    clients = { type = "any",
      doc = "by name, a result of `health.page`, or a table with such a `verify`; it must use the database" },
    quiet_time = param.duration { default = "1m", doc = "how long the user must be unused" },
    replicas = REPLICAS, timeout = TIMEOUT, allow_replica = ALLOW_REPLICA,
  },
  example = [[
mysql_account.retire(ctx, db, "report", { successor = "report2",
  clients = { web1 = { verify = function() return require("http").answers "http://web1/health" end } } })]],
  run = function(ctx, db, user, options)
    local function usage(name) return mysql_account.usage({ db, unpack(options.replicas or {}) }, name) end
    ctx:wait("no other client uses the old account", retirement.has_moved(usage, user, options),
      { timeout = options.quiet_time + options.timeout, every = math.max(options.quiet_time / 4, 0.25) })
    lock(ctx, db, user, options, function() return retirement.failed_check(options.clients) end)
  end,
}

mysql_account.usage = library.fn {
  name = "mysql_account.usage", arguments = { "servers", "user" },
  doc = [[
Add up the `logins` of a user on a list of connections: a primary and its replicas. Beside `open` and `total`, the
result has `unlisted`: how many further replicas, or other readers of the binary log, are connected to these servers.]],
  example = [[print(mysql_account.usage({ db }, "report").unlisted)]],
  run = function(servers, user)
    local sum = { open = 0, total = 0, unlisted = 0 }
    for _, db in ipairs(servers) do
      local logins = mysql_account.logins(db, user)
      local readers = db:query "SELECT id FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%'"
      local sources = list.filter(db:replica_channels(), function(channel) return channel.io == "running" end)
      sum.open, sum.total = sum.open + logins.open, sum.total + logins.total
      sum.unlisted = sum.unlisted + #readers - math.min(#sources, 1)
    end
    sum.unlisted = math.max(sum.unlisted, 0)
    return sum
  end,
}

return mysql_account
