-- Writes a warning, also in a plan, where ctx:log is silent.

---@param ctx any
---@param text string
return function(ctx, text)
  if ctx.planning then print("warning: " .. text) else ctx:log("warning: " .. text) end
end
