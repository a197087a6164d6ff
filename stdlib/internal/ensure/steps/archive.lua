-- Ensure:archive: a directory has the content of a tar archive. The file .opshost-archive in it has the checksum.
local native = ...

local check_tar = native.internal("ensure/tar_check")
local path_goal = native.internal("ensure/path")
local scripts = native.internal("ensure/path_scripts")
local source_step = native.internal("ensure/source_step")
local states = native.internal("ensure/states")

-- Lists the current directory. The backup keeps these lists, for the undo.
local LISTS = [[
sums() {
  find . -type f -exec sha256sum {} +
  find . -type l | while IFS= read -r link; do
    printf '%.64s  %s\n' "$(readlink "$link" | sha256sum)" "$link"
  done
}
]]

local UNPACK = scripts.FORWARD .. LISTS .. [[
for word; do case $word in strip=*) strip=${word#*=};; tar=*) flags=${word#*=};; esac; done
open_stage; new=$stage/new; mkdir "$new"; receive "$stage/archive"
(umask 022; tar "$flags" "$stage/archive" -C "$new" --strip-components "$strip") || exit 73
chmod u+rwx "$new"; rm -rf "$new/.opshost-archive"
(umask 022; note "$sum $strip" >"$new/.opshost-archive")
cd "$new"
# chown clears the setuid and setgid bits.
find . -type f \( -perm -4000 -o -perm -2000 \) -exec stat -c '%a %n' {} + >"$stage/modes"
[ -z "$uid$gid" ] || chown -hR "$uid${gid:+:$gid}" .
while IFS= read -r line; do chmod "${line%% *}" "${line#* }"; done <"$stage/modes"
sums >"$backup/sums"; find . >"$backup/members"; flush "$backup/sums" "$backup/members"
cd /; chmod "0000$mode" "$new"
if [ -f "$path/.opshost-archive" ] && [ "$(cat "$path/.opshost-archive")" = "$sum $strip" ]; then exit 0; fi
state "$new"; save "cp -a" "$state"; commit
]]

-- Files that were added since stay, with their directories.
local REMOVE = scripts.BACKWARD .. LISTS .. [[
members() { find . -depth -mindepth 1 "$@" | awk 'NR == FNR { own[$0]; next } $0 in own' "$backup/members" -; }
if [ -d "$path" ]; then
  [ -s "$backup/sums" ] && [ -s "$backup/members" ] || fail 1 "the backup $backup is damaged"
  cd "$path"
  changed=$(sums | awk '{ name = substr($0, 67) } NR == FNR { own[name] = $1; next }
    name in own && own[name] != $1 && ++count <= 10 { printf " %s", name }' "$backup/sums" -)
  [ -z "$changed" ] || fail 71 "somebody else has changed these files since the step; move them away:$changed"
  rm -f .opshost-archive
  members -type d ! -perm -200 | tr '\n' '\0' | xargs -0 -r chmod u+w
  members ! -type d | tr '\n' '\0' | xargs -0 -r rm -f
  members -type d | tr '\n' '\0' | xargs -0 -r rmdir --ignore-fail-on-non-empty
  cd /
fi
if [ "$before" = absent ]; then remove_directory "$path"; remove_parents
elif [ -n "$(ls -A "$path")" ]; then restore_attributes; printf '%s\n' "files that were added to $path remain"
else open_stage; cp -a "$backup/old" "$new"; mv -fT "$new" "$path"; fi
]]

---@param target ensure.Target
---@param from string
---@param path string
---@param options table
---@return table
return function(target, from, path, options)
  local what = ("unpack %s into %s"):format(from, path)
  if options.strip < 0 then target:fail("usage.argument", what, "`strip` must not be negative") end
  local step, open = source_step(from, false)
  return step(target, "archive " .. path, options, path_goal(target, path, options, {
    what = what, script = UNPACK, undo_script = REMOVE, follow = true,
    want = function(state, refuse)
      local file = open()
      local marker = file.sha256 .. " " .. options.strip
      local is_there = state.holds == marker
      if state.type ~= "absent" and state.holds ~= "empty" and not is_there then
        refuse((state.type ~= "directory" and "it is " .. states.text(state)
          or state.holds and "it has the content of another archive" or "it is not empty")
          .. "; use a new directory, or remove this one first")
      end
      local compression, members = "", nil
      if not is_there or native.is_plan() then
        compression, members = check_tar(file, options.strip, options.timeout)
      end
      return { type = "directory", holds = marker, source = file, members = not is_there and members or state.members,
        keeps_attributes = is_there,
        args = { "source=" .. file.sha256, "strip=" .. options.strip, "tar=-xpo" .. compression .. "f" } }
    end }))
end
