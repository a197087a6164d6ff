-- Shell functions that distinguish two builds of one version of a package.
--
-- The content of a .deb is a list of "MD5  PATH" for its files and scripts; a link has "-" in place of the checksum.
-- The content of an .rpm is a digest of its header. An empty content is unknown, and matches every build.
local content = {}

--- `deb_tar FILE control|data` and `deb_content FILE`; they work without dpkg. The format is in deb(5).
content.OF_DEB = [[
part() { tail -c +$(($1 + 1)) "$file" | head -c "$2"; }
deb_tar() (
  file=$1 at=72
  if has dpkg-deb; then
    if [ "$2" = control ]; then exec dpkg-deb --ctrl-tarfile "$1"; else exec dpkg-deb --fsys-tarfile "$1"; fi
  fi
  [ "$2" = control ] || at=$((132 + ($(part 120 10) + 1) / 2 * 2))
  case $(part $at 16) in *.gz*) how=gzip;; *.xz*) how=xz;; *.zst*) how=zstd;; *.bz2*) how=bzip2;; *) how=;; esac
  part $((at + 60)) $(part $((at + 48)) 10) | if [ -n "$how" ]; then $how -dc; else cat; fi
)
deb_content() (
  work=$(mktemp -d) || exit 0; trap 'rm -rf "$work"' EXIT; exec 2>/dev/null
  deb_tar "$1" control | tar -C "$work" -xf - || exit 0
  digest='printf "%.32s  %s\n" "$(md5sum)" "$TAR_FILENAME"'
  if [ -f "$work/md5sums" ]; then
    cat "$work/md5sums"; echo
    # Most builders leave configuration files out of md5sums.
    sed -n 's|^/|./|p' "$work/conffiles" >"$work/.names" || :
    [ ! -s "$work/.names" ] ||
      deb_tar "$1" data | tar -C "$work" -xf - --occurrence --to-command="$digest" -T "$work/.names" || :
  else
    deb_tar "$1" data | tar -C "$work" -xvf - --quoting-style=literal --index-file="$work/.names" \
      --to-command="$digest" >"$work/.sums" || exit 0
    sed '/\/$/d; s/^/-  /' "$work/.names"; cat "$work/.sums"
  fi
  for script in preinst postinst prerm postrm; do
    printf '%.32s  DEBIAN/%s\n' "$(md5sum <"$work/$script" || echo none)" $script
  done
)
]]

--- `content_of FILE`, and `is_other_build ID`, which reads a content. dpkg has no checksum of a file that a filter has
--- excluded or that another package has kept, so such a file is no difference.
content.APT = content.OF_DEB .. [[
content_of() { deb_content "$1"; }
is_other_build() {
  { sed '/^$/d; s/^/wanted /'
    dpkg-query --control-show "$1" md5sums 2>/dev/null | sed '/^$/d; s/^/file /'; echo
    dpkg-query -W -f '${Conffiles}\n' "$1" | sed -n 's/^ \(.*\) \([0-9a-f]\{32\}\)$/extra \2  \1/p'
    for script in preinst postinst prerm postrm; do
      path=$(dpkg-query -c "$1" $script)
      printf 'extra %.32s  DEBIAN/%s\n' "$([ -n "$path" ] && md5sum <"$path" || echo none)" $script
    done
    dpkg -L "$1" | sed -n 's|^/|listed -  |p'
  } | awk '{ path = $0; sub(/^[^ ]* [^ ]* ./, "", path); sub(/^\.?\//, "", path) }
    $1 == "wanted" { wanted[path] = $2; is_known = 1 } $1 == "listed" { listed[path] }
    $1 == "file" { files[path] } $1 == "file" || $1 == "extra" { sum[path] = $2 }
    END { if (!is_known) exit
      for (path in files) if (!(path in wanted)) { print "differs"; exit }
      for (path in wanted) {
        if (path in sum && wanted[path] != "-" && wanted[path] != sum[path]) { print "differs"; exit }
        if (!(path in sum) && !(path in listed)) print "/" path } }' | {
    while IFS= read -r path; do
      if [ "$path" = differs ] || { [ ! -e "$path" ] && [ ! -L "$path" ]; }; then exit 0; fi
    done; exit 1; }
}
]]

content.RPM = [[
# The format of rpm 6 has no SHA-1, and rpm before 4.14 refuses the tag of SHA-256.
BUILD='%|SHA1HEADER?{%{SHA1HEADER}\n}|'
if rpm --querytags | grep -qx SHA256HEADER; then
  BUILD='%|SHA1HEADER?{%{SHA1HEADER}\n}:{%|SHA256HEADER?{%{SHA256HEADER}\n}|}|'
fi
content_of() { rpm -qp --nosignature --qf "$BUILD" "$1"; }
is_other_build() {
  wanted=$(cat) builds=$(rpm -q --qf "$BUILD" "$(dotted "$1")")
  [ -n "$wanted" ] && [ -n "$builds" ] && ! echo "$builds" | grep -qxF "$wanted"
}
]]

return content
