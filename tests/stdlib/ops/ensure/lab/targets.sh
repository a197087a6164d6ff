# shellcheck shell=bash disable=SC2034,SC2154  # the variables of tests/support/ready_steps.sh
# The lab's ssh hosts and its container share $scratch with the test.
target_options="{ backups = '$scratch/backups' }"

over_ssh() {
  place="require('ssh').connect { host = '127.9.0.1', port = $LAB_SSH_PORT, user = '$LAB_SSH_KEY_USER',
    key = '$LAB_SSH_KEY', known_hosts = '$LAB_SSH_KNOWN_HOSTS', as_user = 'root' }"
}

in_container() {
  docker -H "unix://$LAB_DOCKER_SOCKET" run -d --name box -v "$scratch:$scratch" "$LAB_DOCKER_IMAGE" sleep 3000 >/dev/null
  place="require('docker').connect('unix://$LAB_DOCKER_SOCKET'):container('box')"
}
