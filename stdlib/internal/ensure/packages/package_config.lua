-- Shell functions that bring back the configuration files of replaced packages. A downgrade does not do that: a file
-- that the upgrade has moved, retired or rewritten stays so, and a new one stays in its directory.
--
-- The directory `config` of the backup has:
--   paths       the configuration files of the replaced packages, and the new ones of their next versions
--   copy/       those that existed before the step, below their paths
--   left        "STATE PATH" for each of them after the last attempt
--   displaced/  what an undo has replaced or deleted
-- The manager defines `config_files`, which prints the paths of packages.
return [[
state_of() {
  if [ -L "$1" ]; then echo "link-$(readlink "$1" | sha256sum | cut -c-64)"
  elif [ -f "$1" ]; then sha256sum <"$1" | cut -c-64
  elif [ -e "$1" ]; then echo other; else echo none; fi
}
# Arguments: two root directories and a path. Creates its missing parents in the second one like those in the first.
mirror_parents() {
  [ ! -d "$2${3%/*}/" ] || return 0
  mirror_parents "$1" "$2" "${3%/*}"; mkdir "$2${3%/*}"
  chown --reference="$1${3%/*}" "$2${3%/*}"; chmod --reference="$1${3%/*}" "$2${3%/*}"
}
# The same arguments. Copies the file, or deletes it if the first root lacks it.
mirror() {
  if [ ! -f "$1$3" ] && [ ! -L "$1$3" ]; then rm -f "$2$3"; return; fi
  mirror_parents "$@"; cp -aT "$1$3" "$2$3.opshost-new"; sync "$2$3.opshost-new" 2>/dev/null || [ -L "$1$3" ]
  mv -fT "$2$3.opshost-new" "$2$3"
}
save_config() {
  mkdir -p config/copy config/displaced; touch config/paths
  config_files "$1" | while IFS= read -r path; do
    grep -qxF "$path" config/paths || { mirror "" config/copy "$path"; printf '%s\n' "$path" >>config/paths; }
  done
}
# Somebody may have edited a file between two attempts, to make the next one succeed. An undo keeps that.
adopt_edits() {
  [ -e config/left ] || return 0
  while read -r left path; do
    [ "$(state_of "$path")" = "$left" ] || mirror "" config/copy "$path"
  done <config/left
}
note_config() {
  [ -e config/paths ] || return 0
  [ ! -s fresh ] || config_files $(all=$(list); ids $(cut -d' ' -f1 before)) | grep -xFf fresh >>config/paths || :
  sort -u config/paths | while IFS= read -r path; do printf '%s %s\n' "$(state_of "$path")" "$path"; done >config/now
  mv config/now config/left
}
# Writes config/restoring and config/edited: the files that the step has changed, without and with later edits.
compare_config() {
  [ -e config/left ] || return 0
  : >config/restoring; : >config/edited; current=$(config_files $(all=$(list); ids $(cut -d' ' -f1 before)))
  while read -r left path; do
    now=$(state_of "$path") old=$(state_of "config/copy$path")
    if [ "$now" = "$old" ] || [ "$now" = other ]; then :
    elif [ "$now" = "$left" ] || { [ "$now" = none ] && ! printf '%s\n' "$current" | grep -qxF "$path"; }; then
      mirror "" config/displaced "$path"; printf '%s\n' "$path" >>config/restoring
    elif [ "$left" != "$old" ]; then printf '%s\n' "$path" >>config/edited; fi
  done <config/left
}
restore_config() {
  [ -e config/restoring ] || return 0
  while IFS= read -r path; do
    [ "$(state_of "$path")" = "$(state_of "config/copy$path")" ] || mirror config/copy "" "$path"
  done <config/restoring
}
]]
