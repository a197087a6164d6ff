# shellcheck shell=bash disable=SC2154  # tests/support/ready_steps.sh sets the variables
# The step `tree`, for each kind of target. The target sees $dir under the same path.
long_name=$(printf 'n%.0s' {1..120})
mkdir -p site/{conf.d,empty,new/deep,was-file} "site/$long_name"
echo "port 2" >site/main.conf
echo same >site/conf.d/same
echo run | tee site/conf.d/tool >site/new/deep/run.sh
chmod +x site/conf.d/tool site/new/deep/run.sh
printf '\0\1\377' >"site/it's \\ a \$name"
echo long >"site/$long_name/-rf"
echo file | tee site/was-directory site/was-link >site/was-file/inner
head -c 1100000 /dev/urandom >site/large
ln -s "$long_name/-rf" site/link

reset() {
  mkdir -p "$dir"
  find "$dir" -mindepth 1 -delete
  mkdir -p "$dir"/etc/{conf.d,was-directory/sub,old/deep,local} "$dir/outside"
  echo "port 1" >"$dir/etc/main.conf"
  echo same >"$dir/etc/conf.d/same"
  echo run >"$dir/etc/conf.d/tool"
  echo other | tee "$dir"/etc/{was-directory/sub/a,old/deep/b,local/{c,d},conf.d/e} "$dir"/outside/inner >/dev/null
  ln -s ../outside "$dir/etc/was-file"
  ln -s ../outside/inner "$dir/etc/was-link"
  ln -s conf.d "$dir/etc/link"
  chmod 0640 "$dir/etc/main.conf"
  chmod 2750 "$dir/etc/old"
  ((EUID != 0)) || chown -hR 7101:7102 "$dir"/etc/{main.conf,old}
  find "$dir" -type f -exec touch -d 2001-02-03 {} +
}
picture() (
  cd "$dir" || return
  find . -mindepth 1 -printf '%p %y %m %U:%G %l\n' \( -type f ! -newermt 2002-01-01 -printf '%p is old\n' -o -true \) \
    -type f -exec cksum {} \; | sort
)
trees_are_right() {
  holds "the new tree" diff -r --no-dereference site "$dir/a/b"
  same "the replaced tree" "Only in $dir/etc: local" "$(diff -r --no-dereference -x edited site "$dir/etc")"
  same "what is kept" "c other port 3" "$(ls "$dir/etc/local") $(cat "$dir"/{outside/inner,etc/edited} | xargs)"
  same "the modes" "640 755 644 755 750 640" \
    "$(stat -c %a "$dir"/etc/{main.conf,conf.d/tool,large,new/deep/run.sh} "$dir"/a/b/{new,large} | xargs)"
  holds "a replaced file has a new time" test "$dir/etc/main.conf" -nt "$dir/etc/conf.d/same"
}
tree_steps() {
  steps "on:tree('site', dir .. '/a/b', { mode = '0640', directory_mode = '0750' })
    on:tree('site', dir .. '/etc', { delete = true, keep = { 'local/c', 'edited' } })
    on:file(dir .. '/etc/edited', 'port 3\n')"
}
