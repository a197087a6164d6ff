-- opshost plan zookeeper.import --from config.export
local list, machine, procedure = require "ops.list", require "local", require "ops.procedure"
local changes, comparison = require "zookeeper.lib.tree.changes", require "zookeeper.lib.tree.comparison"
local file, live = require "zookeeper.lib.tree.file", require "zookeeper.lib.tree.live"
local nodes = require "zookeeper.lib.tree.nodes"
local closing, param = require "zookeeper.lib.checks.closing", procedure.param

--- The nodes to import, with their paths in the ensemble; the top node first.
---@param ctx ops.procedure.Context
---@param p table
---@return zookeeper.Node[]
local function read_export(ctx, p)
  local export, checksum = file.read(p.from)
  if not export then ctx:refuse(("the export %s %s. Export the subtree again"):format(p.from, checksum)) end
  ---@cast export zookeeper.Node[]
  -- The journal names nodes by their positions in this file. With another file, a resume or a rollback would change the
  -- wrong nodes.
  if ctx:fact("checksum", function() return checksum end) ~= checksum then
    ctx:refuse(p.from .. " is not the export with which this run began; put that file back")
  end
  local top = p.path and nodes.require_path(ctx, "--path", p.path) or export[1] and export[1].path or "/"
  export = list.filter(export, function(node) return nodes.is_within(node.path, top) end)
  if not export[1] or export[1].path ~= top then ctx:refuse(("%s has no node %s"):format(p.from, top)) end
  local place = p.as and nodes.require_path(ctx, "--as", p.as) or top
  for _, node in ipairs(place ~= top and export or {}) do
    local below = node.path == top and "" or top == "/" and node.path or node.path:sub(#top + 1)
    node.path = place == "/" and below ~= "" and below or place .. below
  end
  return export
end

--- True if an ACL gives the session all these permissions, as far as its text shows.
---@param acl string
---@param ids table<string, string?>  the session's identities, by their schemes
---@param wanted string  letters
---@return boolean
local function admits(acl, ids, wanted)
  local granted = ""
  for _, entry in ipairs(nodes.acl_entries(acl)) do
    if entry.scheme == "world" or entry.id == ids[entry.scheme] then
      granted = granted .. entry.permissions
    end
  end
  return not wanted:find("[^" .. granted .. "?]")
end

--- The missing nodes whose own ACL would keep the login from creating, reading or deleting their children.
---@param missing zookeeper.Node[]
---@param ids table<string, string?>
---@return zookeeper.Node[]
local function guarded_parents(missing, ids)
  local is_parent = {}
  for _, node in ipairs(missing) do is_parent[nodes.parent(node.path)] = true end
  return list.filter(missing, function(node) return is_parent[node.path] and not admits(node.acl, ids, "cdr") end)
end

--- Compares the export with the ensemble, and refuses what would fail in the middle.
---@param job zookeeper.Import
---@param export zookeeper.Node[]
---@param p table
---@return table<string, string>  the lists of the comparison and the guarded parents, as ranges
local function compare(job, export, p)
  local ctx, tree, ranges, own = job.ctx, changes.tree(job), {}, assert(job.identities)()
  local ids = { digest = job.login, sasl = own.sasl, x509 = own.x509 }
  for kind, positions in pairs(comparison.of(export, tree)) do ranges[kind] = comparison.ranges(positions) end
  local missing, differing = comparison.select(export, ranges.missing), comparison.select(export, ranges.differing)
  local function refuse_any(selected, text)
    if selected[1] then ctx:refuse(text:format(changes.describe(selected))) end
  end
  local parent = nodes.parent(job.top)
  if not tree[job.top] and not job.session():exists(parent) then
    ctx:refuse(("the parent %s does not exist. Export and import that node instead, or create it"):format(parent))
  end
  refuse_any(comparison.select(export, ranges.blocked), "%s cannot be compared or created, because a parent is"
    .. " ephemeral, or the login may not read it. Give a login with --user, or choose a part with --path")
  refuse_any(list.filter(export, function(node) return changes.size_of(node) > p.max_request end),
    "the data of %s does not fit into a request. If the servers have a larger jute.maxbuffer, give --max-request")
  local guarded, position_of = guarded_parents(missing, ids), {}
  for position, node in ipairs(export) do position_of[node] = position end
  ranges.guarded = comparison.ranges(list.map(guarded, function(node) return position_of[node] end))
  -- A certificate is no identity for a server that does not ask for one.
  refuse_any(not (ids.digest or ids.sasl) and guarded or {}, "the ACL of %s would keep "
    .. (ids.x509 and "this" or "an anonymous") .. " client from creating the children. Give any login with --user; the"
    .. " import removes it from the ACLs in the end")
  if p.overwrite then
    -- A rollback could not put back what the login cannot save, or can no longer change.
    refuse_any(list.filter(differing, function(node)
      local present = tree[node.path]
      return not comparison.has_acl(node, present)
        and (nodes.hides_hashes(present.acl) or not admits(node.acl, ids, "rwa"))
    end), "the import would replace the ACL of %s, and its login could not put the present one back. Give a login"
      .. " with --user that both ACLs admit, or leave out --overwrite")
  end
  return ranges
end

--- The parents of nodes that look sequential. A server numbers a child by the count of children that its parent has
--- ever had, and no client can set that count. So new numbers would repeat imported ones, or sort before them.
---@param job zookeeper.Import
---@param missing zookeeper.Node[]
---@return string[]
local function restarted_sequences(job, missing)
  local tree, counts, highest, parents = changes.tree(job), {}, {}, {}
  for _, node in ipairs(missing) do
    local parent, number = nodes.parent(node.path), tonumber(node.path:match("%d%d%d%d%d%d%d%d%d%d$") or "")
    -- An application often creates its parent node again at once, with a new count.
    counts[parent] = (counts[parent] or tree[parent] and tree[parent].next_number or 0) + 1
    if number then highest[parent] = math.max(highest[parent] or 0, number) end
  end
  for parent, number in pairs(highest) do
    if number >= counts[parent] then parents[#parents + 1] = parent end
  end
  table.sort(parents)
  return parents
end

--- Reads the result from the ensemble, and reports each node that is not as the export has it.
---@param job zookeeper.Import
---@param export zookeeper.Node[]
---@param created table<string, boolean>
local function report_differences(job, export, created)
  local found = comparison.of(export, changes.tree(job))
  local function report(kind, text, keep)
    local selected = list.filter(comparison.select(export, comparison.ranges(found[kind])), keep)
    if selected[1] then job.ctx:found(text:format(changes.describe(selected))) end
  end
  local function any() return true end
  report("missing", "clients have deleted %s again", any)
  report("differing", "the ensemble keeps other data or another ACL for %s. To replace those, import with --overwrite",
    any)
  report("ephemeral", "a client's session owns %s, which the import has left as they are", any)
  report("unreadable", "the login may not read %s, which existed before and may differ from the export",
    function(node) return not created[node.path] end)
end

return procedure.define {
  summary = "Create the nodes of an export that the ensemble lacks, while it serves",
  params = live.with_params {
    from = param.path { doc = "the file of zookeeper.export" },
    path = param.string { optional = true, doc = "only this node of the export and those below it" },
    as = param.string { optional = true, doc = "another path for the top node, to look at the old data first" },
    overwrite = param.boolean { default = false, doc = "also replace the data and the ACL of existing nodes" },
    save_to = param.path { optional = true, doc = "a new file for the overwritten values; default: FROM.replaced" },
  },
  uses = { ssh = "observe", zk = "change", ["local"] = "change" },
  run = function(ctx, p)
    local export = read_export(ctx, p)
    local session, identities, ensemble = live.session(ctx, p)
    local job = { ctx = ctx, session = session, identities = identities, top = export[1].path,
      max_request = p.max_request, login = live.login_id(p) }
    local ranges = ctx:fact("comparison", function() return compare(job, export, p) end)
    local missing, created = comparison.select(export, ranges.missing), {}
    local to_overwrite = p.overwrite and comparison.select(export, ranges.differing) or {}
    -- A resume with a corrected login has to finish the same ACLs.
    local guarded, is_guarded = comparison.select(export, ranges.guarded), {}
    for _, node in ipairs(guarded) do is_guarded[node.path] = true end
    for _, node in ipairs(missing) do created[node.path] = true end

    local save_to = p.save_to or p.from .. ".replaced"
    if to_overwrite[1] then
      -- The step "save" skips an existing file, so a rollback would put back the values of another run.
      ctx:require("the file for the overwritten values is new; name another one with --save-to", function()
        return not machine.exists(save_to), save_to
      end)
    end
    local sequences = ctx:fact("sequences", function() return restarted_sequences(job, missing) end)
    if sequences[1] then
      ctx:confirm("sequence counters", { text = ("The sequence counters of %s cannot be imported. New sequential"
        .. " children will get numbers that imported ones have, or lower ones. Import anyway?")
        :format(nodes.describe(sequences)) })
    end

    if missing[1] then changes.create(job, missing, is_guarded) end
    if to_overwrite[1] then changes.overwrite(job, to_overwrite, save_to) end
    if guarded[1] then
      ctx:point_of_no_return("ACLs", "the imported ACLs do not allow the login to delete the nodes again")
      changes.finish_acls(job, guarded)
    end
    if not ctx.planning then report_differences(job, export, created) end
    closing.check(ctx, ensemble, {})
    return { created = #missing, overwritten = #to_overwrite, restarted_sequences = sequences }
  end,
}
