-- What this process knows about its hosts beyond the journal, for its last lines (operator/ending/hosts.lua).

---@class history.Loop
---@field path string?
---@field names string[]
---@field done table<string, true?>
---@field are_hosts boolean?

--- `loop` is the last outermost ctx:each or ctx:rolling of this process.
---@type { loop: history.Loop? }
return {}
