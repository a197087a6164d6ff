# Kubernetes in the default version: the group `k8s34` or `k8s20`.

# shellcheck source=../k8s/version.sh
source "$LAB_SOURCE/k8s/version.sh"
# shellcheck source=k8s34.sh
source "$LAB_SOURCE/groups/$(k8s_group_of_lab).sh"
