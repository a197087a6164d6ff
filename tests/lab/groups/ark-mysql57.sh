# The Ark site with all its databases on MySQL 5.7. The group `ark` does the work: it sees this group's artefact, which a
# lab takes before it starts any group.

# shellcheck source=../lib/conda.sh
source "$LAB_SOURCE/lib/conda.sh"

group_summary() { echo "the databases of the Ark site are MySQL 5.7"; }
group_after() { echo ark; }
group_artefacts() { echo ark-mysql57 conda-mysql57 mysql57-datadir; }
group_obstacle() { conda_obstacle conda-mysql57; }

group_up() {
  grep -q '^LAB_ARK_DATABASE=mysql$' "$LAB_DIR/env.d/ark" || die "the Ark site is up with MariaDB; end this lab first (lab down)"
}
