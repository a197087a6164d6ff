-- Runs the `validate` command of a step in a plan, on a copy in a private temporary directory of the target.
local native = ...

local model = native.internal("ensure/model")

--- Arguments: the path, the mode, "UID:GID", the command. The new content is on stdin. A confined program may be unable
--- to read the copy, so a rejection counts only if the command accepts a copy of the present file.
local SCRIPT = [[
path=$1 mode=$2 owner=$3; shift 3
stage=$(mktemp -d 2>&1) || { cat >/dev/null; printf 'unable\n%s' "$stage"; exit; }
trap 'rm -rf "$stage"' EXIT; trap 'exit 1' HUP INT TERM PIPE
new=$stage/${path##*/}
for word; do
  shift; case $word in *%s*) word=${word%%"%s"*}$new${word#*"%s"};; esac; set -- "$@" "$word"
done
fill() { rm -f "$new"; cat >"$new" && { chown "$owner" "$new" 2>/dev/null || :; } && chmod "$mode" "$new"; }
fill || { printf 'unable\n%s' "$stage is not writable"; exit; }
if said=$("$@" 2>&1 </dev/null); then echo valid; exit; else code=$?; fi
verdict=invalid
if [ $code = 126 ] || [ $code = 127 ]; then printf 'unable\n%s' "$1 cannot be run on the target"; exit
elif [ -f "$path" ]; then { fill <"$path" && "$@" </dev/null; } >/dev/null 2>&1 || verdict=unsure
else case $said in *"Permission denied"*) verdict=unsure;; esac; fi
printf '%s\n%s' $verdict "$1 rejects the new content with exit code $code${said:+: $said}"
]]

--- Raises ensure.invalid, or returns why the file is not validated.
---@param target ensure.Target
---@param found ensure.Probe
---@param wanted ensure.Wanted
---@param options table  of the call
---@return string?
return function(target, found, wanted, options)
  if not wanted.content or native.is_unknown(wanted.content) then
    return "its content is too large for a plan, or only the run has it"
  end
  local args = { "validate", found.path, wanted.mode, wanted.uid .. ":" .. (wanted.gid or ""),
    unpack(options.validate) }
  -- The result changes nothing that the plan lists, so the plan stays exact.
  native.push_scope { watched = true, filled = { "preview" } }
  local ok, output = native.pcall(target.read, target, { script = SCRIPT, args = args, stdin = wanted.content,
    what = "validate " .. found.path, timeout = options.timeout, touches = model.read_path(found.path) })
  native.pop_scope()
  if not ok and (not native.is_error(output) or native.is_stop(output)) then error(output, 0) end
  if not ok then return output.message end
  local verdict, said = output:match("^(%l*)\n?(.*)$")
  if verdict == "valid" then return nil end
  if verdict == "unable" then return said end
  if verdict == "" then return "the target has given no answer" end
  -- An earlier change may bring what the file refers to, such as a certificate.
  local planned = model.of(target)
  local is_certain = model.is_complete() and not next(planned.paths) and not next(planned.resources)
  if verdict == "invalid" and is_certain then target:fail("ensure.invalid", "write " .. found.path, said, true) end
  local is_hidden = wanted.is_secret or native.in_sensitive_step()
    or native.internal("secrets/classifier").is_private(wanted.mode)
  return ("%s; %s"):format(is_hidden and options.validate[1] .. " rejects the new content"
    or native.printable(native.redact(said:sub(1, 400):gsub("%s+", " "):match("^(.-) ?$"))),
    verdict == "invalid" and "an earlier change may cure that" or "the cause may be the temporary path of the copy")
end
