-- A `local.temp` file of an unfinished step outlives the process, so that the step can continue. A link in the run's
-- folder leads to it; host/runtime/journal/store/private_files.cpp deletes it with an abandoned run.
local native = ...

local frames = native.internal("process/frame")
local run = native.internal("process/run")

local temp_files = {}

---@param step string?  nil: all
---@return string
local function prefix_of(step)
  return native.run_folder().path .. "/temp-" .. (step and native.sha256(step):sub(1, 16) or "")
end

--- The procedure itself need not use `local`.
---@param name string
---@param ... string
local function call(name, ...)
  native.globals.require("local")
  frames.scoped({ uses = { ["local"] = "observe" } }, native.hidden("local")[name], ...)
end

--- An offline test creates no file, and the pod of a shard does not outlive it.
---@return boolean
local function has_files() return not (native.seam or run.shard or native.is_plan()) end

local has_kept = false

--- Call it before a change of the step.
---@param step string
---@param paths string[]
function temp_files.keep(step, paths)
  for _, path in ipairs(has_files() and paths or {}) do
    call("keep_temp", path, prefix_of(step) .. "-" .. native.sha256(path):sub(1, 8))
    has_kept = true
  end
end

--- The files stay until this process ends, because later steps may use them.
---@param step string?  that has ended; nil: the whole run has
function temp_files.release(step)
  if has_files() and (has_kept or run.resuming) then call("release_temps", prefix_of(step)) end
end

return temp_files
