-- The model of a Kubernetes cluster: stubs for the calls of ensure.manifests and everyday.job. An apply replaces the
-- whole object.
local native = ...

local step_kind = native.internal("step_kind")
local stubs = native.internal("test/site/stubs")
local text = native.internal("front/text")
local values = native.internal("test/values")

--- "deployment/web", or "shop/deployment/web" if the manifest or the call names the namespace.
---@param namespace string?
---@param name string
---@return string
local function key_of(namespace, name) return (namespace and namespace .. "/" or "") .. name end

---@param manifest any
---@param options table?
---@return { key: string, document: table, result: table }[]
local function items_of(manifest, options)
  native.globals.require("k8s")
  return text.map(native.internal("k8s/changes/manifests").read(manifest), function(document)
    local result = { kind = document.kind:lower(), name = document.metadata.name,
      namespace = document.metadata.namespace or (options or {}).namespace }
    return { key = key_of(result.namespace, result.kind .. "/" .. result.name), document = document, result = result }
  end)
end

---@param site test.Site
---@param state table  what site:cluster returns
---@param target_of fun(site: test.Site, name: string): table
return function(site, state, target_of)
  -- step and key -> the object before that step; false: there was none
  local before = {}
  state.objects, state.failing = {}, {}
  local function compare(item)
    local old = state.objects[item.key]
    item.result.action = not old and "created" or values.difference(old, item.document) and "configured" or "unchanged"
    return item.result
  end
  local function set(key, document)
    state.objects[key], state.failing[key] = document or nil, nil
    if state.on_apply then state.on_apply(key, document or nil) end
  end
  local function workload(key)
    local name = state.name .. " > " .. key
    site:add_model(name, {
      status = function() return { rolled_out = not state.failing[key] } end,
      wait_rolled_out = function()
        return not state.failing[key] and { rolled_out = true } or stubs.marker { kind = "error", is_modelled = true,
          code = "k8s.rollout_failed", message = ("%s will not be rolled out: %s"):format(key, state.failing[key]) }
      end,
    })
    return target_of(site, name)
  end
  -- A Job ends at once. Other kinds have no model, so that they still need a stub or a recording.
  site:add_model(state.name, { find_object = function(_, job, options)
    local key = key_of((options or {}).namespace, "job/" .. job)
    local name = state.name .. " > " .. key
    site:add_model(name, {
      inspect = function()
        local condition = { type = state.failing[key] and "Failed" or "Complete", status = "True" }
        return { metadata = state.objects[key].metadata, spec = state.objects[key].spec or {},
          status = { conditions = { condition } } }
      end,
      wait_completed = function()
        return not state.failing[key] and { type = "Complete", status = "True" } or stubs.marker { kind = "error",
          is_modelled = true, code = "k8s.job_failed", message = ("%s has failed: %s"):format(key, state.failing[key]) }
      end,
      delete = function() set(key, nil) end,
      wait_gone = function() return "gone" end,
    })
    return state.objects[key] and target_of(site, name)
  end }, "jobs.batch")
  site:add_model(state.name, {
    diff = function(manifest, options)
      return text.map(items_of(manifest, options), function(item)
        local undo_note = native.internal("k8s/changes/undo_note")
        item.result.no_undo = not state.objects[item.key] and undo_note.KEPT[item.document.kind] or nil
        return compare(item)
      end)
    end,
    apply = function(manifest, options)
      return text.map(items_of(manifest, options), function(item)
        if compare(item).action == "unchanged" then return item.result end
        local own = site.call.part .. "\n" .. item.key
        if before[own] == nil then before[own] = state.objects[item.key] or false end
        set(item.key, item.document)
        return item.result
      end)
    end,
    undo_apply = function(manifest, options)
      for _, item in ipairs(items_of(manifest, options)) do
        local undo_note = native.internal("k8s/changes/undo_note")
        local own = step_kind.forward(site.call.part) .. "\n" .. item.key
        if before[own] or before[own] == false and not undo_note.KEPT[item.document.kind] then
          set(item.key, before[own])
        end
      end
    end,
    find_workload = function(name, options)
      local key = key_of((options or {}).namespace, name)
      return state.objects[key] and workload(key)
    end,
  })
end
