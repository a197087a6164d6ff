# shellcheck shell=bash
# Sourced after tests/support/cli.sh by tests that kill a run which changes containers: worlds of three containers, for
# tests/support/kill_points.sh. The engine goes on with what it was told and a resume finds out. In the end the same
# containers are there in the same state, and none of them was created, started, ended or deleted more often than in a
# run nobody disturbed.
if [[ $LAB_MISSING_CONTROLLERS == *pids* ]]; then
  echo "skipped: this machine lacks the cgroup controller pids"
  exit 77
fi
procedure=$OPSHOST_SOURCE/tests/bindings/docker/lab/cli/procedures/every_construct.lua
answers=$PWD/answers.json
echo '{}' >"$answers"
source "$OPSHOST_SOURCE/tests/support/kill_points.sh"
export DOCKER_HOST=unix://$LAB_DOCKER_SOCKET

containers_of() { docker ps -aq --filter "label=world=$1-"; }
remove_all() { containers_of "$1" | xargs -r docker rm -f >/dev/null; }
trap 'for name in whole killed; do remove_all "$name"; done; rm -rf "$worlds"' EXIT

# Starting a container is what takes longest here, half of it for a network of its own: the three have none, are made
# once, and put back as they were.
world() {
  local name=$1
  docker rm -f "$name-new" >/dev/null 2>&1
  put_back "$name" >/dev/null 2>&1 || make_three "$name"
  empty_world "$name"
  touch "$worlds/$name/dir/effects"
  date +%s.%N >"$worlds/$name/since"
}
put_back() {
  local three=("$1-front" "$1-left" "$1-right")
  docker start "${three[@]}" && docker update --pids-limit 100 "${three[@]}"
}
make_three() {
  local container
  remove_all "$1"
  for container in front left right; do
    docker run -d --name "$1-$container" --label "world=$1-" --network host --pids-limit 100 "$LAB_DOCKER_IMAGE" \
      sleep 1000 >/dev/null
  done
}

# SIGKILL is what a grace of 0 sends; a stop that is sent again to a container that has ended sends nothing.
happened() {
  docker events --since "$(cat "$worlds/$1/since")" --until "$(date +%s.%N)" --filter "label=world=$1-" \
    --format '{{.Action}} {{.Actor.Attributes.name}}' | grep -E '^(create|start|die|destroy|update) ' | sort
}

picture() {
  local name=$1
  {
    containers_of "$name" | xargs docker inspect --format \
      '{{.Name}} running={{.State.Running}} pids={{.HostConfig.PidsLimit}} {{.Config.Cmd}}' | sort
    docker exec "$name-new" cat /etc/new.conf 2>/dev/null || true
    (cd "$worlds/$name/dir" && find . -type d | sort && sort effects)
    happened "$name"
  } | sed "s/$name-/NAME-/g"
}

# shellcheck disable=SC2034 # for the tests
begin=("$OPSHOST" run "$procedure")
