# Debian's Redis and PostgreSQL on data1 of the Tianqing site, in place of the servers that only listen.

# shellcheck source=../lib/suite.sh
source "$LAB_SOURCE/lib/suite.sh"

group_summary() { echo "Redis and PostgreSQL on data1 of the Tianqing site"; }
group_after() { echo tianqing; }
group_artefacts() { echo suite-bookworm-databases; }
group_obstacle() { suite_obstacle suite-bookworm-databases; }

# install-site uses the programs from now on, also when the group tianqing is mended.
group_up() {
  # shellcheck source=../lib/machines.sh
  source "$LAB_SOURCE/lib/machines.sh"
  # shellcheck source=../tianqing/site.sh
  source "$LAB_SOURCE/tianqing/site.sh"
  # shellcheck source=../tianqing/machines.sh
  source "$LAB_SOURCE/tianqing/machines.sh"
  tar -C "$(artefact suite-bookworm-databases)" -c usr/bin usr/lib usr/share/postgresql |
    on_machine data1 sh -c 'mkdir /opt/databases && tar -C /opt/databases -x'
  install_site data1
}
