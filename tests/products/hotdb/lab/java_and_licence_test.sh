#!/usr/bin/env bash
# The preparation for version 2.5.6: JDK 8 is installed, and the fingerprints for licences are collected with it.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

mkdir -p jdk8u252-b09/bin
cp "$OPSHOST_SOURCE/tests/lab/hotdb/standins/java" jdk8u252-b09/bin
tar -czf jdk.tar.gz jdk8u252-b09
install=(install_java --hosts "hotdb1,hotdb2" --package jdk.tar.gz)
request=(licence_request --nodes "hotdb1,hotdb2" --package "$(package 2.5.6)" --folder request)

procedure run install_java --hosts hotdb1 --package "$(package 2.5.6)"
exits 5 "an archive without the JDK"
procedure plan "${install[@]}"
exits 10 "a plan"
procedure run "${request[@]}"
exits 5 "a request without Java 8"
holds "it names the procedure" grep -qF 'install it with hotdb.install_java' "$TMPDIR/stderr"

OPSHOST_STATE=$PWD/installed procedure run "${install[@]}"
exits 0 "the installation"
holds "the user hotdb can run it" on hotdb2 'runuser -u hotdb -- /usr/local/jdk8/jdk8u252-b09/bin/java -version'
procedure run "${install[@]}"
exits 0 "the installation once more"
same "its changes" "" "$(changes_of last)"

procedure plan "${request[@]}"
exits 10 "a plan of the request"
procedure run "${request[@]}"
exits 0 "the request"
same "the fingerprints" $'fingerprint of hotdb1\nfingerprint of hotdb2' "$(cat request/fingerprint-hotdb{1,2})"

OPSHOST_STATE=$PWD/installed long resume last --rollback
exits 0 "the rollback of the installation"
for host in hotdb1 hotdb2; do
  holds "nothing is left on $host" on "$host" 'test ! -e /usr/local/jdk8/jdk8u252-b09 && rmdir /var/tmp/hotdb-upgrade'
done
finish
