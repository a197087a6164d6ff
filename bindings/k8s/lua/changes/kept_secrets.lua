-- The secrets that an `apply` replaces or removes. The journal stores none, so an undo reads them from a file beside it
-- that only this user can read.
local native = ...

local digest = native.internal("inputs/digest")
local procedure = native.internal("process/run")

local kept_secrets = {}

--- The values by the paths of secret_values.lua.
---@class k8s.KeptSecrets
---@field before table<string, string>
---@field after table<string, string>  without those that the change removes

local CHUNK = 65536

local function data() return native.globals.require("data") end

--- The obstacle of an undo if `is_possible` is false. ensure.manifests refuses such a change.
kept_secrets.NOT_IN_FLEET = "a fleet does not keep its secrets"

--- The pod of a fleet does not outlive its shard.
---@return boolean
function kept_secrets.is_possible() return not procedure.shard and not (procedure.options or {}).fleet end

--- Call it before the change is sent.
---@param what string  the object, for the error
---@param values k8s.KeptSecrets
---@return string  the name of the file, which is the same for the same values
function kept_secrets.write(what, values)
  local name = "secrets-" .. (digest.of(values) or native.sha256(native.random_bytes(16)):sub(1, 12))
  local path = native.run_folder().path .. "/" .. name
  local failure = native.put_private_file(path, data().to_json(values) .. "\n")
  if not failure then return name end
  error(native.new_error("script.not_writable",
    ("%s is unchanged, because its old secrets cannot be saved in %s: %s"):format(what, path, failure)), 0)
end

---@param name string?
---@return k8s.KeptSecrets?  nil: the file is missing, or belongs to another user
function kept_secrets.read(name)
  -- The name comes from the journal, which another machine may have written.
  if not name or name:find("/", 1, true) then return nil end
  local path, chunks = native.run_folder().path .. "/" .. name, {}
  repeat
    chunks[#chunks + 1] = native.file_bytes(path, #chunks * CHUNK, CHUNK) or ""
  until #chunks[#chunks] < CHUNK
  return chunks[1] ~= "" and data().from_json(table.concat(chunks)) or nil
end

return kept_secrets
