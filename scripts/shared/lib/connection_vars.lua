-- The variables of a host as its connections see them. In an Ansible project, `opshost_mysql_port` overrides the
-- `mysql_port` of the site's roles, also if it is null.

--- Returns `host.vars` itself if nothing is overridden.
---@param host { vars: table, project?: string, refused?: table, nulls?: string[] }  of the inventory
---@return table<string, any>
return function(host)
  local vars, own = host.vars, {}
  local function note(name)
    local binding, field = name:match("^opshost_(%l+)_(.+)$")
    if binding == "mysql" or binding == "docker" or binding == "zk" then own[binding .. "_" .. field] = name end
  end
  if not host.project then return vars end
  for name in pairs(vars) do note(name) end
  for name in pairs(host.refused or {}) do note(name) end
  for _, name in ipairs(host.nulls or {}) do note(name) end
  if not next(own) then return vars end
  local seen = {}
  for name, value in pairs(vars) do seen[name] = value end
  for name, overriding in pairs(own) do seen[name] = rawget(vars, overriding) end
  -- Secrets and refused variables are read through the metatable of `vars`.
  return setmetatable(seen, { __index = function(_, name) return vars[own[name] or name] end })
end
