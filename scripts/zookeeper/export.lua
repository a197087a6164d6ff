-- opshost run zookeeper.export --path /kafka/config --from backups/monday --to config.export
local list, machine, procedure = require "ops.list", require "local", require "ops.procedure"
local backups, file = require "zookeeper.lib.backups", require "zookeeper.lib.tree.file"
local live, nodes = require "zookeeper.lib.tree.live", require "zookeeper.lib.tree.nodes"
local health, stored = require "zookeeper.lib.health", require "zookeeper.lib.tree.stored"
local ops, stop_point = require "ops", require "zookeeper.lib.tree.stop_point"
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

---@param ctx ops.procedure.Context
---@param p { from: string?, before: string? }
---@return zookeeper.StopPoint?
local function stop_of(ctx, p)
  if not p.before then return nil end
  if not p.from then ctx:refuse("--before needs --from. Take a backup now: its logs have the earlier states") end
  return stop_point.parse(p.before) or ctx:refuse(("--before takes a zxid such as 0x10000002a, or a time with its zone"
    .. " such as 2027-03-01T14:05:00+08:00, not %q"):format(p.before))
end

---@param ctx ops.procedure.Context
---@param p { from: string, before: string? }
---@param top string
---@param before zookeeper.StopPoint?
---@return zookeeper.Node[]
local function from_backup(ctx, p, top, before)
  local backup = backups.verified(ctx, p.from)
  local found, reading = stored.read(p.from, backup, top, before)
  if reading.is_too_late then
    ctx:refuse(("the snapshot of %s was not complete before %s, so it may have later changes. Name an earlier backup")
      :format(p.from, p.before))
  elseif before and not reading.stop then
    ctx:refuse(("%s ends at %s, before %s. Name a later backup, or leave out --before"):format(p.from,
      health.zxid_text(backup.zxid), p.before))
  end
  local deletion = reading.deletion
  if deletion and not found[1] then
    ctx:refuse(("%s is deleted in the logs of %s; the session that did it began to delete there at %s. Export the "
      .. "state before that with --before %s"):format(top, p.from, ops.format_time(math.floor(deletion.time / 1000)),
      health.zxid_text(deletion.zxid)))
  end
  return found
end

return procedure.define {
  summary = "Write a subtree of the ensemble or of a backup to a file, for zookeeper.import",
  params = live.with_params {
    path = param.string { doc = "the top node of the subtree" },
    to = param.path { doc = "a new file of this machine" },
    from = param.path { optional = true, doc = "the directory of zookeeper.backup; default: the running ensemble" },
    before = param.string { optional = true,
      doc = "with --from: leave out the transactions from this zxid or time on, such as a deletion" },
  },
  uses = { ssh = "observe", zk = "observe", ["local"] = "change" },
  run = function(ctx, p)
    local top = nodes.require_path(ctx, "--path", p.path)
    local before = stop_of(ctx, p)
    -- An earlier export may be the only copy of nodes that have since been deleted.
    ctx:require("the file is new", function() return not machine.exists(p.to), p.to end, { recheck = false })
    local session = not p.from and live.session(ctx, p)
    -- Nodes often hold passwords, so their data stays out of the plan and the journal.
    local step = ctx:step("export", { repeatable = true, sensitive = true,
      title = ("write %s of %s%s to %s"):format(top, p.from or "the ensemble",
        before and " before " .. p.before or "", p.to),
      run = function()
        local found = session and from_ensemble(ctx, session(), top) or from_backup(ctx, p, top, before)
        if not found[1] then
          ctx:refuse(("%s has no persistent node %s. Check the path, or name a backup from before its deletion with"
            .. " --from"):format(p.from or "the ensemble", top))
        end
        local text = file.text(found)
        if #text > file.MAX_SIZE then ctx:refuse("the export would be larger than 128 MiB; export its parts") end
        machine.write_file(p.to, text, { mode = "0600" })
        return #found
      end })
    if not ctx.planning then ctx:log(("%s has %d node%s."):format(p.to, step.value, step.value == 1 and "" or "s")) end
    return { nodes = step.value }
  end,
}
