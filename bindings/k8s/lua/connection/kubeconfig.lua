-- Reads kubeconfig files as kubectl does (client-go, tools/clientcmd): which files, how they are merged, what a context
-- means.
local native = ...

local same = native.internal("k8s/documents").same
local with_local_reads = native.internal("with_local_reads")
local yaml = native.internal("k8s/yaml")

local raw_pcall, raw_error = native.pcall, error
local getenv = native.globals.os.getenv

local kubeconfig = {}

local function fail(code, message, target)
  raw_error(native.new_error("k8s." .. code, message, { target = target }), 0)
end
kubeconfig.fail = fail

--- The value of a document, with null as nil.
local function field(document, name)
  local value = type(document) == "table" and document[name] or nil
  if value == native.null then return nil end
  return value
end
kubeconfig.field = field

--- The same for a text; an empty one counts as absent. `where` is for the message.
local function text(document, name, where)
  local value = field(document, name)
  if value == nil or value == "" then return nil end
  if type(value) == "string" then return value end
  if native.is_int64(value) then return tostring(value) end
  if type(value) == "number" then return native.describe(value) end
  fail("config", ("%s: %q is %s, not a text"):format(where, name, type(value)), where)
end
kubeconfig.text = text

local function folder_of(path) return path:match("^(.*)/[^/]*$") or "." end

--- A path of a kubeconfig: relative ones begin at the folder of the file.
local function beside(file, path)
  if not path or path:sub(1, 1) == "/" then return path end
  return folder_of(file) .. "/" .. path
end
kubeconfig.beside = beside

-- Files ---------------------------------------------------------------------------------------------------------------

local function machine() return native.globals.require("local") end

-- Whoever may write the file decides to which server our credentials go, and which programs run (`exec`).
local function read_trusted(path)
  local info = machine().stat(path)
  if tonumber(info.mode:sub(-1)) % 4 >= 2 then
    fail("config", "all users can write to " .. path .. ", so anybody could redirect connections; chmod o-w " .. path,
      path)
  end
  return machine().read_file(path)
end

--- The text of a file; nil where it does not exist.
local function read(path)
  local ok, result = raw_pcall(with_local_reads, read_trusted, path)
  if ok then return result end
  if native.is_stop(result) or not native.is_error(result) or result.code == "k8s.config" then raw_error(result, 0) end
  if result.code == "local.not_found" then return nil, result end
  fail("config", result.message, path)
end

--- The text of a file that a kubeconfig or an option names. `what`: "the client certificate".
function kubeconfig.read_named(path, what)
  local ok, result = raw_pcall(with_local_reads, native.hidden("local").read_credentials, path)
  if ok then return result end
  if native.is_stop(result) or not native.is_error(result) then raw_error(result, 0) end
  fail("config", what .. ": " .. result.message, path)
end

--- The files to read, and whether they have to exist.
local function paths(given)
  if given then return { given }, true end
  local listed = getenv("KUBECONFIG")
  if not listed or listed == "" then
    local home = getenv("HOME")
    return home and { home .. "/.kube/config" } or {}, false
  end
  local list, known = {}, {}
  for path in listed:gmatch("[^:]+") do
    if not known[path] then list[#list + 1] = path end
    known[path] = true
  end
  return list, false
end

-- The entries of one kind by name.
local function by_name(document, file, list, kind)
  local entries = {}
  local listed = field(document, list)
  if listed ~= nil and type(listed) ~= "table" then
    fail("config", ("%s: %q is %s, not a list"):format(file, list, type(listed)), file)
  end
  for _, entry in ipairs(listed or {}) do
    local name = text(entry, "name", file)
    if not name then fail("config", ("%s: an entry of %q has no name"):format(file, list), file) end
    if entries[name] then fail("config", ("%s: %q has %q twice"):format(file, list, name), file) end
    entries[name] = { name = name, file = file, value = field(entry, kind) or {} }
  end
  return entries
end

local KINDS = { { "clusters", "cluster" }, { "users", "user" }, { "contexts", "context" } }

-- All other fields that are read are texts.
local BOOLEANS = { ["insecure-skip-tls-verify"] = true, provideClusterInfo = true }

local function parse(content, file)
  local ok, result = raw_pcall(yaml.read_all, content, file, function(_, key) return not BOOLEANS[key] end)
  if not ok then
    if native.is_stop(result) or not native.is_error(result) then raw_error(result, 0) end
    fail("config", result.message, file)
  end
  for i = 2, #result do
    if result[i] ~= native.null then fail("config", file .. " has several YAML documents; split it", file) end
  end
  local document = result[1]
  if document == nil or document == native.null then document = {} end  -- an empty file
  if type(document) ~= "table" then fail("config", file .. " is not a kubeconfig: it is a single string", file) end
  local parsed = { file = file, current = text(document, "current-context", file) }
  for _, kind in ipairs(KINDS) do parsed[kind[1]] = by_name(document, file, kind[1], kind[2]) end
  return parsed
end

--- Reads and merges the files. Of entries with the same name the first one counts, whole; `rivals` has the later ones
--- that differ. nil: there is no file.
function kubeconfig.load(given)
  local merged, is_empty = { files = {} }, true
  for _, kind in ipairs(KINDS) do merged[kind[1]] = {} end
  local list, must_exist = paths(given)
  for _, path in ipairs(list) do
    local content, missing = read(path)
    if not content and must_exist then fail("config", missing.message, path) end
    if content then
      local parsed = parse(content, path)
      is_empty = false
      merged.files[#merged.files + 1] = path
      merged.current = merged.current or parsed.current
      for _, kind in ipairs(KINDS) do
        local known = merged[kind[1]]
        for name, entry in pairs(parsed[kind[1]]) do
          local first = known[name]
          if not first then
            known[name] = entry
          elseif not same(first.value, entry.value) then
            first.rival = first.rival or entry
          end
        end
      end
    end
  end
  return not is_empty and merged or nil
end

-- Contexts ------------------------------------------------------------------------------------------------------------

local function names_of(entries)
  local names = {}
  for name in pairs(entries) do names[#names + 1] = name end
  table.sort(names)
  return names
end

--- An entry that the chosen context uses. Where two files have different ones, kubectl takes the first without a word,
--- and the token of one cluster goes to another one: kubeadm calls each user "kubernetes-admin".
local function entry_of(config, kind, name, what)
  local entry = config[kind][name]
  if not entry then
    fail("config", ("%s names the %s %q, which no file has%s"):format(what, kind:sub(1, -2), name,
      native.nearest(name, names_of(config[kind]))), what)
  end
  if entry.rival then
    fail("config",
      ("%s and %s have different entries for the %s %q, and only the first one would be used; rename one, or give one "
        .. "file with `kubeconfig`"):format(entry.file, entry.rival.file, kind:sub(1, -2), name), name)
  end
  return entry
end

local function listed(names)
  return #names > 0 and "; there are: " .. table.concat(names, ", ") or "; there is none"
end

--- The context of that name, or the current one: {name, cluster, user, namespace, is_current}, `cluster` and `user`
--- being entries {name, file, value}.
function kubeconfig.choose(config, wanted)
  local files = table.concat(config.files, ", ")
  local name = wanted or config.current
  if not name then
    fail("no_context", files .. " has no current-context; name a context" .. listed(names_of(config.contexts)), files)
  end
  if not config.contexts[name] then
    fail("no_context", ("%s has no context %q%s%s"):format(files, name, native.nearest(name, names_of(config.contexts)),
      listed(names_of(config.contexts))), name)
  end
  local context = entry_of(config, "contexts", name, "the context " .. name)
  local where = ("the context %q in %s"):format(name, context.file)
  local cluster, user = text(context.value, "cluster", where), text(context.value, "user", where)
  if not cluster then fail("config", where .. " names no cluster", name) end
  return {
    name = name, file = context.file,
    cluster = entry_of(config, "clusters", cluster, where),
    user = user and entry_of(config, "users", user, where) or { name = "nobody", file = context.file, value = {} },
    namespace = text(context.value, "namespace", where),
  }
end

--- One record for each context, by name.
function kubeconfig.list(config)
  local contexts = {}
  for _, name in ipairs(config and names_of(config.contexts) or {}) do
    local context = config.contexts[name]
    local where = ("the context %q in %s"):format(name, context.file)
    local cluster = text(context.value, "cluster", where)
    contexts[#contexts + 1] = {
      name = name,
      cluster = cluster,
      server = cluster and config.clusters[cluster] and text(config.clusters[cluster].value, "server", where) or nil,
      user = text(context.value, "user", where),
      namespace = text(context.value, "namespace", where),
      current = name == config.current,
      file = context.file,
    }
  end
  return contexts
end

return kubeconfig
