-- opshost run zookeeper.export --path /kafka/config --from backups/monday --to config.export
local list, machine, procedure = require "ops.list", require "local", require "ops.procedure"
local backups, file = require "zookeeper.lib.backups", require "zookeeper.lib.tree.file"
local live, nodes = require "zookeeper.lib.tree.live", require "zookeeper.lib.tree.nodes"
local stored = require "zookeeper.lib.tree.stored"
local param = procedure.param

---@param found zookeeper.Node[]
---@param matches fun(node: zookeeper.Node): any
---@return string[]
local function paths_of(found, matches)
  return list.map(list.filter(found, matches), function(node) return node.path end)
end

--- Refuses a subtree that the login cannot read whole: an import of the rest would look like a complete recovery.
---@param ctx ops.procedure.Context
---@param client any
---@param top string
---@return zookeeper.Node[]
local function from_ensemble(ctx, client, top)
  local found = live.read(client, top)
  local advice = "Give a login with --user, or export from a backup with --from, which needs none"
  local denied = paths_of(found, function(node) return node.is_denied end)
  if denied[1] then ctx:refuse(("the login may not read %s. %s"):format(nodes.describe(denied), advice)) end
  found = list.filter(found, function(node) return not node.is_ephemeral end)
  local hidden = paths_of(found, function(node) return nodes.hides_hashes(node.acl) end)
  if hidden[1] then
    ctx:refuse(("the login lacks the admin permission on %s, so the server hides the password hashes in their ACLs. %s")
      :format(nodes.describe(hidden), advice))
  end
  return found
end

return procedure.define {
  summary = "Write a subtree of the ensemble or of a backup to a file, for zookeeper.import", api = 2,
  params = live.with_params {
    path = param.string { doc = "the top node of the subtree" },
    to = param.path { doc = "a new file of this machine" },
    from = param.path { optional = true, doc = "the directory of zookeeper.backup; default: the running ensemble" },
  },
  uses = { ssh = "observe", zk = "observe", ["local"] = "change" },
  run = function(ctx, p)
    local top = nodes.require_path(ctx, "--path", p.path)
    -- An earlier export may be the only copy of nodes that have since been deleted.
    ctx:require("the file is new", function() return not machine.exists(p.to), p.to end, { recheck = false })
    local session = not p.from and live.session(ctx, p)
    -- Nodes often hold passwords, so their data stays out of the plan and the journal.
    local step = ctx:step("export", { repeatable = true, sensitive = true,
      title = ("write %s of %s to %s"):format(top, p.from or "the ensemble", p.to),
      run = function()
        local found = session and from_ensemble(ctx, session(), top)
          or stored.read(p.from, backups.verified(ctx, p.from), top)
        if not found[1] then
          ctx:refuse(("%s has no persistent node %s. Check the path, or name a backup from before its deletion with"
            .. " --from"):format(p.from or "the ensemble", top))
        end
        local text = file.text(found)
        if #text > file.MAX_SIZE then ctx:refuse("the export would be larger than 128 MiB; export its parts") end
        machine.write_file(p.to, text, { mode = "0600" })
        return #found
      end })
    return { nodes = step.value }
  end,
}
