# The packages of nginx and cron, for a first installation on a machine. Nothing runs.

group_summary() { echo "the .deb files of nginx and cron, in \$LAB_NGINX_PACKAGES"; }
group_after() { :; }
group_artefacts() { echo nginx-packages; }
group_up() { publish LAB_NGINX_PACKAGES "$(artefact nginx-packages)"; }
