# What a bare Ark site needs besides the machines' own packages: an image registry, and a service that sets the clock.

# shellcheck source=../lib/suite.sh
source "$LAB_SOURCE/lib/suite.sh"
inputs() { suite_inputs; }
make_it() { unpack_suite "$1" bookworm docker-registry chrony; }
