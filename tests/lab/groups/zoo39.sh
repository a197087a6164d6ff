# The group `zoo` with ZooKeeper 3.9 as the new release.

# shellcheck source=zoo.sh
source "$LAB_SOURCE/groups/zoo.sh"
# shellcheck source=../lib/suite.sh
source "$LAB_SOURCE/lib/suite.sh"

ZOO_NEW="suite-forky-zookeeper"
group_summary() { echo "as the group zoo, with ZooKeeper 3.9 as the new release"; }
group_obstacle() { suite_obstacle "$ZOO_NEW"; }
