# shellcheck shell=bash
# Sourced after tests/support/cli.sh: hosts as they are before a deployment, each a real sshd with a /etc, a host name
# and kernel parameters of its own. What this machine cannot be (CentOS, with SELinux and a firewall) programs in
# /usr/local/bin say; /etc/lab has their answers.
hosts=()
host_processes=()

# program NAME: writes a program of a host, from stdin.
program() {
  { echo '#!/bin/sh' && cat; } >"$folder/bin/$1"
  chmod 755 "$folder/bin/$1"
}

write_programs() {
  program getenforce <<<"cat /etc/lab/selinux"
  program setenforce <<<"echo Permissive >/etc/lab/selinux"
  program lsblk <<<"cat /etc/lab/disks"
  program yum <<<"sed -n 's/^available \\(.*\\)/\\1.x86_64  1.0-1  base/p' /etc/lab/packages"
  program rpm <<'END'
grep -qx "$2" /etc/lab/packages
END
  program ip <<'END'
case "$*" in *route*) cat /etc/lab/route ;; *) cat /etc/lab/addresses ;; esac
END
  # The last word is an address.
  program ping <<'END'
for address; do :; done
grep -qx "$address" /etc/lab/answering
END
  program systemctl <<'END'
file=/etc/lab/units/$2
case $1 in
  is-active) [ -e "$file" ] && cut -d ' ' -f 1 "$file" || echo unknown ;;
  is-enabled) [ ! -e "$file" ] || cut -d ' ' -f 2 "$file" ;;
  stop) sed -i 's/^[^ ]*/inactive/' "$file" ;;
  disable) sed -i 's/[^ ]*$/disabled/' "$file" ;;
esac
END
}

# make_host NAME: files of a host that meets what is required, below hosts/NAME.
make_host() {
  local folder=$PWD/hosts/$1
  mkdir -p "$folder/bin" "$folder/home"
  cp -a /etc "$folder/etc"
  mkdir -p "$folder/etc/lab/units" "$folder/etc/selinux" "$folder/etc/sysctl.d"
  chown "$LAB_SSH_KEY_USER:" "$folder/home"
  write_programs
  find "$folder/etc/sysctl.d" -type f -delete
  echo "CentOS Linux release 7.2.1511 (Core)" >"$folder/etc/redhat-release"
  echo "SELINUX=disabled" >"$folder/etc/selinux/config"
  echo Disabled >"$folder/etc/lab/selinux"
  printf '%s\n' httpd "available telnet" "available sshpass" >"$folder/etc/lab/packages"
  echo "disk 2400000000000" >"$folder/etc/lab/disks"
  echo "default via 203.0.113.254 dev eth0" >"$folder/etc/lab/route"
  echo "2: eth0 inet 203.0.113.${#hosts[@]}/24 scope global eth0" >"$folder/etc/lab/addresses"
  echo 198.51.100.14 >"$folder/etc/lab/answering"
  echo "inactive disabled" >"$folder/etc/lab/units/firewalld"
  printf 'net.ipv4.ip_forward = 1\nvm.max_map_count = 262144\n' >"$folder/etc/sysctl.conf"
  echo 1 >"$folder/ip_forward"
  echo 262144 >"$folder/max_map_count"
}

# spoil_host NAME: what opshost can correct is wrong there.
spoil_host() {
  local folder=$PWD/hosts/$1
  echo Enforcing >"$folder/etc/lab/selinux"
  printf '# as installed\nSELINUX=enforcing\nSELINUXTYPE=targeted\n' >"$folder/etc/selinux/config"
  echo "active enabled" >"$folder/etc/lab/units/firewalld"
  printf '# as installed\nnet.ipv4.ip_forward = 0\n' >"$folder/etc/sysctl.conf"
  rm -f "$folder/etc/sysctl.d/90-ark.conf"
  echo 0 >"$folder/ip_forward"
  echo 65530 >"$folder/max_map_count"
}

# start_host NAME: its sshd, which ends with this test.
start_host() {
  local folder=$PWD/hosts/$1 number
  hosts+=("$1")
  number=${#hosts[@]}
  # shellcheck disable=SC2016  # the shell inside expands it
  setpriv --pdeathsig KILL unshare --mount --uts bash -euc '
    folder=$1 home=$2
    hostname "$3"
    for pair in "etc /etc" "bin /usr/local/bin" "home $home" "ip_forward /proc/sys/net/ipv4/ip_forward" \
      "max_map_count /proc/sys/vm/max_map_count"; do
      mount --bind "$folder/${pair% *}" "${pair#* }"
    done
    exec "${@:4}"' host "$folder" "$(getent passwd "$LAB_SSH_KEY_USER" | cut -d: -f6)" "$1" \
    /usr/sbin/sshd -D -e -f /dev/null -o "ListenAddress=127.9.1.$number" -o Port=22 -o PidFile=none -o UsePAM=no \
    -o UseDNS=no -o StrictModes=no -o "HostKey=$LAB_SSH_KEYS/host_ed25519" -o "MaxStartups=100" \
    -o "AuthorizedKeysFile=$LAB_SSH_KEYS/authorized_keys" -o "Subsystem=sftp internal-sftp" 2>"$folder/sshd.log" &
  host_processes+=($!)
  wait_until answers "127.9.1.$number" 22
  ((number > 1)) || printf 'all:\n  hosts:\n' >site.yml
  printf '    %s: { address: 127.9.1.%d, user: %s, key: "%s", known_hosts: "%s/known_hosts" }\n' "$1" "$number" \
    "$LAB_SSH_KEY_USER" "$LAB_SSH_KEY" "$PWD" >>site.yml
  echo "127.9.1.$number $(cut -d' ' -f1,2 "$LAB_SSH_KEYS/host_ed25519.pub")" >>known_hosts
}
# shellcheck disable=SC2016  # the shell inside expands it
answers() { timeout 1 bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$1" "$2" 2>/dev/null; }
end_hosts() { ((${#host_processes[@]} == 0)) || kill -KILL "${host_processes[@]}" 2>/dev/null || true; }
trap end_hosts EXIT

# state_of HOST: what --fix changes there.
state_of() {
  local folder=$PWD/hosts/$1
  (cd "$folder" && head -v -n 100 etc/lab/selinux etc/selinux/config etc/lab/units/firewalld etc/sysctl.conf \
    ip_forward max_map_count && find etc/sysctl.d -type f -exec head -v -n 100 {} +)
}

# start_ntp ADDRESS OFFSET: see ntp_server.py.
start_ntp() {
  : >"ntp.$1"
  setpriv --pdeathsig KILL python3 "$OPSHOST_SOURCE/tests/products/ark/lab/deployment/ntp_server.py" "$@" >"ntp.$1" &
  host_processes+=($!)
  wait_until test -s "ntp.$1"
}

# start_smtp ADDRESS: see smtp_server.py.
start_smtp() {
  : >"smtp.$1"
  setpriv --pdeathsig KILL python3 "$OPSHOST_SOURCE/tests/products/ark/lab/deployment/smtp_server.py" "$1" >"smtp.$1" &
  host_processes+=($!)
  wait_until test -s "smtp.$1"
}
