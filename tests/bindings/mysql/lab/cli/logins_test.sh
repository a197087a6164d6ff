#!/usr/bin/env bash
# opshost gets in where the mysql client does: TLS by default, option files, login paths, the cleartext plugin.
# opshost: any version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/bindings/mysql/lab/logins.sh"

PASSWORD='lab "pass" #1'
new_account() {
  fill "$1"
  as_root "$1" "DROP USER IF EXISTS fresh@'%'; CREATE USER fresh@'%' IDENTIFIED BY '$PASSWORD' ${2:-};
    GRANT ALL ON logins.* TO fresh@'%'"
}
# client OPTION...: "tls" or "plain", as the server's own client connects.
client() { mysql "$@" --batch --skip-column-names --execute "SHOW STATUS LIKE 'Ssl_cipher'" 2>/dev/null | awk '{ print $2 ? "tls" : "plain" }'; }
LOGIN="user = 'fresh', password = '$PASSWORD'" version=$(as_root "$LAB_MYSQL_TLS_SOCKET" 'SELECT VERSION()')
failed_handshakes() { as_root "$LAB_MYSQL_TLS_SOCKET" "SHOW GLOBAL STATUS LIKE 'Aborted_connects'" | cut -f2; }

new_account "$LAB_MYSQL_PRIMARY_SOCKET"
gets_in "a server without TLS" "fresh@% plain 7" "port = $LAB_MYSQL_PRIMARY_PORT, get_server_public_key = true, $LOGIN"
option_file user=fresh "password='$PASSWORD'" ssl-mode=REQUIRED
# MariaDB's client would continue without TLS.
PATH=/usr/bin:/bin run eval "require('mysql').restore(require('mysql').connect { defaults_file = 'options.cnf',
  port = $LAB_MYSQL_PRIMARY_PORT, database = 'logins' }, 'dump.sql.gz')"
mentions "no encrypted connection: the server does not offer TLS; no password was sent"

new_account "$LAB_MYSQL_TLS_SOCKET"
TLS="port = $LAB_MYSQL_TLS_PORT"
if [[ $version == 5.7.* ]]; then
  gets_in "a server with only TLS 1.1" "fresh@% plain 7" "$TLS, $LOGIN"
  is_refused "a TLS setting never falls back" "the server's TLS is too old" "$TLS, defaults_file = 'options.cnf'"
  before=$(failed_handshakes)
  run eval "local db = require('mysql').connect { $TLS, $LOGIN }
    for _ = 1, 3 do db:session(function(session) session:query 'SELECT 1' end) end"
  exits 0 "three connections of one handle"
  same "failed handshakes" $((before + 1)) "$(failed_handshakes)"
  finish
  exit
fi

if [[ $version != *MariaDB* ]]; then
  is_refused "the server's cache is cold" "the connection is not encrypted" "$TLS, $LOGIN, tls = false"
fi
gets_in "a new account, without any setting" "fresh@% tls 7" "$TLS, $LOGIN"
same "the mysql client" tls "$(client --no-defaults -h127.0.0.1 -P"$LAB_MYSQL_TLS_PORT" -ufresh -p"$PASSWORD")"
gets_in "tls = false" "fresh@% plain 7" "$TLS, $LOGIN, tls = false"
gets_in "a socket needs no TLS" "fresh@% plain 7" "socket = '$LAB_MYSQL_TLS_SOCKET', $LOGIN"

new_account "$LAB_MYSQL_TLS_SOCKET" "REQUIRE SSL"
gets_in "ssl-mode=REQUIRED" "fresh@% tls 7" "$TLS, defaults_file = 'options.cnf'"
# The system's certificates are not read for a connection that does not verify.
mkfifo never-read.pem
SSL_CERT_FILE=$PWD/never-read.pem run eval "print(require('mysql').connect { $TLS, $LOGIN }:alive())"
prints true
is_refused "a verifying connection after an unverified one" "no encrypted connection" \
  "$TLS, $LOGIN, tls = mysql.connect({ $TLS, $LOGIN }):alive() and { ca = '$LAB_MYSQL_OTHER_CA' }"

# The clients compare the certificate only with their host, so these logins go through the relay.
gets_in "server_name" "fresh@% tls 7" "$TLS, $LOGIN, tls = { ca = '$LAB_MYSQL_CA', server_name = 'localhost' }"
restore_with() { run eval "require('mysql').restore(require('mysql').connect { database = 'logins', $1 }, 'dump.sql.gz')"; }
restore_with "$TLS, $LOGIN, tls = { ca = '$LAB_MYSQL_CA', server_name = 'other.example' }"
mentions "ERROR 2026 (HY000): no verified TLS connection"
restore_with "port = $LAB_MYSQL_PRIMARY_PORT, $LOGIN, tls = { ca = '$LAB_MYSQL_CA', server_name = 'localhost' }"
mentions "no verified TLS connection: the server does not offer TLS"
# The certificate lacks this spelling of the address.
PATH=/usr/bin:/bin restore_with "$TLS, $LOGIN, host = '127.1', tls = { ca = '$LAB_MYSQL_CA', verify_identity = false }"
exits 0 "MariaDB's client, with the CA alone"
PATH=/usr/bin:/bin restore_with "$TLS, $LOGIN, tls = { ca = '$LAB_MYSQL_OTHER_CA', verify_identity = false }"
mentions "certificate verify failed"
same "what the relay leaves" "" "$(find "$TMPDIR" -name 'opshost-relay.*')"

if [[ $version == *MariaDB* ]]; then
  finish
  exit
fi

# Without a terminal the editor reads the password from stdin.
setsid -w mysql_config_editor set --login-path=prod --user=fresh --password --host=127.0.0.1 --port="$LAB_MYSQL_TLS_PORT" <<<"$PASSWORD" &>/dev/null
mysql_config_editor set --login-path=other --user=nobody --port=1
same "the mysql client with the login path" tls "$(client --login-path=prod)"
gets_in "a login path" "fresh@% tls 7" "login_path = 'prod'"
echo "db1 address=127.0.0.1 mysql_login_path=prod" >hosts.ini
gets_in "a login path of the inventory" "fresh@% tls 7" "host = 'db1'" "" --inventory hosts.ini
is_refused "a login path that is missing" 'has no login path "prdo"; did you mean "prod"?' "login_path = 'prdo'"
MYSQL_TEST_LOGIN_FILE=$PWD/default.cnf setsid -w mysql_config_editor set --user=fresh --password <<<"$PASSWORD" &>/dev/null
gets_in "a login file as the option file" "fresh@% tls 7" "$TLS, defaults_file = 'default.cnf'"
truncate --size=-5 default.cnf
is_refused "a truncated login file" "is a login file that is damaged or truncated" "$TLS, defaults_file = 'default.cnf'"
chmod 0644 ~/.mylogin.cnf
is_refused "a login file that others can read" "chmod 0600" "login_path = 'prod'"
rm ~/.mylogin.cnf

# MySQL's community server has no method that needs the cleartext plugin; PAM of MariaDB has.
fill "$LAB_MYSQL_OLDER_SOCKET"
as_root "$LAB_MYSQL_OLDER_SOCKET" "CREATE OR REPLACE USER \`$LAB_MYSQL_PAM_USER\`@'%' IDENTIFIED VIA pam USING 'other';
  GRANT ALL ON logins.* TO \`$LAB_MYSQL_PAM_USER\`@'%'"
option_file host=127.0.0.1 "port=$LAB_MYSQL_OLDER_PORT" "user=$LAB_MYSQL_PAM_USER" "password=$LAB_MYSQL_PASSWORD"
same "the mysql client without the plugin" "" "$(client --defaults-file=options.cnf)"
same "the mysql client with it" tls "$(client --defaults-file=options.cnf --enable-cleartext-plugin)"
is_refused "the default TLS does not enable it" "its certificate was not verified" "defaults_file = 'options.cnf'"
gets_in "verified TLS" "$LAB_MYSQL_PAM_USER@% tls 7" "defaults_file = 'options.cnf', tls = { ca = '$LAB_MYSQL_CA' }"
gets_in "verified by the relay" "$LAB_MYSQL_PAM_USER@% tls 7" \
  "defaults_file = 'options.cnf', tls = { ca = '$LAB_MYSQL_CA', server_name = 'localhost' }"
UNVERIFIED="defaults_file = 'options.cnf', tls = { verify = false }"
run eval "print(require('mysql').connect { $UNVERIFIED }:alive())"
prints true
mentions "the password was sent in plain text to a server whose certificate was not verified"
is_refused "verify = false does not enable it in the clients" "may send only to a verified server" "$UNVERIFIED"
gets_in "the option ca does" "$LAB_MYSQL_PAM_USER@% tls 7" "$UNVERIFIED" "ca = '$LAB_MYSQL_CA'"
finish
