# The files of Debian's nginx and cron, with those dependencies that the machines lack. It needs a Debian mirror.

inputs() { :; }

make_it() {
  cd "$1" || return
  apt-get -qq -o APT::Sandbox::User=root download nginx nginx-common cron cron-daemon-common sensible-utils
}
