# shellcheck shell=bash disable=SC2016,SC2034,SC2154  # the variables of tests/support/ready_steps.sh
# An engine with the container `shop`, and a registry with its next image. The docker command judges the results.
engine() { docker -H "unix://$LAB_DOCKER_SOCKET" "$@"; }
next=$LAB_REGISTRY/steps/shop:2
engine login -u "$LAB_REGISTRY_USER" --password-stdin "$LAB_REGISTRY" <<<"$LAB_REGISTRY_PASSWORD" >/dev/null 2>&1
seed=$(engine create "$LAB_DOCKER_IMAGE" true)
engine commit -c 'ENV RELEASE=2' "$seed" "$next" >/dev/null
engine push -q "$next" >/dev/null
engine rm "$seed" >/dev/null

remove_all() {
  engine ps -aq --filter name=shop | xargs -r docker -H "unix://$LAB_DOCKER_SOCKET" rm -fv >/dev/null
  engine rmi "$next" >/dev/null 2>&1 || true
}
trap 'remove_all; rm -rf "$scratch"' EXIT
reset() {
  remove_all
  engine run -d --name shop --restart always --stop-signal KILL -e MODE=old -e OTHER=kept -v /data \
    --health-cmd 'test "$MODE" != broken' --health-interval 200ms --health-retries 1 "$LAB_DOCKER_IMAGE" sleep 3000 >/dev/null
  engine exec shop sh -c 'echo data >/data/file; echo own >/layer'
}
picture() {
  engine ps -a --filter name=shop --format '{{.Names}} {{.State}}' | sed 's/old-[0-9a-f]*/old/' | sort | xargs
  engine inspect -f '{{.HostConfig.RestartPolicy.Name}} {{.HostConfig.Memory}}' shop
  engine exec shop sh -c 'echo $RELEASE $MODE $OTHER $(cat /data/file /layer 2>/dev/null)'
}
# container SETTINGS [NAME]
container() {
  echo "require('ops.ensure').container(ctx, require('docker').connect 'unix://$LAB_DOCKER_SOCKET', '${2:-shop}', { $1, stable = '300ms' })"
}
UPGRADE=$(container "image = '$next', env = { MODE = 'new' }")
is_upgraded() { same "the containers" "shop running shop.old exited always 0 2 new kept data" "$(xargs <<<"$after")"; }
REPLACEMENT=$(container "image = '$next', command = { 'sleep', '3001' }, restart = 'on-failure:3', init = true, grace = '0s',
  ports = { ['80-81'] = '127.0.0.1:18080-18081' }, volumes = { '$scratch:/host:ro' }, labels = { team = 'a' }, cwd = '/host',
  network = '$LAB_DOCKER_NETWORK', ip = '10.94.0.77', hostname = 'shop', replace = true")
is_replaced() { same "the containers" "shop running shop.old exited on-failure 0 2 data" "$(xargs <<<"$after")"; }
