# The group `zoo` with ZooKeeper 3.4.13 as the old release.

# shellcheck source=zoo.sh
source "$LAB_SOURCE/groups/zoo.sh"
# shellcheck source=../lib/suite.sh
source "$LAB_SOURCE/lib/suite.sh"

ZOO_OLD="suite-bullseye-zookeeper"
group_summary() { echo "as the group zoo, with ZooKeeper 3.4.13 as the old release"; }
group_obstacle() { suite_obstacle "$ZOO_OLD"; }
