#!/usr/bin/env bash
# ark.deployment.registry: packages of images are unpacked oldest first, each once, to where the registry looks.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/deployment/hosts.sh"
export OPSHOST_STATE=$PWD/state

make_host node1
start_host node1
images=$PWD/images
mkdir images
# package NAME DATE FORM IMAGE TAG CONTENT: FORM is "data" or "./data", the folder in front of the registry's.
package() {
  local tag
  tag=made/data/docker/registry/v2/repositories/$4/_manifests/tags/$5/current
  rm -rf made
  mkdir -p "$tag"
  echo "$6" >"$tag/link"
  find made -exec touch -d "$2" {} +
  # All registries were set up on the same day.
  touch -d 2017-01-01 made/data/docker/registry/v2
  tar -C made -czf "images/$1" "$3"
}
package new.tar.gz 2018-04-01 data mq/broker latest new
package old.tar.gz 2018-03-01 ./data mq/broker latest old
package other.tar.gz 2018-03-15 data butler 1.0 other
fill() {
  run run --inventory site.yml ark.deployment.registry --target node1 --root "$images" --port 15000 --packages "$1"
}
link() { cat "images/docker/registry/v2/repositories/$1/_manifests/tags/$2/current/link"; }

fill new.tar.gz,old.tar.gz
exits 2 "without a registry that runs"
holds "it says when it will" grep -q 'the registry starts with the base platform, so run this again after that' \
  "$TMPDIR/stderr"
same "the newest image counts" new "$(link mq/broker latest)"

server=$OPSHOST_SOURCE/tests/products/ark/lab/deployment/registry_server.py
setpriv --pdeathsig KILL python3 "$server" 127.0.0.1 15000 "$images" >ready &
host_processes+=($!)
wait_until answers 127.0.0.1 15000
run resume last
exits 0 "resumed, now that it runs"
fill new.tar.gz,old.tar.gz
exits 0 "once more"
same "changes" "" "$(changes_of last)"

fill new.tar.gz,old.tar.gz,other.tar.gz
exits 0 "with one that is older than the newest"
same "both images" "new other" "$(link mq/broker latest) $(link butler 1.0)"

package late.tar.gz 2018-03-20 data mq/broker latest late
fill late.tar.gz
exits 5 "one that is older than what is unpacked, alone"
holds "it names the newer one" grep -qF 'older tags would replace those of the newer package new.tar.gz' "$TMPDIR/stderr"
same "the newest image still counts" new "$(link mq/broker latest)"
fill lost.tar.gz
exits 5 "a package that is not there"
holds "it says so" grep -qF "$images/lost.tar.gz does not exist on node1" "$TMPDIR/stderr"

tar -czf images/none.tar.gz site.yml
fill none.tar.gz
exits 5 "no package of images"
holds "it says so" grep -qF "$images/none.tar.gz is not an image package: it has no tag below docker/registry/v2" \
  "$TMPDIR/stderr"
mkdir -p images/data/docker/registry
fill new.tar.gz
exits 5 "unpacked by hand"
holds "it says what to do" grep -qF "Move the content of $images/data to $images" "$TMPDIR/stderr"
rm -r images/data
mv images/docker larger
ln -s ../larger images/docker
fill new.tar.gz
exits 5 "a link to a larger disk"
holds "it stays" test -L images/docker
finish
