# The files of Debian's Redis and PostgreSQL, with those dependencies that the machines lack. It needs a Debian mirror.

inputs() { :; }

download() { (mkdir "$1" && cd "$1" && apt-get -qq -o APT::Sandbox::User=root download "${@:2}"); }

make_it() {
  download "$1/redis" redis-server redis-tools libatomic1 libjemalloc2 liblzf1 || return
  download "$1/postgresql" postgresql-15 postgresql-client-15 postgresql-common postgresql-client-common \
    libc-l10n libjson-perl libllvm14 libpq5 libxslt1.1 locales ssl-cert
}
