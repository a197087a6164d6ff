# shellcheck shell=bash
# Sourced after site.sh by the tests of the platform, the backup programs and the listeners.

# A person has looked at the backup tasks.
echo '{ "backup tasks": "none" }' >answers.json

# page: the title of the platform's page.
page() { curl -s --max-time 5 "http://$LAB_HOTDB4:3324/" | sed -n 's|.*<title>\(.*\)</title>.*|\1|p'; }
# connected_backup_programs: their addresses, as the platform's page has them.
connected_backup_programs() { curl -s --max-time 5 "http://$LAB_HOTDB4:3324/" | grep -o '<li>[^<]*' | cut -c 5- | paste -sd ' '; }
all_backup_programs() { [[ $(connected_backup_programs) == "$LAB_HOTDB3 $LAB_HOTDB4" ]]; }
# platform_database: what the platform's database holds.
platform_database() { on hotdb1 'mariadb-dump --skip-comments --databases hotdb_cloud_config' | sha256sum; }
# folders HOST PROGRAM: the program's folders there.
folders() { on "$1" "cd /usr/local/hotdb && ls -d $2*" | paste -sd ' '; }
# processes HOST: what the user hotdb runs there. A restart gives it other pids.
processes() { on "$1" 'pgrep -u hotdb -a -x java' | sort; }

# no_backup HOST: whether no backup runs there.
no_backup() { ! on "$1" pgrep -x mysqldump >/dev/null; }
