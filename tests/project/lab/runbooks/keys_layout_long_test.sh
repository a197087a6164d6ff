#!/usr/bin/env bash
# everyday.authorized_keys where the keys are not in ~/.ssh/authorized_keys, judged by OpenSSH's client.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/runbooks/shop.sh"

readonly USERS="second central fixed team1 team2 rooted linked switcher"
trap 'on node2 "mv /etc/ssh/sshd_config.saved /etc/ssh/sshd_config; systemctl reload ssh
  rm -rf /etc/ssh/keys /etc/sudoers.d/switcher; for user in $USERS; do userdel -rf \$user; done 2>/dev/null"' EXIT
for name in alice bob; do ssh-keygen -q -N '' -t ed25519 -C $name -f $name; done
on node2 "for user in $USERS; do useradd -m -p '*' \$user; install -d -o \$user /home/\$user/.ssh; done
  cp -p /etc/ssh/sshd_config /etc/ssh/sshd_config.saved; mkdir /etc/ssh/keys; cd /etc/ssh/keys
  tee central team authorized_keys /home/second/.ssh/authorized_keys /home/second/.ssh/authorized_keys2 \
    /home/rooted/.ssh/authorized_keys >/home/switcher/.ssh/authorized_keys
  chown -R second /home/second; chown root /home/rooted/.ssh; rm -r /home/central
  echo 'switcher ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/switcher" <alice.pub
on node2 'cat >>/etc/ssh/sshd_config; systemctl restart ssh' <<'END'
Match User central
  AuthorizedKeysFile /etc/ssh/keys/%u
Match User fixed
  AuthorizedKeysFile /etc/ssh/keys/new/one
  AuthorizedKeysCommand /bin/true
  AuthorizedKeysCommandUser nobody
Match User team1,team2
  AuthorizedKeysFile /etc/ssh/keys/team /etc/ssh/keys/%U
END
# logins USER: the keys that log in.
logins() {
  for name in alice bob; do
    if ssh -n -F none -i $name -o IdentitiesOnly=yes -o BatchMode=yes -o "UserKnownHostsFile=$LAB_NODES_KNOWN_HOSTS" \
      "$1@$LAB_NODE2" true 2>/dev/null; then echo $name; fi
  done | xargs
}
keys() { long run keys.lua --user "$@"; }
warns() { holds "it warns: $1" grep -qF -- "$1" "$TMPDIR"/std{out,err}; }
files() { on node2 'find /etc/ssh/keys /home/*/.ssh -type f -size +0 -printf "%u " -exec cksum {} \; | sort'; }

for user in second central rooted; do
  before=$(files)
  long plan --save plan.json keys.lua --user $user --add bob.pub --remove alice.pub
  long run --as-planned plan.json
  exits 0 "$user: the replacement"
  same "$user: the logins" bob "$(logins $user)"
  long resume last --rollback --yes
  exits 0 "$user: the rollback"
  same "$user: the logins after it" alice "$(logins $user)"
  same "$user: the files after it" "$before" "$(files)"
done
keys second --add alice.pub --options 'from="192.0.2.1"'
same "new options hold in both files" "" "$(logins second)"

keys fixed --add bob.pub
same "a new file with a fixed name" bob "$(logins fixed)"
keys fixed --remove bob.pub
warns "sshd also gets keys from the command /bin/true"

keys team1 --add bob.pub
same "a new key goes to the user's own file" "alice bob, alice" "$(logins team1), $(logins team2)"
keys team1 --remove alice.pub
exits 5 "a shared file"
mentions "the key file /etc/ssh/keys/team of team1 on node2 is also used by other accounts, such as team2"
keys team1 --remove alice.pub --shared
same "with the option" "bob, " "$(logins team1), $(logins team2)"
on node2 'ln -sf central /etc/ssh/keys/rooted; printf "Match User rooted\n AuthorizedKeysFile /etc/ssh/keys/%%u\n" >>/etc/ssh/sshd_config'
keys rooted --remove alice.pub
exits 5 "a file that is shared by a link"

before=$(files)
for link in 'ln -s /etc/ssh/keys .ssh' 'mkdir .ssh; ln -s /etc/ssh/keys/authorized_keys .ssh/'; do
  on node2 "cd /home/linked; rm -r .ssh; $link"
  keys linked --add bob.pub
  exits 2 "$link"
  same "root has not followed it" "$before" "$(files)"
done

on node2 'chmod 600 /etc/ssh/keys/central'
keys central --add bob.pub
exits 5 "a file that sshd cannot read"
mentions "/etc/ssh/keys/central is not readable for that user"
keys second --add bob.pub --options no-ptty
exits 5 "a mistyped option"
keys secnod --remove bob.pub
exits 2 "a mistyped user"
mentions "no key of secnod on node2 was removed, because this user does not exist"
on node2 "echo no-ptty $(cat bob.pub) >>/home/second/.ssh/authorized_keys"
keys second --add bob.pub
exits 2 "a key that is there with a mistyped option"
mentions 'sshd ignores the key of second on node2, because of its option "no-ptty"'
keys second --add bob.pub --options no-pty
same "the corrected key logs in" "0 bob" "$status $(logins second)"
on node2 "install -o switcher -m 600 /dev/stdin /home/switcher/.ssh/authorized_keys2" <bob.pub
keys switcher --login alice --remove bob.pub
exits 0 "without root"
same "the key in the second file" "" "$(on node2 'cat /home/switcher/.ssh/authorized_keys2')"
on node2 'chmod 600 /etc/ssh/sshd_config'
keys switcher --login alice --remove bob.pub
on node2 'chmod 644 /etc/ssh/sshd_config'
exits 2 "without root, and with a configuration that only root reads"
mentions "may still log in"

echo "node2 ansible_host=$LAB_NODE2 ansible_user=switcher ansible_ssh_private_key_file=$PWD/alice" \
  "known_hosts=$LAB_NODES_KNOWN_HOSTS ansible_become_exe='sudo su -'" >su.ini
OPSHOST_INVENTORY=su.ini keys switcher --remove alice.pub
exits 5 "the login's last key, with sudo su -"
same "it still logs in" alice "$(logins switcher)"
finish
