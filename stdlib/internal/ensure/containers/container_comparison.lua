-- Compares a container with its finished step. That has set neither its health, nor the image to which its tag points
-- now.
local native = ...

---@param container ensure.Container
---@param replaced ensure.ContainerBefore  empty: the step has replaced none
---@return boolean
---@return string?
return function(container, replaced)
  local has_pulled = container.has_pulled
  -- This leaves out the registry.
  container.has_pulled = true
  local ok, failure = native.pcall(container.compare, container)
  container.has_pulled = has_pulled
  if not ok then error(failure, 0) end
  local now = container.now
  if not now then return false, "it does not exist" end
  local inspected, state = now.inspected, now.inspected.State.Status
  -- Then the first change is the image. The replaced container can have the same tag.
  local has_moved_tag = inspected.Image ~= (container.image or {}).Id and now.id ~= replaced.id
    and inspected.Config.Image == container.options.image
  local problem = container.changes[has_moved_tag and 2 or 1] or state ~= "running" and state ~= "restarting" and state
  return not problem, problem or nil
end
