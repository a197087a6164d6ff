-- Cluster:apply and diff.
local native = ...

local change = native.internal("k8s/changes/change")
local conditions = native.internal("k8s/conditions")
local documents = native.internal("k8s/documents")
local hand_over = native.internal("k8s/changes/hand_over")
local handles = native.internal("k8s/handles")
local kinds = native.internal("k8s/kinds")
local manifests = native.internal("k8s/changes/manifests")
local module = native.internal("k8s/records")
local old_servers = native.internal("k8s/changes/old_servers")
local owners = native.internal("k8s/changes/owners")
local preview = native.internal("k8s/changes/preview")
local saved = native.internal("k8s/changes/saved")
local strategy = native.internal("k8s/changes/strategy")
local undo_apply = native.internal("k8s/changes/undo_apply")
local undo_note = native.internal("k8s/changes/undo_note")
local waiting = native.internal("waiting")
local object_waits = native.internal("k8s/object_waits")

local raw_error = error

local MANAGER = undo_apply.MANAGER
-- How long a new kind may take until its objects can be sent.
local NEW_KIND = { timeout = 30, every = 1 }
-- How long to wait for the end of an object that is being deleted.
local DELETION = { timeout = 60, every = 5 }

module.record("ApplyOptions", "Options for applying a manifest", {
  { "namespace", "string", "namespace for objects that have none in the manifest; default: the connection's" },
  { "manager", "string", "the field manager; a later apply by the same manager removes the fields that it omits",
    default = MANAGER },
  { "take_over", "string[]", "field managers whose fields may be taken over: { \"kubectl\" }. A field shared with "
    .. "them is removed when the manifest omits it" },
  { "force", "boolean", "true: take over conflicting fields from any field manager", default = false },
})
module.record("Applied", "The result for one object", {
  { "kind", "string", "\"deployment\"", required = true },
  { "name", "string", "its name", required = true },
  { "namespace", "string", "its namespace" },
  { "action", '"created"|"configured"|"unchanged"', "what was done, or for `diff` would be done", required = true },
  { "diff", "string", "the difference in the format of `diff -u`; nil if there is none, or it is unknown" },
  { "no_undo", "string", "only from `diff`: why `undo_apply` would not revert all of this change; nil if it would" },
  { "leftovers", "string", "only from `diff`: the fields of the last `kubectl apply` that the manifest lacks, and that "
    .. "a first `apply` would keep" },
})

--- The result of a dry run that changes the strategy, or nil and the server's refusal; nil: the manifest changes none.
local function with_new_strategy(item, before, more)
  local document, correct = strategy.stand_in(item, before)
  if not document then return nil end
  local body = change.body(documents.for_server(document, item.kind), "a dry run")
  local after, refusal = waiting.try(function() return (preview.of(item.handle, "apply", body, more)) end,
    { "k8s.invalid" })
  if after then correct(after) end
  return after, refusal
end

--- Returns {before, after, reason, pending, more}: the object now and then, or why the result is unknown; the fields to
--- hand over first; and the options of the change.
local function dry_run(item, options)
  local object = handles.state_of(item.handle)
  local more = { manager = options.manager ~= MANAGER and options.manager or nil, force = options.force or nil }
  local before = preview.current(item.handle)
  local pending = hand_over.pending(item, before, options)
  local function ask()
    local answer, failure = waiting.try(function() return { preview.of(item.handle, "apply", item.body, more) } end,
      { "k8s.invalid" })
    if answer then return answer end
    -- The fields that will go may be the reason, such as the old handler of a probe beside the new one.
    if #pending == 0 or failure.detail.status ~= 422 then raw_error(failure, 0) end
    local after, refusal = with_new_strategy(item, before, more)
    if after then return { after } end
    if refusal and #pending == 1 then raw_error(refusal, 0) end
    return { nil, "the server refuses it while the object has " .. hand_over.names(pending) .. ": " .. failure.message }
  end
  local answer, failure = waiting.try(ask, { "k8s.conflict" })
  if failure then
    -- The server counts what the manager has written with `set` or `create` as another owner's.
    local allowed = { options.manager, unpack(options.take_over or {}) }
    if not owners.are_among(failure, allowed) then raw_error(owners.explain(object, failure), 0) end
    more.force = true
    answer = ask()
  end
  local after, reason = answer[1], answer[2]
  if after and #pending > 0 then after = hand_over.predict(item, before, after, pending) end
  return { before = before, after = after, reason = reason, pending = pending, more = more }
end

--- The server resets `replicas` to 1 if the manifest drops it while `apply` is its only owner. So this puts the current
--- count into the item, until an autoscaler or `scale` becomes the owner. It never keeps a count of 0, which no
--- autoscaler would raise. True: the item has changed.
local function keep_count(item, states)
  local given = item.document.spec
  if not states.before or not states.after or native.is_unknown(given) then return false end
  local function count_of(spec) return (type(spec) == "table" and spec or {}).replicas end
  local count = count_of(states.before.spec)
  local is_reset = type(count_of(given)) == "nil" and count ~= count_of(states.after.spec)
  if not is_reset or type(count) ~= "number" or count == 0 then return false end
  item.document.spec = type(given) == "table" and given or {}
  item.document.spec.replicas = count
  item.body = manifests.prepare(item.cluster, item.document, {}, { item.kind }).body
  return true
end

--- Returns the record for the script, the options of the change, and the result of dry_run.
local function judge(item, options)
  local object = handles.state_of(item.handle)
  local states = preview.of_one_version(function() return dry_run(item, options) end)
  if keep_count(item, states) then states = preview.of_one_version(function() return dry_run(item, options) end) end
  local before, after, pending, more = states.before, states.after, states.pending, states.more
  local diff = after and documents.difference(before, after, handles.name_of(object), item.document) or ""
  -- Also the same values under another owner are a change.
  local is_same = before and after and #pending == 0 and documents.same(documents.stored(before, options.manager),
    documents.stored(after, options.manager))
  local result = { kind = item.kind.kind:lower(), name = item.name, namespace = item.namespace,
    action = not before and "created" or is_same and "unchanged" or "configured", diff = diff ~= "" and diff or nil }
  return result, next(more) and more or nil, states
end

--- The same, after the fields that the manifest leaves out have no earlier owner any more.
local function judge_as_only_owner(item, options)
  for attempt = 1, hand_over.ATTEMPTS do
    local result, more, states = judge(item, options)
    if #states.pending == 0 then return result, more, states end
    local _, failure = waiting.try(function() hand_over.send(item, states.before, states.pending, options) end,
      { "k8s.conflict" })
    if native.is_plan() then
      native.plan_diff(options.manager .. " becomes the only owner of " .. hand_over.names(states.pending) .. "\n")
      return result, more, states
    end
    if not failure then return judge(item, options) end
    if attempt == hand_over.ATTEMPTS then raw_error(failure, 0) end
    hand_over.pause_after(attempt)
  end
end

--- What is applied to an object that is being deleted would go with it.
local function await_end(item)
  local there = preview.current(item.handle)
  if not there or not there.metadata.deletionTimestamp or native.is_plan() then return end
  handles.state_of(item.handle).uid = there.metadata.uid
  object_waits.wait_gone(item.handle, DELETION)
end

--- The server takes objects of a kind some time after its definition. Discovery shows when; a list of the objects
--- would need the conversion webhook, which may come later in the manifest.
local function await_kind(item, is_changed)
  object_waits.object(item.handle, NEW_KIND, "to be established", function(document)
    local established = conditions.find(document and document.status, "Established")
    return established ~= nil and established.status == "True", "its names are not accepted yet"
  end)
  for _, kind in ipairs(is_changed and manifests.kinds_of(item.document) or {}) do
    waiting.wait_until(function()
      return kinds.is_served(item.cluster, kind), "the server does not have it yet"
    end, { timeout = NEW_KIND.timeout, every = 0.2, what = "the kind " .. kind.name .. " " .. kind.version })
  end
  item.cluster.kinds = nil
end

local function apply_one(item, options)
  local object = handles.state_of(item.handle)
  change.admit(object)
  await_end(item)
  local age = preview.age(object)
  local result, more, states = judge_as_only_owner(item, options)
  if result.action == "unchanged" and not preview.is_planned(object) then return result end
  local leftovers = hand_over.leftovers(item, states.before, options)
  if leftovers then
    native.warn(("%s keeps fields that `kubectl apply` set and this manifest lacks: %s. To remove them, apply the "
      .. "manifest once with them and then without, or use `set` with ops.null"):format(handles.name_of(object),
      leftovers))
  end
  local note = undo_note.add(item, options.manager, states)
  local written = change.transmit(item.handle, "apply", item.body, more)
  if native.is_plan() then
    native.plan_diff(age .. (result.diff or states.reason and "no preview: " .. states.reason .. "\n"
      or "the same values; " .. options.manager .. " becomes their owner\n"))
    return result
  end
  undo_note.finish(note, written)
  if written.created then result.action = "created" end
  if result.diff then native.log("info", result.diff) end
  return result
end

--- Calls fn(item) for each object of the manifest, with the kinds that the ones before it bring.
local function each(cluster, manifest, options, fn)
  local results, namespaces = {}, {}
  local coming = documents.copy(cluster.planned_kinds)
  local all = manifests.read(manifest)
  for i, document in ipairs(all) do
    if not document.metadata.name then
      raw_error(native.new_error("usage.argument", "apply needs a name, and the manifest has a " .. document.kind
        .. " with generateName; use `create`"), 0)
    end
    document = old_servers.with_protocols(cluster, document)
    local item = manifests.prepare(cluster, document, options, coming)
    if saved.is_restored(item) then
      item = manifests.prepare(cluster, saved.detached(document), options, coming)
      saved.check_owners(item, #all > 1)
    end
    item.may_be_early = namespaces[item.namespace] or false
    for _, kind in ipairs(coming) do item.may_be_early = item.may_be_early or kind == item.kind end
    results[i] = fn(item)
    for _, kind in ipairs(manifests.kinds_of(document)) do coming[#coming + 1] = kind end
    if item.kind.name == "namespaces" then namespaces[item.name] = true end
  end
  return results, coming
end

local MANIFEST = { "manifest", "any", "YAML with one or several documents, a table, or a list of tables" }

module.method("Cluster", { "apply",
  params = { MANIFEST, { "options", "ApplyOptions?", "namespace, owner" } },
  returns = "Applied[]",
  effect = "change",
  repeatable = true,
  waits = true,
  timeout = "60s",
  raises = module.raises("k8s.no_kind", "k8s.invalid", "k8s.conflict", "k8s.no_context", "k8s.no_namespace",
    "k8s.other_cluster"),
  doc = "Apply a manifest (server-side apply). Fields dropped from it since the last apply are removed; those of "
    .. "other owners stay, and so does a count of `replicas` above 0. Sends only objects that differ",
  run = function(self, manifest, options)
    local cluster = handles.state_of(self)
    local results, coming = each(cluster, manifest, options, function(item)
      local result = apply_one(item, options)
      if item.kind.name == "customresourcedefinitions" and not native.is_plan() then
        await_kind(item, result.action ~= "unchanged")
      end
      return result
    end)
    if native.is_plan() then cluster.planned_kinds = coming end
    return results
  end,
})
module.method("Cluster", { "diff",
  params = { MANIFEST, { "options", "ApplyOptions?", "namespace, owner" } },
  returns = "Applied[]",
  waits = true,
  timeout = "60s",
  raises = module.raises("k8s.no_kind", "k8s.invalid", "k8s.conflict", "k8s.no_namespace"),
  doc = "Show what `apply` would do, with a server-side dry run",
  run = function(self, manifest, options)
    return (each(handles.state_of(self), manifest, options, function(item)
      local function look()
        local result, _, states = judge(item, options)
        result.leftovers = hand_over.leftovers(item, states.before, options)
        result.no_undo = result.action ~= "unchanged" and undo_note.obstacle(item, options.manager, states) or nil
        return result
      end
      if not item.may_be_early then return look() end
      -- The server may not have its namespace or its kind, which come with the manifest.
      local result = waiting.try(look, { "k8s.not_found", "k8s.protocol" })
      local name = handles.name_of(handles.state_of(item.handle))
      return result or { kind = item.kind.kind:lower(), name = item.name, namespace = item.namespace,
        action = "created", diff = documents.difference(nil, item.document, name, item.document),
        no_undo = undo_note.obstacle(item, options.manager, {}) }
    end))
  end,
})

return {}
