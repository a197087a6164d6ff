-- The routes from backups through archived logs, on simulated clusters that keep their own record of what each server
-- has; and the stops that an operator can type.
local history, stop = require "mysql_ha.lib.backups.history", require "mysql_ha.lib.backups.stop"
local states = require "mysql_ha.lib.backups.states"
local list, mysql, t = require "ops.list", require "mysql", require "testing"

local function copy(items, count) return { unpack(items, 1, count or #items) } end

local function begins_with(items, start)
  for i, one in ipairs(start) do
    if items[i] ~= one then return false end
  end
  return true
end

--- The last GTID of each origin or domain. In these clusters, that of MySQL also stands for all earlier ones.
local function gtids_of(items, key, first)
  local last, words = {}, {}
  for i = first or 1, #items do last[items[i][key]] = items[i] end
  for _, one in pairs(last) do
    words[#words + 1] = (one.origin:find("^%d+%-%d+$") and "%s-%d" or "%s:1-%d"):format(one.origin, one.number)
  end
  return mysql.gtid_union(table.concat(words, ","), "")
end

local function runs_of(items)
  local runs, open = {}, {}
  for _, one in ipairs(items) do
    local run = open[one.stream]
    if not (run and run.origin == one.origin and run.last + 1 == one.number) then
      run = { origin = one.origin, first = one.number, began = one.time }
      runs[#runs + 1], open[one.stream] = run, run
    end
    run.last = one.number
  end
  return runs
end

--- Returns the catalog, the transactions that each log and backup really stands for, and the last primary.
local function simulate(is_mariadb, seed)
  local catalog, truth, ids, clock, servers = { backups = {}, logs = {} }, {}, 0, 0, {}
  local function random(limit)
    seed = seed * 48271 % 2147483647
    return seed % limit + 1
  end
  local streams, loses_logs = random(2), random(2) == 1
  -- The logs of a seeded MariaDB do not list what the seed has.
  local function logged(server, count)
    return gtids_of(copy(server.items, count), "origin", is_mariadb and server.seeded + 1 or 1)
  end
  local function new_server(name, items)
    ids = ids + 1
    return { name = name, id = ids, items = copy(items), seeded = #items, closed = #items, unarchived = {} }
  end
  local function archive(server)
    local applied = is_mariadb and gtids_of(server.items, "stream") or ""
    for _, log in ipairs(server.unarchived) do
      history.settle(catalog, log, states.seeded(applied, logged(server)))
      catalog.logs[#catalog.logs + 1] = log
    end
    server.unarchived = {}
  end
  local function rotate(server)
    if server.closed == #server.items then return end
    local log = { server = server.name, server_id = tostring(server.id), closed = clock,
      before = logged(server, server.closed), after = logged(server),
      runs = runs_of { unpack(server.items, server.closed + 1) }, is_first = server.closed == server.seeded or nil }
    truth[log], server.closed = { items = copy(server.items), first = server.closed + 1 }, #server.items
    table.insert(server.unarchived, log)
  end
  for i = 1, 3 do servers[i] = new_server("db" .. i, {}) end
  local function write()
    local primary, stream, number = servers[1], random(streams) == 2 and random(3) == 1 and 7 or 0, 1
    local origin = is_mariadb and stream .. "-" .. primary.id
      or ("%08d-0000-0000-0000-000000000000%s"):format(primary.id, stream == 7 and ":tag" or "")
    stream = is_mariadb and stream or origin
    for _, one in ipairs(primary.items) do number = one.stream == stream and one.number + 1 or number end
    table.insert(primary.items, { origin = origin, number = number, stream = stream, time = clock })
  end
  write()
  for _ = 1, 60 do
    local event, i = random(20), random(2) + 1
    local primary, replica = servers[1], servers[i]
    clock = clock + 2
    if event <= 7 then
      write()
    elseif event <= 10 then
      replica.items = copy(primary.items, math.min(#primary.items, #replica.items + random(6)))
    elseif event <= 13 then
      local server = servers[random(3)]
      rotate(server)
      if random(2) == 1 then archive(server) end
    elseif event == 14 and loses_logs then
      servers[random(3)].unarchived = {}
    elseif event == 15 then
      replica.items, servers[1], servers[i] = copy(primary.items), replica, primary
    elseif event == 16 and #replica.items > 0 and #replica.items >= #servers[5 - i].items then
      rotate(primary)
      archive(primary)
      servers[1], servers[i] = replica, new_server(primary.name, replica.items)
      -- Nothing can tell two histories apart unless some log shows where the second one begins.
      clock = clock + 1
      write()
      rotate(replica)
      archive(replica)
    elseif event == 17 then
      servers[i] = new_server(replica.name, primary.items)
    elseif event >= 18 and replica.items[1] then
      local backup = { gtids = gtids_of(replica.items, "stream"), is_mariadb = is_mariadb, finished = clock,
        server = replica.name }
      catalog.backups[#catalog.backups + 1], truth[backup] = backup, { items = copy(replica.items) }
    end
  end
  rotate(servers[1])
  archive(servers[1])
  catalog.tip = { gtids = mysql.gtid_union(logged(servers[1]), gtids_of(servers[1].items, "stream")),
    time = clock + 2, server = servers[1].name }
  return catalog, truth, servers[1].items
end

local function names(items)
  return table.concat(list.map(items, function(one) return one.origin .. "/" .. one.number end), " ")
end

--- Returns whether there is a route.
local function check_route(catalog, truth, backup, state, server, wanted, place)
  local pieces, items, is_archived = history.route(catalog, backup, state, server), copy(truth[backup].items), {}
  for _, log in ipairs(not pieces and catalog.logs or {}) do
    for i = truth[log].first, #truth[log].items do is_archived[truth[log].items[i]] = true end
  end
  for _, piece in ipairs(pieces or {}) do
    for i = truth[piece.log].first, #truth[piece.log].items do
      local one = truth[piece.log].items[i]
      if states.has(piece.runs, one.origin, one.number) then items[#items + 1] = one end
    end
  end
  place = ("%s, from %s to %s"):format(place, backup.gtids, state)
  if pieces then
    t.equal(place .. ": " .. names(items), place .. ": " .. names(wanted))
    return true
  end
  local is_possible = begins_with(wanted, items)
  for i = #items + 1, #wanted do is_possible = is_possible and is_archived[wanted[i]] end
  if is_possible then error("no route, although the logs are complete: " .. place) end
  return false
end

for product, is_mariadb in pairs { MariaDB = true, MySQL = false } do
  t.test(product .. ": a route has exactly the transactions of its state, and exists if the logs have them", function()
    local routes, refusals = 0, 0
    for seed = 1, 40 do
      local catalog, truth, final = simulate(is_mariadb, seed * 7919)
      local function check(backup, state, server, wanted)
        local exists = check_route(catalog, truth, backup, state, server, wanted, "seed " .. seed)
        routes, refusals = routes + (exists and 1 or 0), refusals + (exists and 0 or 1)
        return exists
      end
      local leads = {}
      for _, backup in ipairs(catalog.backups) do
        leads[backup] = check(backup, catalog.tip.gtids, catalog.tip.server, final)
        for i, log in ipairs(catalog.logs) do
          local items, first = truth[log].items, truth[log].first
          local count = first - 1 + (seed + i) % (#items - first + 1)
          check(backup, states.after(log.before, runs_of { unpack(items, first, count) }), log.server,
            copy(items, count))
        end
      end
      local expired, deleted = history.expired(catalog, 60)
      catalog.logs = list.filter(catalog.logs, function(log) return not list.contains(deleted, log) end)
      for _, backup in ipairs(catalog.backups) do
        if leads[backup] and not list.contains(expired, backup) then
          t.equal({ seed, check(backup, catalog.tip.gtids, catalog.tip.server, final) }, { seed, true })
        end
      end
    end
    t.equal({ routes > 300, refusals > 300 }, { true, true })
  end)

  t.test(product .. ": the windows of two weeks of logs, also with a gap", function()
    local uuid, catalog = "0000000%d-0000-0000-0000-000000000000", { backups = {}, logs = {} }
    local origin = is_mariadb and "0-4" or uuid:format(4)
    local function state(number)
      return is_mariadb and "0-1-5,0-2-7,0-3-9,0-4-" .. number
        or ("%s:1-5,%s:1-7,%s:1-%d"):format(uuid:format(1), uuid:format(2), origin, number)
    end
    for i = 1, 4000 do
      catalog.logs[i] = { server = "db1", closed = i, before = state(i * 10), after = state(i * 10 + 10),
        runs = { { origin = origin, first = i * 10 + 1, last = i * 10 + 10 } } }
    end
    for i = 1, 14 do
      catalog.backups[i] = { gtids = is_mariadb and "0-4-" .. i * 2800 - 2785 or state(i * 2800 - 2785), finished = i }
    end
    catalog.tip = { gtids = state(40010), time = 4000, server = "db1" }
    local windows = history.windows(catalog)
    t.equal({ #windows, #windows[1].backups, #windows[1].pieces, history.abandoned(catalog) }, { 1, 14, 4000, {} })
    t.equal(#select(2, history.expired(catalog, 2)), 0)
    t.equal(#select(2, history.expired(catalog, 3)), 280)
    table.remove(catalog.logs, 2000)
    t.equal(list.map(history.windows(catalog), function(window) return #window.backups end), { 8, 6 })
  end)
end

t.test("what a replica of MariaDB has written itself is left out when its logs fill a gap", function()
  local function run(origin, first, last) return { origin = origin, first = first, last = last, began = 1 } end
  local function log(before, after, ...)
    return { server = "db2", server_id = "2", closed = 1, before = before, after = after, runs = { ... } }
  end
  for _, logs in ipairs {
    { log("0-1-5", "0-1-7,0-2-7", run("0-1", 6, 6), run("0-2", 7, 7), run("0-1", 7, 7)),
      log("0-1-7,0-2-7", "0-1-9,0-2-7", run("0-1", 8, 9)) },
    { log("0-1-5", "0-1-6,0-2-7", run("0-1", 6, 6), run("0-2", 7, 7)),
      log("0-1-6,0-2-7", "0-1-9,0-2-7", run("0-1", 7, 9)) },
  } do
    local backup, all = { gtids = "0-1-5", finished = 0 }, {}
    for _, piece in ipairs(assert(history.route({ logs = logs }, backup, "0-1-9", "db1"))) do
      for _, one in ipairs(piece.runs) do
        for number = one.first, one.last do all[#all + 1] = one.origin .. "-" .. number end
      end
    end
    t.equal(all, { "0-1-6", "0-1-7", "0-1-8", "0-1-9" })
  end
end)

t.test("a time needs a zone and whole seconds", function()
  for _, text in ipairs { "2027-03-01T06:05:00Z", "2027-03-01 06:05 utc", "2027-03-01T14:05:00+08:00",
    "2027-03-01 11:35:00 +0530", "2027-02-28T22:05-08", "2027-03-01T02:35:00-03:30" } do
    t.equal({ text, stop.parse_time(text) }, { text, 1803881100 })
  end
  for _, text in ipairs { "2027-03-01T06:05:00", "2027-03-01", "2027-03-01T06:05:00.5Z", "2027-02-30T06:05:00Z",
    "2027-03-01T25:05:00Z", "2027-03-01 06:05:00 CST", "2027-03-01T06:05:00+8", "2027-03-01T06:05:00+08:3", "",
    "2027-03-01T06:05:1Z", "2027-03-01T06:0500Z", "2027-03-01T06:05:00+25:00", "2027-03-01T06:05:00+08:75" } do
    t.equal({ text, (stop.parse_time(text)) }, { text })
  end
end)

t.test("a stop is one GTID or one time", function()
  local uuid = "3e11fa47-71ca-11e1-9e33-c80aa9429562"
  for text, origin in pairs { [" 0-1-23"] = "0-1", [uuid:upper() .. ":23"] = uuid,
    [uuid .. ":a_1:23"] = uuid .. ":a_1" } do
    local gtid = assert(stop.parse(text, nil)).gtid
    t.equal({ gtid.origin, gtid.number }, { origin, 23 })
  end
  for _, text in ipairs { "0-1", "0-1-2,1-1-3", uuid .. ":1-5", uuid .. ":1:5", uuid, "" } do
    t.equal({ text, (stop.parse(text, nil)) }, { text })
  end
  t.equal(stop.parse(nil, "latest"), { is_latest = true })
  t.equal({ stop.parse(nil, nil), (stop.parse("0-1-2", "latest")) }, {})
end)
