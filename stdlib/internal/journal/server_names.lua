-- The inventory's name for the database server of a change. Its subject has only the address, because saved plans and
-- resumes compare subjects.
local native = ...

local MYSQL_PORT = 3306

--- The hosts that a procedure has recorded, by "ADDRESS:PORT" of their server. False: several hosts share it.
---@param run history.Run
---@return table<string, string|false>
local function recorded_servers(run)
  local ok, hosts = native.pcall(native.stored_value, run.path, run.start.hosts or {})
  if not ok and native.is_stop(hosts) then error(hosts, 0) end
  local names, ports = {}, {}
  -- If the file of the hosts is damaged, the servers keep their addresses.
  for _, host in ipairs(ok and hosts or {}) do
    local port = host.vars and native.internal("inventory/connect_options").raw_value(host, "mysql_port")
    ports[host.name] = port or ports[host.like]
    local place = ("%s:%s"):format(host.address, tonumber(ports[host.name]) or MYSQL_PORT)
    names[place] = names[place] == nil and host.name
  end
  return names
end

---@param run history.Run
---@return fun(subject: string?): string?
return function(run)
  local by_subject, by_place = {}, nil
  for _, record in ipairs(run:records_of("name")) do by_subject[record.subject] = record.name end
  return function(subject)
    -- A subject that ends with a route, "via ...", has the address as another host sees it.
    local place = (subject or ""):match("^mysql .*@(%S+:%d+)$")
    if by_subject[subject] or not place or (subject or ""):find(" via ", 1, true) then return by_subject[subject] end
    by_place = by_place or recorded_servers(run)
    return by_place[place] or nil
  end
end
