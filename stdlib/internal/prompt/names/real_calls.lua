-- Replaces hosts, groups and libraries in Lua source by the calls that a script needs: for `:save` and for completion.
local native = ...

local hosts = native.internal("prompt/hosts")
local library = native.internal("prompt/names/library")
local tokens = native.internal("source/tokens")

local tag = tokens.tag

local real_calls = {}

---@param name string Lua source of a host's name
---@param service string? "mysql"
---@return string
---@return string? user  the host is this machine, and the prompt works there as this user, unlike the module `local`
function real_calls.connect(name, service)
  local literal = name:match('^"([^"\\]*)"$') or name:match("^'([^'\\]*)'$")
  if literal and literal:find("^@") then return ('require("ssh").hosts(%s)'):format(name) end
  local borrowed = literal and service and native.internal("prompt/services").borrowed(literal, service)
  if borrowed then return borrowed.source --[[@as string]] end
  local entry = literal and native.internal("inventory/selection").find(literal)
  local host = entry and hosts.of(entry) or literal == "local" and hosts.select(literal)[1]
  if host and not entry then name = service == "docker" and "" or '"localhost"' end
  if service and service ~= "keepalived" then return ('require("%s").connect(%s)'):format(service, name) end
  local is_local = host and host.is_local
  local place = is_local and 'require("local")' or ('require("ssh").connect(%s)'):format(name)
  return service and ('require("keepalived").node(%s)'):format(place) or place,
    is_local and hosts.local_user(host --[[@as prompt.Host]]) or nil
end

--- The name of the host in `host[NAME]` or `host.NAME`, and the index of the last token.
---@param source string
---@param list source.Token[]
---@param first integer
---@return string?, integer
local function indexed_name(source, list, first)
  if tag(list, first + 1) == "." and list[first + 2] then return native.lua_string(list[first + 2].text), first + 2 end
  local depth = 0
  for last = first + 1, tag(list, first + 1) == "[" and #list or 0 do
    depth = depth + (tokens.NESTING[list[last].tag] or 0)
    if depth == 0 then return source:sub(list[first + 1].last + 1, list[last].at - 1), last end
  end
  return nil, first
end

--- The replacement for the tokens from `first` on, and the index of the last one; false: a script has none.
---@param source string
---@param list source.Token[]
---@param first integer
---@param kind string
---@return string|false|nil, integer
---@return string? user  see `connect`
local function replacement(source, list, first, kind)
  local name, last = native.lua_string((kind == "group" and "@" or "") .. list[first].text), first
  if kind == "library" then
    local path = list[first].text
    while tag(list, last + 1) == "." and list[last + 2] and library.kind(path) ~= "module" do
      path, last = path .. "." .. list[last + 2].text, last + 2
    end
    return library.kind(path) == "module" and ("require(%q)"):format(path), last
  end
  if kind == "hosts" then name, last = indexed_name(source, list, first) end
  if not name then return nil, first end
  local field = tag(list, last + 1) == "." and list[last + 2] and list[last + 2].text or ""
  local service = hosts.SERVICES[field] and field or nil
  local call, user = real_calls.connect(name, service)
  if service then return call, last + 2, user end
  -- The functions of `local` are not methods.
  if call == 'require("local")' and tag(list, last + 1) == ":" then return call .. ".", last + 1, user end
  return call, last, user
end

--- The names that the source declares itself: parameters, locals and loop variables.
---@param list source.Token[]
---@return table<string, true?>
local function declared_in(list)
  local declared, is_declaring = {}, false
  for _, token in ipairs(list) do
    if token.tag == "<name>" and is_declaring then declared[token.text] = true end
    is_declaring = token.tag == "function" or token.tag == "local" or token.tag == "for"
      or is_declaring and (token.tag == "<name>" or token.tag == "," or token.tag == "(")
  end
  return declared
end

---@param source string
---@param kind_of fun(name: string): string? as names.kind
---@return string? source nil: it starts a script or a procedure of a library
---@return string? user the source uses this machine as another user, and the result does not
function real_calls.source(source, kind_of)
  local list, result, copied, i = tokens.list(source), "", 0, 1
  local declared, other_user = declared_in(list), nil
  while list[i] do
    local token, last = list[i], i
    local is_variable = token.tag == "<name>" and tag(list, i - 1) ~= "." and tag(list, i - 1) ~= ":"
      and tag(list, i + 1) ~= "=" and not declared[token.text]
    local kind, call, user = is_variable and kind_of(token.text), nil, nil
    if kind then call, last, user = replacement(source, list, i, kind) end
    other_user = other_user or user
    if call == false then return nil end
    if call then result, copied = result .. source:sub(copied + 1, token.at - 1) .. call, list[last].last end
    i = last + 1
  end
  return result .. source:sub(copied + 1), other_user
end

return real_calls
