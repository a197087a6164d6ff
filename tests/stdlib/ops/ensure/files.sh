# shellcheck shell=bash disable=SC2154  # tests/support/ready_steps.sh sets the variables
# Every step on files, for each kind of target. The target sees $dir under the same path.
owner=$(id -u) group=$(id -g)
((EUID != 0)) || owner=7101 group=7102

mkdir -p release/shop-1/bin
echo run >release/shop-1/bin/shop
chmod 2750 release/shop-1/bin/shop
ln -s bin/shop "release/shop-1/a link"
tar -C release -czf shop.tar.gz shop-1
printf '\0\1\377' >blob
echo 'workers = {{ workers + 1 }}' >conf.j2

reset() {
  mkdir -p "$dir"
  find "$dir" -mindepth 1 -delete
  mkdir -p "$dir/old/deep" "$dir/shared"
  echo data >"$dir/old/deep/it's here"
  echo first >"$dir/motd"
  printf '\357\273\277A=1\r\nB=2' >"$dir/env"
  printf '[mysqld]\nport = 3306 # default\n' >"$dir/real.cnf"
  ln -s real.cnf "$dir/my.cnf"
  ln -s old "$dir/current"
  chown -hR "$owner:$group" "$dir"/{old,env,current}
  chmod 2775 "$dir/shared"
  chmod 0440 "$dir/env"
  find "$dir" -type f -exec touch -d 2001-02-03 {} +
}

picture() (
  cd "$dir" || exit
  find . -mindepth 1 -printf '%p %y %m %U:%G %l' \( -type f ! -newermt 2002-01-01 -printf ' %T@ %n\n' -o -printf '\n' \) | sort
  find . -type f -exec sha256sum {} + | sort
)

all_file_steps() {
  steps "
    on:file(dir .. '/motd', 'second\n', { mode = '0640', owner = '$owner', validate = { 'grep', '-q', 'second', '%s' } })
    on:directory(dir .. '/etc/shop', { mode = '0750', group = '$group' })
    on:directory(dir .. '/shared', { mode = '0700', owner = '$owner' })
    on:copy('blob', dir .. '/etc/shop/a \$blob')
    on:template('conf.j2', dir .. '/etc/conf', { vars = { workers = 3 } })
    on:line(dir .. '/env', 'A=5', { match = '^A=' })
    on:block(dir .. '/env', 'C=3\n')
    on:setting(dir .. '/my.cnf', 'mysqld.port', 3307)
    on:archive('shop.tar.gz', dir .. '/releases/1', { strip = 1, owner = '$owner' })
    on:link(dir .. '/current', 'releases/1')
    on:absent(dir .. '/old', { recursive = true })"
}

files_are_right() {
  holds "the plan's conclusion" grep -qx "11 changes. A rollback undoes all of them." page
  holds "its exactness" grep -q "\"exact\": ${is_exact:-true}" plan.json
  holds "it shows attributes" grep -q '0644 -> 0640' <(tr -s '\n ' ' ' <page)
  same "file" "second 640 $owner" "$(cat "$dir/motd") $(stat -c '%a %u' "$dir/motd")"
  same "directory" "755 750 $group 700" "$(stat -c %a "$dir/etc") $(stat -c '%a %g' "$dir/etc/shop") $(stat -c %a "$dir/shared")"
  holds "copy" cmp blob "$dir/etc/shop/a \$blob"
  same "template" "workers = 4" "$(cat "$dir/etc/conf")"
  same "line and block" $'\357\273\277A=5\r\nB=2\r\n# BEGIN opshost\r\nC=3\r\n# END opshost\r' "$(cat "$dir/env")"
  same "their attributes" "440 $owner:$group" "$(stat -c '%a %u:%g' "$dir/env")"
  same "setting" "port = 3307 # default" "$(tail -n 1 "$dir/real.cnf")"
  same "archive and link" "run 2750 $owner" "$(cat "$dir/current/a link") $(stat -c '%a %u' "$dir/current/bin/shop")"
  holds "absent" test ! -e "$dir/old"
}

large_copy_is_right() { holds "a large copy" cmp large "$dir/motd"; }
copies_large_files() {
  seq 300000 >large
  steps "on:copy('large', dir .. '/motd')"
  keeps_promises large_copy_is_right
}
