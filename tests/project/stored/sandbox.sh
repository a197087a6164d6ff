# shellcheck shell=bash
# Sourced in a mount namespace. Journals and plans have absolute paths, so all fixtures are made and opened in /mnt.
# The machine's accounts, sshd configuration and packages are hidden, because the stored runs change theirs.
mount -t tmpfs tmpfs /mnt
echo 'root:x:0:0::/mnt/case/work/home:/bin/sh' >/mnt/passwd
mount --bind /mnt/passwd /etc/passwd
for directory in /etc/ssh /etc/apt /etc/dpkg /var/cache /var/log; do
  [[ ! -d $directory ]] || mount -t tmpfs tmpfs "$directory"
done
umask 022
export OPSHOST_STATE=/mnt/case/state

# In place of ssh, this program runs the receiver of the copy here.
mkdir /mnt/bin
cat >/mnt/bin/ssh <<'SH'
#!/bin/sh
for command; do :; done
cd / && OPSHOST_STATE=/mnt/case/ops1 exec sh -c "exec $command"
SH
chmod 755 /mnt/bin/ssh
export PATH=/mnt/bin:$PATH:/usr/sbin:/sbin

# use_packages: dpkg and apt get the database in /mnt/case/dpkg.
use_packages() {
  mkdir -p /mnt/case/dpkg/{updates,info} /mnt/apt/lists/partial /etc/apt/{apt.conf,preferences}.d /var/log/apt \
    /var/cache/apt/archives/partial
  touch /mnt/case/dpkg/status
  mount --bind /mnt/case/dpkg /var/lib/dpkg
  mount --bind /mnt/apt /var/lib/apt
  echo 'APT::Sandbox::User "root";' >/etc/apt/apt.conf
}
