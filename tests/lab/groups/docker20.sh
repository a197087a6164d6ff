# Docker 20.10.5 instead of the group `docker`, with the same names and addresses.

# shellcheck source=docker.sh
source "$LAB_SOURCE/groups/docker.sh"
# shellcheck source=../lib/suite.sh
source "$LAB_SOURCE/lib/suite.sh"

DOCKER_ARTEFACT="suite-bullseye-docker"
group_summary() { echo "Docker engine 20.10.5, as the group docker"; }
group_artefacts() { echo "engine pki $DOCKER_ARTEFACT"; }
group_obstacle() {
  engine_obstacle
  suite_obstacle "$DOCKER_ARTEFACT"
}
