-- The parameters of a procedure or a script, for a shell that completes them. The file is loaded as for a run, but a
-- press of Tab must not do anything: each call that waits, reads or changes something is refused, and loading may take
-- 2 s. A plain script ends at its ops.options.
local native = ...

local definitions = native.internal("process/definitions")

return function(load_file, name)
  native.deadline_begin(2)
  native.push_scope { uses = {} }
  local of_script
  native.internal("script_options/started").describe_to = function(parameters) of_script = parameters end
  local ok, procedure = native.pcall(load_file)
  return of_script or ok and definitions.describe(procedure, name).params
end
