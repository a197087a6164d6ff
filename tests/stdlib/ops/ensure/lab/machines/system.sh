# shellcheck shell=bash disable=SC2016,SC2034,SC2154  # the variables of tests/support/ready_steps.sh
# The steps on accounts, packages, services and kernel parameters. The test defines `there LINE`, which runs a shell line
# as root on a machine of the lab. The kernel parameter belongs to that machine's network namespace.
there 'cd /tmp; rm -rf repo; mkdir repo; cd repo
  mkdir -p lab-daemon/DEBIAN lab-daemon/lib/systemd/system
  printf "[Service]\nExecStart=sleep 7777\n" >lab-daemon/lib/systemd/system/lab-daemon.service
  for script in postinst:start prerm:stop postrm:mask; do
    printf "#!/bin/sh\nsystemctl unmask lab-daemon; systemctl ${script#*:} lab-daemon\n" >lab-daemon/DEBIAN/${script%:*}
  done
  chmod +x lab-daemon/DEBIAN/*
  for name in lab-app lab-lib lab-old lab-daemon; do
    mkdir -p $name/DEBIAN
    printf "Package: $name\nVersion: 1\nArchitecture: all\nMaintainer: lab\nDescription: test\n" >$name/DEBIAN/control
    [ $name != lab-app ] || echo "Depends: lab-lib" >>$name/DEBIAN/control
    dpkg-deb -b $name >/dev/null
    cat $name/DEBIAN/control
    printf "Filename: ./$name.deb\nSize: $(stat -c %s $name.deb)\nSHA256: $(sha256sum <$name.deb | cut -c-64)\n\n"
  done >Packages
  echo "deb [trusted=yes] file:/tmp/repo ./" >/etc/apt/sources.list
  dpkg -i lab-old.deb >/dev/null
  id veteran >/dev/null 2>&1 || useradd -s /bin/sh veteran'

# Each rollback leaves the state for the next run.
reset() { :; }
picture() {
  there 'cat /etc/passwd /etc/group /proc/sys/net/ipv4/tcp_fin_timeout; ls -A /etc/sysctl.d
    dpkg -l "lab-*" | grep "^i" | cut -c-12; pgrep -cfx "sleep 7777" || :; find /etc/systemd/system -name "idle*" | sort'
}

system_is_right() {
  same "the accounts" "staffers 4242 /bin/bash veteran staffers" \
    "$(there 'id -gn clerk; id -g clerk; getent passwd veteran | cut -d: -f7; id -Gn veteran' | xargs)"
  same "the packages" "lab-app lab-lib" "$(there 'dpkg -l "lab-*"' | awk '/^ii/ { print $2 }' | xargs)"
  same "the service" "active enabled" "$(there 'systemctl is-active idle; systemctl is-enabled idle' | xargs)"
  same "the parameter" "41 net.ipv4.tcp_fin_timeout = 41" \
    "$(there 'cat /proc/sys/net/ipv4/tcp_fin_timeout /etc/sysctl.d/zz-opshost.conf' | xargs)"
}

steps "on:group('staffers', { gid = 4242 })
  on:sysctl('net.ipv4.tcp_fin_timeout', 41)
  on:file('/etc/systemd/system/idle.service',
    '[Unit]\nStartLimitIntervalSec=0\n[Service]\nExecStart=sleep 7777\n[Install]\nWantedBy=multi-user.target\n')
  on:user('clerk', { group = 'staffers', uid = 4243, comment = 'A clerk' })
  on:user('veteran', { shell = '/bin/bash', groups = { 'staffers' } })
  on:package('lab-app', { update = true })
  on:package({ 'lab-old' }, { absent = true })
  on:service('idle', { state = 'running', enabled = true })"
keeps_promises system_is_right
holds "the home directory stays" there 'test -d /home/clerk'
survives_every_kill
survives_kills "${STRIDE:-19}"

runs_once() { same "the service's processes" 1 "$(there 'pgrep -cfx "sleep 7777"')"; }
# first_installation SERVICE STEPS: the rollback must neither leave the service running nor restart it.
first_installation() {
  steps "local service = require 'ops.service'
    ctx:handler('restart', { run = function() service.restart(place, '$1') end,
      verify = function() return service.status(place, '$1').state == 'running' end }, function() $2 end)"
  keeps_promises runs_once
}
first_installation lab-daemon "on:package('lab-daemon')"
first_installation idle "on:file('/etc/systemd/system/idle.service', '[Service]\nExecStart=sleep 7777\n') on:service('idle')"

for bad in "package('lab-none')" "package('openssh-client', { absent = true })" "sysctl('net.ipv4.tcp_fin_timeout', 'soon')" \
  "sysctl('net.none', 1)" "user('clerk', { groups = { 'none' } })" "service('none')"; do
  steps "on:$bad"
  long run p.lua
  exits "$([[ $bad == *net.none* ]] && echo 5 || echo 2)" "$bad"
  same "the state" "$before" "$(picture)"
  rolls_back "$bad"
done
