-- Loads files of the front end that only transform tables. Scripts cannot require internal files.
local source = os.getenv("OPSHOST_SOURCE") or "."
local loaded, native = {}, {}

local function same(text) return text end
native.redact, native.printable, native.shell_word, native.real_path = same, same, same, same
function native.file_effects() return {} end

function native.internal(name)
  local folder = name:find("^tools/") and "/" or "/stdlib/internal/"
  loaded[name] = loaded[name] or assert(loadfile(source .. folder .. name .. ".lua"))(native)
  return loaded[name]
end

return native.internal
