-- Wraps the `run` of a procedure: the process is killed in the step with the number $CUT, after its changes were sent.
-- Procedures that call each other share the count.
local count = 0

return function(run)
  return function(ctx, p)
    local wrapped = {}
    function wrapped.step(_, name, options)
      local change = options.run
      function options.run(...)
        local value = change(...)
        count = count + 1
        if count == tonumber(os.getenv("CUT") or "") then
          print("cut in: " .. name)
          require("local").read({ "kill", "-KILL", os.getenv("OWN_PID") })
        end
        return value
      end
      return ctx:step(name, options)
    end
    return run(setmetatable(wrapped, {
      __index = function(_, method) return function(_, ...) return ctx[method](ctx, ...) end end,
    }), p)
  end
end
