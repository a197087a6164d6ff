-- What is read and then accepted, by rules or by a person, before a procedure goes on.
local M = {}

--- Calls fn(), which reads, asks and may refuse, and returns its result. Only that is recorded: after a refusal a
--- resume calls it again and sees what has been repaired meanwhile. A fact that is refused later would be refused each
--- time.
function M.look(ctx, name, fn) return ctx:try(name, fn, {}) end

return M
