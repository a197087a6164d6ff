-- Lets products.driver call a local function of a procedure's file.
local local_function = {}

--- The `call` for the function `name` in scripts/FILE, with these arguments after ctx.
function local_function.of(file, name, ...)
  local source = require("local").read_file(require("testing").path("../scripts/" .. file))
  return { "products.local_function.call", source:match("^(.*\n)return procedure%.define") .. "return " .. name, ... }
end

function local_function.call(ctx, source, ...) return assert(load(source))()(ctx, ...) end

return local_function
