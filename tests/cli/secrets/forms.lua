-- Secrets in the forms that configuration files have. Each @@ stands for one.
local forms = {}

--- The name or the syntax says that it is a secret, whatever the value.
forms.named = {
  "password: @@", "password = @@", "PASSWORD=@@", 'db.passwd: "@@"', "export DB_PASS='@@'", "pwd=@@",
  "requirepass @@", "  auth_pass @@", "bindpw @@", "rootpw\t@@", "psk=@@", "masterauth @@",
  "rocommunity @@ 10.0.0.0/8", "com2sec local localhost @@", "snmp-server community @@ RO",
  "# password = @@", "#requirepass @@", "bind password = @@", "PASSWORD_OF_ADMIN=@@", "bak1Password2: @@",
  "密码=@@", "ENV API_TOKEN @@", "set $db_password @@;", "  - MYSQL_ROOT_PASSWORD=@@", ":password => '@@',",
  '{"user":"a","token":"@@","port":1}', '{"body":"{\\"psk\\":\\"@@\\"}"}', "{ user: a, password: @@ }",
  "Server=db;Pwd=@@;", "host=db password=@@", "//npm.example/:_authToken=@@",
  "<password>@@</password>", "<password><![CDATA[@@]]></password>", '<user name="a" password="@@" roles="b"/>',
  '<property name="password">@@</property>', '<add key="apiKey" value="@@"/>',
  "<name>fs.secret</name><value>@@</value>", "<name>db.password</name>\n<value>@@</value>",
  "define('DB_PASSWORD', '@@');", "$cfg['Servers'][1]['password'] = '@@';", 'secret "@@";', ': PSK "@@"',
  "- name: DB_PASSWORD\n  value: @@", "secret: |\n  @@\nport: 1", "password:\n  @@\nport: 1",
  "passwords:\n- @@\nport: 1", "credentials:\n  username: bob\n  bob: @@\nport: 1",
  '"credentials": {\n  "db": "@@"\n}', "<credentials>\n  <db>@@</db>\n</credentials>",
  "[passwords]\nbob = @@\n[server]\nport = web", 'PASSWORDS="\n@@"', "token => <<END\n@@\nEND",
  "user,password,role\nbob,@@,admin\n", "kind: Secret\nstringData:\n  bob: @@\ntype: Opaque",
  "machine db login app password @@", "  user admin insecure-password @@", "  stats auth admin:@@",
  "user alice on >@@ ~* +get", "db:5432:*:app:@@", "url = mysql://app:@@@db/shop", "dsn = root:@@@tcp(db1)/app",
  "connect scott/@@@prod", "CREATE USER a IDENTIFIED BY '@@';", "Authorization: Bearer @@",
  "0 5 * * * mysqldump -p@@ shop", "curl -u bob:@@ http://web", "redis-cli -h db -a @@ ping", "app --bindpw @@",
  "rootpwmodpw @@", "# sentinel auth-pass primary @@", "sentinel sentinel-pass @@",
  "ldap_default_authtok = @@", 'Environment="DB_PASSWORD=@@"',
  "<property><name>db.password</name>\n<description>x</description>\n<value>@@</value></property>",
  "<property>\n<value>\n@@\n</value>\n<name>db.password</name>\n</property>",
  '<add key="DbPassword"\n value="@@"/>', '<add value="@@" key="DbPassword"/>',
  "- value: @@\n  name: DB_PASSWORD\n- value: web\n  name: HOST", "- value: |\n    @@\n  name: DB_PASSWORD",
  "- name: DB_PASSWORD\n  type: text\n  value: @@", '{"value": "@@", "name": "DB_PASSWORD"}',
  'env {\n  name = "db_password"\n  type = "text"\n  value = "@@"\n}',
  'secrets = [ # of the site\n  "@@"\n]',
  'Server {\n  org.apache.zookeeper.server.auth.DigestLoginModule required\n  user_admin="@@";\n};', '"shop" "@@"',
  "url=jdbc:oracle:thin:scott/@@@//db1:1521/shop",
}

--- Commands, as lists of words.
forms.commands = {
  { "psql", "-c", "ALTER USER shop WITH PASSWORD '@@'" }, { "curl", "-H", "X-Auth-Token: @@", "web" },
  { "curl", "--header", "PRIVATE-TOKEN: @@", "web" }, { "openssl", "pkcs12", "-passout", "pass:@@" },
  { "keytool", "-list", "-storepass", "@@" }, { "mysqladmin", "-h", "db", "password", "@@" },
  { "redis-cli", "-a", "@@", "ping" }, { "redis-cli", "config", "set", "requirepass", "@@" },
  { "sshpass", "-p", "@@", "ssh", "-p", "2222", "web" }, { "/opt/sshpass", "-p@@", "ssh" },
  { "etcdctl", "--user", "root:@@", "get", "a" }, { "etcdctl", "--user=root:@@" }, { "ldapsearch", "-x", "-w", "@@" },
  { "docker", "login", "-p", "@@" }, { "rabbitmqctl", "add_user", "shop", "@@" }, { "mysql", "-p@@" },
  { "htpasswd", "-b", "/etc/users", "bob", "@@" }, { "sudo", "/usr/bin/htpasswd", "-nbBC", "10", "bob", "@@" },
  { "usermod", "-p", "$6$salt$@@", "bob" }, { "useradd", "-mp", "@@", "bob" }, { "slappasswd", "-s", "@@" },
  { "openssl", "passwd", "-6", "-salt", "abc", "@@" }, { "mosquitto_passwd", "-b", "users", "bob", "@@" },
  { "sh", "-c", "echo bob:@@ | sudo chpasswd" }, { "sh", "-c", "echo '@@' | passwd --stdin bob" },
  { "sqlline", "jdbc:oracle:thin:scott/@@@db1:1521:shop" },
  { "echo", "-----BEGIN PRIVATE KEY-----\n@@AAAA\n-----END PRIVATE KEY-----" },
}

--- A text, and how it is shown. In doubt, a value reaches to the end of its line or to the enclosing quote or brace.
forms.doubtful = {
  { "password: Tr0ub;Vq0=3", "password: ***" }, { "DB_PASSWORD=ab,Vq0=x", "DB_PASSWORD=***" },
  { "password = abc #Vq0", "password = ***" }, { "masterauth abc # Vq0", "masterauth ***" },
  { 'password: "abc" # was Vq0', 'password: "***" ***' }, { 'export DB_PASS="a b"Vq0', 'export DB_PASS="***"***' },
  { 'Environment="DB_PASSWORD=my Vq0" "A=b"', 'Environment="DB_PASSWORD=***" "A=b"' },
  { 'Environment="DB_PASSWORD=no Vq0"', 'Environment="DB_PASSWORD=***"' },
  { "{user: app, password: two Vq0}", "{user: app, password: ***}" },
  { "Server=db;Pwd=a;Vq0=b", "Server=db;Pwd=***" }, { "host=db password=a Vq0=b", "host=db password=***" },
  { "# password: two Vq0", "# password: ***" }, { "db password: two Vq0", "db password: ***" },
  { "password: $uperman", "password: ***" }, { "requirepass [Vq0", "requirepass ***" },
  { "password: ***Vq0", "password: ***" }, { "password==Vq0", "password=***" },
  { "password = /abc/Vq0", "password = ***" }, { "/srv/app/password=Vq0", "/srv/app/password=***" },
  { '{"password": {"value": "Vq0"}}', '{"password": {***}}' },
  { 'secrets = ["a",\n  "b]", "Vq0"]\nport = 1', 'secrets = [***\n  "***", "***"]\nport = 1' },
  { "- value: abc #Vq0\n  name: DB_PASSWORD", "- value: ***\n  name: DB_PASSWORD" },
  { "passwords:\n  bob: $uperman #Vq0", "passwords:\n  bob: ***" },
  { "ADMIN_PASSWORD_PROD=48213", "ADMIN_PASSWORD_PROD=***" }, { "key = batterystaple", "key = ***" },
  { "password: {{ a }}Vq0", "password: ***" }, { "password> Vq0", "password> ***" }, { "token: 4821", "token: ***" },
  { '"auth": "dXNlcjpwYXNz"', '"auth": "***"' },
}

--- Only the value shows that it is a secret.
forms.by_value = {
  ["root:@@:19000:0:"] = "$6$salt$Vq0abcdefghijklmnop./", ["bob:@@"] = "$apr1$salt$Vq0abcdef",
  ["remote = @@"] = "ghp_Vq0abcdefghijklmnop", ["x = @@"] = "Vq0$kL9q", ["define('AUTH_SALT', '@@');"] = "Vq0abcdefg",
  ["# the passwords of the databases\ndb1 @@\n"] = "Vq0abcdefg", ["neighbor 10.0.0.1 password @@"] = "Vq0abcdefg",
}

--- They mention secrets, and have none.
forms.harmless = {
  "# /etc/shells: valid login shells\n/bin/sh\n/usr/bin/zsh", "PasswordAuthentication no", "PermitEmptyPasswords no",
  "password_encryption = scram-sha-256", "PASSWORD_FILE=/run/secrets/db", "ssl_certificate_key /etc/ssl/web.key;",
  "proxy_pass http://app;", "key_buffer_size = 16M", "password required pam_unix.so try_first_pass",
  "passwd: files systemd", "PASS_MAX_DAYS 99999", "password: ${DB_PASSWORD}", "password: {{ db_password }}",
  "key: kubernetes.io/hostname", "password [success=1 default=ignore] pam_unix.so use_authtok", "password: no # x",
  "auth_type PASS", "token: 3000", "# The password is read from the file below", "# Password: the one of the admin",
  "secrets:\n  - db-password\n", "secret:\n  secretName: web-tls", "%admin ALL=(ALL) NOPASSWD: ALL", "PWD=/root",
  "grep -e '-----BEGIN PRIVATE KEY-----' \"$file\"", "root:x:0:0:root:/root:/bin/bash", "Subsystem sftp internal-sftp",
  "sha256 = " .. ("0123456789abcdef"):rep(4), "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIB0bQm9ndXMga2V5IDEyMzQ1 a@b",
  "redis-cli ping && ls -a /srv", "docker run --name mongo -p 27017:27017 mongo", "sshpass -e ssh -p 2222 web",
  "echo $PASS | chpasswd", "echo bob | grep -f - /etc/passwd", "echo 1 | sudo -n tee a",
  "openssl rsa -passin env:KEY_PASS", 'user_agent="shop"', "X-Request-Id: 17",
  "id = 0b6c7a52-4d0e-4b5e-9d5c-2f6f0f1e2d3c", "image: library/nginx@sha256:" .. ("0123456789abcdef"):rep(4),
  "Source: pg_ctlcluster/postgresql@.service",
}

--- A long line that repeats one of these makes the classifier begin many matches.
forms.unfinished = { "password ", "key=", "<password ", "pass: '", "a", " ", "a/", "token={{", "user a ",
  'psk=["', 'name="pwd" ', "mongo -", "key x ", "-----BEGIN PRIVATE KEY-----", "a:", "@", "key:",
  "<value>", "{value:", "<a value=", 'pwd="a" ', "'pwd=a' " }

return forms
