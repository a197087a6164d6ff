# shellcheck shell=bash
# The files before each run. A saved plan has absolute paths, so they are in a /mnt of the caller's own.
export OPSHOST_STATE=/mnt/state SHOP_PASSWORD=summer-2031
umask 022

prepare() {
  cd /mnt || return
  rm -rf work state backups
  mkdir work
  cd work || return
  printf '%s\n' 'bindpw winter-2030' 'psk=winter-2030' 'timeout 5' | tee private.conf >ldap.conf
  echo password=winter-2030 >login
  printf '%s\n' '-----BEGIN PRIVATE KEY-----' bm90IGEga2V5 '-----END PRIVATE KEY-----' >../site.key
  chmod 600 private.conf login ../site.key
}
