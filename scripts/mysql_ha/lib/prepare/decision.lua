-- What mysql_ha.prepare changes: a pure function of the facts, the settings and the answers so far. The rules are in
-- the order of their changes.
local list, merge, keys = require "ops.list", require("ops.table").merge, require("ops.table").keys
local accounts, option_files = require "mysql_ha.lib.prepare.accounts", require "mysql_ha.lib.prepare.option_files"
local new_draft, promotion = require "mysql_ha.lib.prepare.draft", require "mysql_ha.lib.promotion"
local options, refusals = require "mysql_ha.lib.prepare.options", require "mysql_ha.lib.prepare.refusals"
local prepare_timeouts = require "mysql_ha.lib.prepare.timeouts"

---@class mysql_ha.Preparation  The parameters, and the answers by the names of their questions.
---@field account string?
---@field to string?
---@field allow_stall boolean?
---@field replica_timeout integer?  in seconds
---@field answers table<string, string>

---@class mysql_ha.Question
---@field name string
---@field text string
---@field choices string[]  the first one makes the change

---@class mysql_ha.Changes  Lists of servers have their names, each source before its replicas.
---@field refusal string?  with it, nothing else counts
---@field questions mysql_ha.Question[]  those without an answer. The rest assumes their first choices
---@field primary string
---@field order string[]  all servers
---@field sources table<string, string>
---@field statements mysql_ha.Statements[]
---@field close string[]  replicas that become read-only
---@field options table<string, table<string, string>>  what each server stores for its next start
---@field resets { server: string, name: string }[]  values of SET PERSIST that would override those
---@field restarts string[]  replicas that restart for their binary log
---@field modes { name: string, value: string, servers: string[] }[]  the steps towards gtid_mode = ON
---@field positions string[]  replicas that change from file and position to GTIDs
---@field timeouts mysql_ha.TimeoutChange[]?
---@field variables { server: string, name: string, value: string }[]
---@field acknowledge boolean  semi-sync is switched on, or its replicas connect again
---@field keepalived string[]
---@field primary_restart "switch over"|"restart in place"|nil
---@field unfilter string[]  servers that restart without their filters
---@field rebuilds string[]
---@field remaining string[]  what the run leaves undone, with the next command

---@param setups mysql_ha.Setup[]
---@return string[]
local function names_of(setups) return list.map(setups, function(setup) return setup.name end) end

---@param setups mysql_ha.Setup[]
---@return string
local function listed(setups) return table.concat(names_of(setups), ", ") end

--- On MariaDB, an application with READ_ONLY ADMIN could write to the old primary after a switchover, and that write
--- would be lost.
---@param draft mysql_ha.Draft
---@return boolean
local function revokes_bypass(draft)
  local names, grantees = {}, {}
  for _, setup in ipairs(draft.servers) do
    for _, name in ipairs(setup.bypassing) do names[name] = true end
    for _, name in ipairs(setup.grantees) do grantees[name] = true end
  end
  if not next(names) then return false end
  local seen = "These accounts can write in spite of read_only: " .. table.concat(keys(names), ", ")
  local otherwise = seen .. ". Declare accounts that no application uses in settings.mysql_ha.administrators"
  if draft:where(function(setup) return setup.shares_grantee end)[1] then
    table.insert(draft.changes.remaining, ("%s, or grant READ_ONLY ADMIN directly to opshost's account, which has it "
      .. "from the same role, and run `%s`"):format(otherwise, draft.again))
    return false
  end
  return draft:agrees("privileges", "revoke", ("%s. Without READ_ONLY ADMIN they cannot write to a replica any more. "
    .. "Revoke it from %s?"):format(seen, table.concat(keys(grantees), ", ")), otherwise)
end

--- Any server may become the primary, so each needs the replication account.
---@param draft mysql_ha.Draft
local function of_accounts(draft)
  local is_delayed, changes = {}, draft.changes
  for name, member in pairs(draft.members) do is_delayed[name] = member.replica and member.replica.delay > 0 end
  changes.statements = accounts.for_replication(draft.servers, draft.primary, draft.settings.replication.user,
    is_delayed)
  local revokes = revokes_bypass(draft)
  for _, setup in ipairs(draft.servers) do
    local more = { revokes and setup.bypassing[1] and accounts.revocation(setup) or false,
      draft.request.account and not setup.has_account and accounts.for_opshost(setup, draft.request.account) or false,
      draft.settings.lossless and options.plugins(setup) or false }
    for _, one in ipairs(more) do changes.statements[#changes.statements + 1] = one or nil end
  end
end

--- A write to a replica is on no other server. A server that starts writable is a second primary after a failover.
---@param draft mysql_ha.Draft
local function of_read_only(draft)
  -- A single server has no successor, so read_only would only turn each restart into an outage.
  if #draft.servers == 1 and not (draft.primary.readers or {})[1] then return end
  local writable = draft:where(function(setup, member) return setup ~= draft.primary and member.writable end)
  local closes = not writable[1] or draft:agrees("read-only replicas", "make read-only", ("These replicas are "
    .. "writable: %s. Once they are read-only, only %s takes writes. Make them read-only?"):format(listed(writable),
    draft.primary.name), ("replicas are writable (%s), so no switchover is possible"):format(listed(writable)))
  draft.changes.close = closes and names_of(writable) or {}

  local booting = draft:where(options.starts_writable)
  draft.boots_read_only = closes and (not booting[1] or draft:agrees("read-only boot", "configure", ("These servers "
    .. "would start writable: %s. With read_only in their options, a primary that has restarted takes no writes until "
    .. "somebody runs mysql_ha.repair, or a timer runs mysql_ha.heal. Configure that?"):format(listed(booting)),
    ("servers would start writable (%s), so opshost does not restart replicas"):format(listed(booting))))
  for _, setup in ipairs(draft.boots_read_only and booting or {}) do
    if setup ~= draft.primary then draft:store(setup, options.for_boot(setup)) end
  end
end

--- With a filter, a replica lacks data, and its promotion would lose that. Removing the filter does not bring the data,
--- so each replica behind it is marked, and is not promoted until its rebuild.
---@param draft mysql_ha.Draft
local function of_filters(draft)
  local filtering, changes = draft:where(function(_, member) return member.filter end), draft.changes
  local lacking = {}
  for _, setup in ipairs(draft.servers) do
    local source, filter = changes.sources[setup.name], draft.members[setup.name].filter
    lacking[setup.name] = setup ~= draft.primary
      and (lacking[source] or draft.members[source].filter or filter and not filter:find("^Binlog")) and true
  end
  local rebuilds = draft:where(function(setup) return lacking[setup.name] end)
  local seen = table.concat(list.map(filtering, function(setup)
    return ("%s has %s"):format(setup.name, draft.members[setup.name].filter)
  end), "; ")
  if not filtering[1] or not draft:agrees("filters", "remove", ("%s. Removing a filter restarts its server%s. These "
    .. "replicas then need a rebuild, and cannot be promoted before it: %s. Remove the filters?"):format(seen,
    filtering[1] == draft.primary and ", and writes fail while the primary restarts" or "",
    rebuilds[1] and listed(rebuilds) or "none"), seen .. ", which prevents a switchover to or from there") then
    return
  end
  for _, setup in ipairs(rebuilds) do
    if not setup.administers then
      changes.refusal = ("removing filters, and the rebuild after it, need an account with all privileges on %s")
        :format(setup.name)
    end
  end
  local is_possible = true
  draft.removes_filters = true
  for _, setup in ipairs(filtering) do
    local files = setup.files
    local needs_restart = not files or option_files.have_filter(files.fixed)
    local is_removable = files and not needs_restart and not (files.obstacle and option_files.have_filter(files.values))
    if not is_removable then
      table.insert(changes.remaining, ("opshost cannot remove the filter of %s. Remove it from its options, and %s")
        :format(setup.name, needs_restart and "restart it" or ("run `%s` before it restarts"):format(draft.again)))
    end
    is_possible = draft:can_restart(setup, options.LOGS) and is_removable and is_possible or false
    changes.refusal = changes.refusal
      or refusals.of_readers(setup.name, setup.readers, "at the first change of a table that they lack")
  end
  draft.removes_filters = is_possible
  if is_possible then
    changes.unfilter, changes.rebuilds = names_of(filtering), names_of(rebuilds)
    return
  end
  for _, setup in ipairs(rebuilds) do
    table.insert(changes.remaining, ("once the filters are gone, nothing shows that %s lacks data. Before any "
      .. "promotion, run `opshost run mysql_ha.rebuild --target %s%s`"):format(setup.name, setup.name,
      draft.site.cluster.selection))
  end
end

--- A filter for replicas has no effect on the primary, until a switchover makes that a replica.
---@param draft mysql_ha.Draft
local function of_dormant_filters(draft)
  local primary = draft.primary
  local is_known = list.contains(draft.changes.unfilter, primary.name) or draft.members[primary.name].filter
  for _, name in ipairs(not is_known and primary.files and keys(primary.files.values) or {}) do
    local value = primary.files.values[name]
    local as_in_status = ("%s = %s"):format(name:gsub("ignore_", "Ignore_"), value:lower())
    if name:find("^replicate_") and promotion.filter_of { filters = { as_in_status } } then
      table.insert(draft.changes.remaining, ("the options of %s have %s, so it would drop changes as a replica. Remove "
        .. "that and restart it before a switchover"):format(primary.name, name))
    end
  end
end

--- A replica that does not log what it applies cannot serve the others after its promotion.
---@param draft mysql_ha.Draft
local function of_logs(draft)
  for _, setup in ipairs(draft.servers) do
    local is_off = next(options.not_running(setup, options.LOGS)) ~= nil
    if not is_off then
      draft:store(setup, options.not_stored(setup, options.LOGS))
    elseif setup ~= draft.primary and not list.contains(draft.changes.unfilter, setup.name) then
      local restarts = draft:can_restart(setup, options.LOGS)
      if restarts then table.insert(draft.changes.restarts, setup.name) end
      draft.is_supported = draft.is_supported and restarts
    end
  end
end

local MODES = { "OFF", "OFF_PERMISSIVE", "ON_PERMISSIVE", "ON" }
local RANKS = { OFF = 1, OFF_PERMISSIVE = 2, ON_PERMISSIVE = 3, ON = 4 }

--- MySQL's online procedure. A replica stops if its gtid_mode is two steps from its source's, so all servers finish and
--- store each step before the next one.
---@param draft mysql_ha.Draft
---@return boolean  true: all servers will have gtid_mode = ON
local function gtid_mode(draft)
  local changes = draft.changes
  ---@param name string
  ---@param value string
  ---@param servers mysql_ha.Setup[]
  local function add(name, value, servers)
    if servers[1] then table.insert(changes.modes, { name = name, value = value, servers = names_of(servers) }) end
  end
  local lax = draft:where(function(setup) return setup.variables.enforce_gtid_consistency ~= "ON" end)
  local answer = lax[1] and draft:ask { name = "GTID consistency", choices = { "enforce", "warn", "skip" },
    text = "GTIDs need enforce_gtid_consistency. It makes some statements fail, such as a transaction that changes "
      .. "both InnoDB and MyISAM tables. With \"warn\" they only go to the error log, so that you can find them "
      .. "first. Enforce it?" } or "enforce"
  if answer ~= "enforce" then
    add("enforce_gtid_consistency", "WARN", answer == "warn" and list.filter(lax, function(setup)
      return setup.variables.enforce_gtid_consistency == "OFF"
    end) or {})
    table.insert(changes.remaining, ("gtid_mode is not ON. %s, run `%s`"):format(answer == "warn" and "When the error "
      .. "log of a usual workload has no \"violates GTID consistency\"" or "To enforce GTID consistency", draft.again))
    return false
  end
  -- A server does not start with gtid_mode = ON unless the other option is stored too.
  add("enforce_gtid_consistency", "ON", draft:where(function(setup)
    local name = "enforce_gtid_consistency"
    local stored = (setup.persisted or {})[name] or setup.files and setup.files.values[name]
    return list.contains(lax, setup) or setup.variables.gtid_mode ~= "ON" and not option_files.equal(stored, "ON")
  end))
  for rank = 2, #MODES do
    add("gtid_mode", MODES[rank], draft:where(function(setup) return RANKS[setup.variables.gtid_mode] < rank end))
  end
  for _, setup in ipairs(draft.servers) do
    if changes.modes[1] then
      changes.refusal = changes.refusal or refusals.of_readers(setup.name, setup.readers, refusals.AT_A_GTID)
    end
    -- The steps store what they change.
    if setup.variables.gtid_mode == "ON" then draft:store(setup, options.not_stored(setup, options.GTIDS)) end
  end
  return true
end

--- A file and a position are valid on one source only.
---@param draft mysql_ha.Draft
local function of_gtids(draft)
  local has_gtids = draft.primary.is_mariadb or gtid_mode(draft)
  draft.is_supported = draft.is_supported and has_gtids
  if has_gtids then draft.changes.positions = names_of(draft:where(function(setup) return setup.by_position end)) end
end

---@param draft mysql_ha.Draft
---@param setup mysql_ha.Setup
---@param wanted table<string, string>
local function set(draft, setup, wanted)
  local lacking = options.not_running(setup, wanted)
  for _, name in ipairs(keys(lacking)) do
    table.insert(draft.changes.variables, { server = setup.name, name = name, value = lacking[name] })
  end
end

--- Without gtid_strict_mode, a MariaDB replica skips transactions if its source lacks its position. With `lossless`, a
--- commit succeeds only after a replica has it, on whichever server is the primary.
---@param draft mysql_ha.Draft
local function of_variables(draft)
  local lossless = draft.settings.lossless
  for _, setup in ipairs(draft.servers) do
    local wanted = merge(setup.is_mariadb and options.STRICT or {}, lossless and options.LOSSLESS or {})
    local state = draft.members[setup.name].semi_sync or {}
    -- An applier waits for replicas of its own, until the timeout.
    if setup ~= draft.primary and (lossless or state.primary_active and state.replicas == 0) then
      set(draft, setup, options.LOSSLESS_BOOT)
    end
    set(draft, setup, wanted)
    draft:store(setup, options.not_stored(setup, merge(wanted, lossless and options.LOSSLESS_BOOT or {})))
    local is_on = setup == draft.primary and state.primary_active or state.replica_active
    local takes_part = setup == draft.primary or draft.changes.sources[setup.name] == draft.primary.name
    if lossless and takes_part and not is_on then draft.changes.acknowledge = true end
  end
end

--- With preemption, the address returns to the old primary after a switchover.
---@param draft mysql_ha.Draft
local function of_keepalived(draft)
  local hosts = draft:where(function(setup) return setup.preempting[1] end)
  if hosts[1] and draft:agrees("keepalived", "nopreempt", ("keepalived preempts on %s. With `state BACKUP` and "
    .. "`nopreempt` the address stays until its holder stops or fails; a lower priority no longer moves it. Change "
    .. "that?"):format(listed(hosts)), "keepalived preempts on " .. listed(hosts)) then
    draft.changes.keepalived = names_of(hosts)
  end
end

--- A switchover shortens the outage of a restart. It is decided only on servers that are ready for it, so that the plan
--- has all its steps. Until then the primary also starts writable: `repair` could not reopen it without GTIDs and logs.
---@param draft mysql_ha.Draft
local function of_the_primary(draft)
  local changes, primary, site = draft.changes, draft.primary, draft.site
  local restarts = list.contains(changes.unfilter, primary.name)
  local is_ready = restarts or not next(options.not_running(primary, options.LOGS))
  if not is_ready and (changes.statements[1] or changes.close[1] or changes.restarts[1] or changes.modes[1]
    or changes.positions[1] or changes.keepalived[1] or changes.unfilter[1] or changes.acknowledge) then
    table.insert(changes.remaining, ("the primary %s has to restart for log_slave_updates, which takes a second run. "
      .. "%s `%s`"):format(primary.name, changes.rebuilds[1] and "After the rebuilds, run" or "Run", draft.again))
  elseif not is_ready and draft.is_supported and draft:can_restart(primary, options.LOGS) then
    local delayed = draft:where(function(_, member) return member.replica and member.replica.delay > 0 end)[1]
    local why = site.no_switchover or not draft.boots_read_only and "it would start writable"
      or delayed and delayed.name .. " is delayed, and could skip what the former primary has not logged"
    local text = why and ("No switchover can avoid the outage, because %s. Restart it?"):format(why)
      or ("After a switchover to %s it restarts as a replica, and stays one%s. In place, writes fail until it is back. "
      .. "Which one?"):format(site.successor, site.moves_clients and "" or "; the site has nothing that moves clients")
    local answer = draft:ask { name = "restart of the primary",
      text = ("The primary %s has to restart for log_slave_updates. %s"):format(primary.name, text),
      choices = why and { "restart in place", "skip" } or { "switch over", "restart in place", "skip" } }
    is_ready, changes.primary_restart = answer ~= "skip", answer ~= "skip" and answer or nil
    if not is_ready then
      changes.options[primary.name].log_replica_updates = nil
      table.insert(changes.remaining, primary.name .. " lacks log_slave_updates, so no switchover is possible")
    end
  end
  if is_ready and draft.is_supported and draft.boots_read_only and options.starts_writable(primary) then
    draft:store(primary, options.for_boot(primary))
  end
end

--- While the last replica that acknowledges is away, commits wait.
---@param draft mysql_ha.Draft
local function of_stalls(draft)
  local changes, state = draft.changes, draft.members[draft.primary.name].semi_sync or {}
  local acknowledging = draft:where(function(setup, member)
    return changes.sources[setup.name] == draft.primary.name
      and ((member.semi_sync or {}).replica_active or not state.primary_enabled)
  end)
  if draft.request.allow_stall or #acknowledging > (state.required or 1) then return end
  local reconnects = {}
  for _, change in ipairs(changes.timeouts or {}) do reconnects[change.server] = change.reconnects end
  -- Semi-sync that this run switches on precedes only the restarts for filters.
  local first = list.filter(acknowledging, function(setup)
    return list.contains(changes.unfilter, setup.name) and (state.primary_enabled or changes.acknowledge)
      or state.primary_enabled and (list.contains(changes.restarts, setup.name) or reconnects[setup.name]
        or list.contains(changes.positions, setup.name) or changes.primary_restart == "switch over")
  end)[1]
  changes.refusal = changes.refusal or first and ("semi-synchronous commits would wait while their last replica "
    .. "restarts or connects again. To accept that, run `%s --allow-stall`"):format(draft.again)
end

---@param site mysql_ha.Site
---@param settings table
---@param request mysql_ha.Preparation
---@return mysql_ha.Changes
return function(site, settings, request)
  local refusal, primary = refusals.of_site(site, settings)
  ---@type table
  local refused = { refusal = refusal, questions = {} }
  if not primary then return refused end
  local draft = new_draft(site, settings, request, primary)
  for _, rule in ipairs { of_accounts, of_read_only, of_filters, of_dormant_filters, of_logs, of_gtids,
    prepare_timeouts.decide, of_variables, of_keepalived, of_the_primary, of_stalls } do
    rule(draft)
  end
  draft:print_unstored()
  local changes = draft.changes
  changes.refusal = changes.refusal or refusals.of_statements(changes.statements, draft.setups)
  return changes
end
