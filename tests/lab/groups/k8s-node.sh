# A node for the group `k8s` that runs pods: the group `k8s34-node` or `k8s20-node`.

# shellcheck source=../k8s/version.sh
source "$LAB_SOURCE/k8s/version.sh"
# shellcheck source=k8s34-node.sh
source "$LAB_SOURCE/groups/$(k8s_group_of_lab)-node.sh"

group_after() { echo docker k8s; }
