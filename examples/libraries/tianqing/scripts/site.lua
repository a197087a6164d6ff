-- The hooks of the recorded site, which has no clients whose updates could be switched.
local function nothing() end

return { hooks = { ["tianqing.updates.off"] = nothing, ["tianqing.updates.some"] = nothing,
  ["tianqing.updates.on"] = nothing } }
