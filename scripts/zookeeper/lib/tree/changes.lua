-- The steps of an import. Each reads the subtree and sends only what is not there yet, so it can be repeated.
local list, machine = require "ops.list", require "local"
local comparison, file = require "zookeeper.lib.tree.comparison", require "zookeeper.lib.tree.file"
local live, nodes = require "zookeeper.lib.tree.live", require "zookeeper.lib.tree.nodes"

---@class zookeeper.Import
---@field ctx ops.procedure.Context
---@field session fun(): any
---@field top string
---@field login string?  from live.login_id
---@field identities (fun(): zookeeper.Identities)?  the other identities of the session
---@field max_request integer
---@field tree table<string, zookeeper.Node>?  the last reading, unless a change has followed

local changes = {}

-- Other clients wait while a server applies a transaction, so one stays small.
local BATCH_NODES, BATCH_BYTES = 1000, 256 * 1024
local LOGIN = { scheme = "auth", id = "", permissions = "cdrwa" }

--- The bytes of the request that creates a node, with room for its headers.
---@param node zookeeper.Node
---@return integer
function changes.size_of(node) return #node.path + #(node.data or "") + 2 * #node.acl + 64 end

---@param job zookeeper.Import
---@return table<string, zookeeper.Node>
function changes.tree(job)
  job.tree = job.tree or live.by_path(job.session(), job.top)
  return job.tree
end

--- Sends step_of(node) for these nodes, in their order.
---@param job zookeeper.Import
---@param selected zookeeper.Node[]
---@param step_of fun(node: zookeeper.Node): table
local function send(job, selected, step_of)
  local batch, bytes, most = {}, 0, math.min(BATCH_BYTES, job.max_request)
  job.tree = nil
  for i, node in ipairs(selected) do
    batch[#batch + 1], bytes = step_of(node), bytes + changes.size_of(node)
    local following = selected[i + 1]
    if not following or #batch == BATCH_NODES or bytes + changes.size_of(following) > most then
      job.session():transaction(batch)
      batch, bytes = {}, 0
    end
  end
end

---@param selected zookeeper.Node[]
---@return string
function changes.describe(selected) return nodes.describe(list.map(selected, function(node) return node.path end)) end

--- With the version, the server refuses to replace an ACL that a client has set since `tree` was read.
---@param job zookeeper.Import
---@param node zookeeper.Node
---@param tree table<string, zookeeper.Node>  in a plan it lacks the nodes that the import creates
local function set_acl(job, node, tree)
  local version = tree[node.path] and tree[node.path].acl_version or 0
  job.session():set_acl(node.path, nodes.acl_entries(node.acl), { version = version })
end

--- True if these entries are what a server makes of LOGIN: one for each identity of the session.
---@param job zookeeper.Import
---@param acl string
---@return boolean
local function is_session(job, acl)
  local own, has_scheme = job.identities and job.identities() or {}, {}
  for _, entry in ipairs(nodes.acl_entries(acl)) do
    -- A server may shorten a SASL name with a host or a realm, and writes some subjects in another way than openssl.
    local is_own = entry.scheme == "digest" and entry.id:match("^[^:]*") == (job.login or ""):match("^[^:]+")
      or entry.scheme == "sasl" and own.sasl and entry.id:match("^[^/@]*") == own.sasl:match("^[^/@]*")
      or entry.scheme == "x509" and own.x509
    if not is_own or has_scheme[entry.scheme] or entry.permissions ~= LOGIN.permissions then return false end
    has_scheme[entry.scheme] = true
  end
  return true
end

--- True if the ACL of a node is the export's with the import's identities, as changes.create leaves it. ZooKeeper 3.4
--- moves those entries to the end.
---@param job zookeeper.Import
---@param wanted zookeeper.Node
---@param present zookeeper.Node
---@return boolean
local function has_login(job, wanted, present)
  local acl, size = present.acl, #wanted.acl + 1
  return acl:sub(-size) == " " .. wanted.acl and is_session(job, acl:sub(1, -size - 1))
    or acl:sub(1, size) == wanted.acl .. " " and is_session(job, acl:sub(size + 1))
end

--- A client may have created a node after the comparison, or written to it since the import.
---@param job zookeeper.Import
---@param wanted zookeeper.Node
---@param present zookeeper.Node
---@return boolean
local function is_as_created(job, wanted, present)
  return present.is_denied or present.version == 0 and not present.is_ephemeral and present.data == wanted.data
    and (comparison.has_acl(wanted, present) or has_login(job, wanted, present))
end

--- Deletes the nodes that the import has created. It deletes none if a client has written to one or below one.
---@param job zookeeper.Import
---@param created zookeeper.Node[]
local function delete(job, created)
  local tree, own, doomed, used = changes.tree(job), {}, {}, {}
  for i = #created, 1, -1 do
    local present = tree[created[i].path]
    own[created[i].path], doomed[#doomed + 1] = created[i], present
  end
  for path, present in pairs(tree) do
    local is_changed = own[path] and not is_as_created(job, own[path], present)
    if is_changed or not own[path] and own[nodes.parent(path)] then used[#used + 1] = path end
  end
  table.sort(used)
  if used[1] then
    job.ctx:fail(("since the import, clients have changed or created %s, so nothing was deleted. Delete those by hand"
      .. " and repeat the rollback, or keep the imported nodes with --skip-step create"):format(nodes.describe(used)))
  end
  for i, present in ipairs(doomed) do doomed[i] = { path = present.path, acl = "" } end
  -- With version 0, the server refuses to delete a node whose data a client has set since the check above.
  send(job, doomed, function(node) return { op = "delete", path = node.path, version = 0 } end)
end

--- `guarded` has the paths whose ACL would keep the import from creating their children. They admit its login too,
--- until changes.finish_acls.
---@param job zookeeper.Import
---@param missing zookeeper.Node[]
---@param guarded table<string, boolean>
function changes.create(job, missing, guarded)
  local function open()
    local tree = changes.tree(job)
    return list.filter(missing, function(node) return not tree[node.path] end)
  end
  local entries = {}
  local function step_of(node)
    entries[node.acl] = entries[node.acl] or node.acl == nodes.OPEN and "open" or nodes.acl_entries(node.acl)
    local acl = guarded[node.path] and { LOGIN, unpack(nodes.acl_entries(node.acl)) } or entries[node.acl]
    return { op = "create", path = node.path, data = node.data or nil, null = not node.data or nil, acl = acl }
  end
  job.ctx:step("create", { repeatable = true, sensitive = true,
    title = "create " .. changes.describe(missing), undo_title = "delete " .. changes.describe(missing),
    trust_done = true,
    done = function()
      local count = #open()
      return count == 0, count .. " nodes are missing"
    end,
    run = function() send(job, open(), step_of) end,
    undo = function()
      job.tree = nil
      delete(job, missing)
    end })
end

--- Children come first, because a parent's own ACL may hide them.
---@param job zookeeper.Import
---@param guarded zookeeper.Node[]
function changes.finish_acls(job, guarded)
  local function open()
    local tree = changes.tree(job)
    return list.filter(guarded, function(node)
      local present = tree[node.path]
      -- A plan has not created the nodes.
      if not present then return job.ctx.planning end
      return not present.is_denied and has_login(job, node, present)
    end)
  end
  job.ctx:step("finish the ACLs", { repeatable = true, sensitive = true,
    title = "remove the import's login from the ACL of " .. changes.describe(guarded),
    trust_done = true,
    done = function() return not open()[1] end,
    run = function()
      local tree, selected = changes.tree(job), open()
      job.tree = nil
      for i = #selected, 1, -1 do set_acl(job, selected[i], tree) end
    end })
end

--- The nodes of `wanted` that exist with other data or another ACL.
---@param job zookeeper.Import
---@param wanted zookeeper.Node[]
---@return zookeeper.Node[]
local function differing(job, wanted)
  local tree = changes.tree(job)
  return list.filter(wanted, function(node)
    local present = tree[node.path]
    return present and not present.is_denied and not comparison.is_equal(node, present)
  end)
end

--- Changes nodes from the values of `old` to those of `new`. Any other data or ACL is a client's write, and stops it.
---@param job zookeeper.Import
---@param old zookeeper.Node[]
---@param new zookeeper.Node[]
---@param advice string
local function replace(job, old, new, advice)
  local tree, known, selected = changes.tree(job), {}, differing(job, new)
  for _, node in ipairs(old) do known[node.path] = node end
  local to_set = list.filter(selected, function(node) return tree[node.path].data ~= node.data end)
  local foreign = list.filter(selected, function(node)
    -- Data and ACL are set separately, so an interrupted step can leave one of them old and the other one new.
    local present, before = tree[node.path], known[node.path]
    return not before or present.data ~= node.data and present.data ~= before.data
      or not comparison.has_acl(node, present) and not comparison.has_acl(before, present)
  end)
  if foreign[1] then
    job.ctx:fail(("clients have meanwhile changed %s. %s"):format(changes.describe(foreign), advice))
  end
  -- With the version, the server refuses to overwrite a client's write that came after the check above.
  send(job, to_set, function(node)
    return { op = "set", path = node.path, data = node.data or nil, null = not node.data or nil,
      version = tree[node.path].version }
  end)
  for i = #selected, 1, -1 do
    local node = selected[i]
    -- ACLs come after the data, and children first: a new ACL may deny the write, or hide the children from a resume.
    if not comparison.has_acl(node, tree[node.path]) then set_acl(job, node, tree) end
  end
end

--- Saves the present values to the file `save_to`, from which a rollback takes them, and then overwrites them.
---@param job zookeeper.Import
---@param wanted zookeeper.Node[]
---@param save_to string
function changes.overwrite(job, wanted, save_to)
  local function present()
    local tree = changes.tree(job)
    return list.map(differing(job, wanted), function(node) return tree[node.path] end)
  end
  local function saved()
    local found, problem = file.read(save_to)
    if not found then job.ctx:fail(("%s, with the values before the import, %s"):format(save_to, problem)) end
    return assert(found)
  end
  job.ctx:step("save", { sensitive = true, repeatable = true, title = "save the present values to " .. save_to,
    trust_done = true, needs_no_undo = true,
    done = function() return machine.exists(save_to) ~= nil end,
    run = function() machine.write_file(save_to, file.text(present()), { mode = "0600" }) end })
  job.ctx:step("overwrite", { repeatable = true, sensitive = true,
    title = "overwrite " .. changes.describe(wanted), undo_title = "put back the values of " .. save_to,
    trust_done = true,
    done = function() return not differing(job, wanted)[1] end,
    run = function()
      replace(job, job.ctx.planning and present() or saved(), wanted,
        "Their new values are not saved, so abandon this run and import again")
    end,
    undo = function()
      job.tree = nil
      local tree = changes.tree(job)
      local advice = "To keep all present values, repeat the rollback with --skip-step overwrite"
      local lost = list.filter(saved(), function(node) return not tree[node.path] or tree[node.path].is_denied end)
      if lost[1] then job.ctx:fail(("%s cannot be read any more. %s"):format(changes.describe(lost), advice)) end
      replace(job, wanted, saved(), advice)
    end,
    verify_undo = function() return not differing(job, saved())[1] end })
end

return changes
