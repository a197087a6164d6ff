-- The parameters of a procedure, for a shell that completes its flags. The file is loaded as for a run, but a press of
-- Tab must not do anything: each call that waits, reads or changes something is refused, and loading may take 2 s.
local native = ...

local definitions = native.internal("process/definitions")

return function(load_file, name)
  native.deadline_begin(2)
  native.push_scope { uses = {} }
  return definitions.describe(load_file(), name).params
end
