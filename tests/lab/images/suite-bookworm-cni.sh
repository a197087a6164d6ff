# The programs with which containerd gives a pod its network.

# shellcheck source=../lib/suite.sh
source "$LAB_SOURCE/lib/suite.sh"
inputs() { suite_inputs; }
make_it() { unpack_suite "$1" bookworm containernetworking-plugins; }
