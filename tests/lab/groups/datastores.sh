# The packages of Redis and PostgreSQL. Tests install them on a machine, so the shared image stays small. Nothing runs.

group_summary() { echo "the .deb files of Redis and PostgreSQL, in \$LAB_DATASTORE_PACKAGES"; }
group_after() { :; }
group_artefacts() { echo datastore-packages; }
group_up() { publish LAB_DATASTORE_PACKAGES "$(artefact datastore-packages)"; }
