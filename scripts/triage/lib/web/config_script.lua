-- The command that finds the web servers of a host, and prints the directives that servers.lua needs, with tabs between
-- their words. Other directives stay on the host, because they may hold passwords.
--
-- It reads the files itself. `nginx -T` would create log files and query name servers, and fails after a bad edit.

local AWK = [=[
 function is_plain(path) { return path ~ /^[]A-Za-z0-9_.\/*?@:+,=[-]+$/ }
 function exists(file,   line, found) { found = (getline line < file) >= 0; close(file); return found }
 function folder(path) { sub(/\/[^\/]*$/, "", path); return path }
 function below(root, path) { return path ~ /^\// ? path : root "/" path }
 function option(name,   i) { for (i = 2; i < argc; i++) if (argv[i] == name) return argv[i + 1] }
# Reads the files of a pattern. For a folder it reads the files that match `inside`.
 function include(pattern, inside, depth,   command, file, found, count, i) {
  if (depth > 8 || ++includes > 5000) { print "unread", pattern; return }
  if (!is_plain(pattern) || inside == "" && pattern !~ /[*?[]/) { parse(pattern, depth); return }
  command = "for f in " pattern (inside == "" ? "" : " " pattern "/" inside) "; do [ ! -f \"$f\" ] || echo \"$f\"; done"
  while ((command | getline file) > 0) found[++count] = file
  close(command)
  if (!count && (depth == 0 || folder(pattern) !~ /[*?[]/ &&
      system("d=" folder(pattern) "; [ -r $d ] || [ ! -e $d ]"))) print "unread", pattern
  for (i = 1; i <= count; i++) parse(found[i], depth)
}
 function parse(file, depth,   line, status, state) {
  state["words"] = state["quote"] = ""
  while ((status = (getline line < file)) > 0 && ++lines <= 200000) {
    if (product == "nginx") nginx(line, state, depth)
    else if (product == "haproxy") haproxy(line)
    else if (product == "apache") apache(line, depth)
    else if (product == "caddy") caddy(line)
    else traefik(line)
  }
  close(file)
  if (status) print "unread", file
}
 function nginx(line, state, depth,   first, word) {
  while (line != "") {
    if (state["quote"] != "") {
      if (!match(line, "^([^\\\\" state["quote"] "]|\\\\.)*" state["quote"])) return
      state["words"] = state["words"] substr(line, 1, RLENGTH - 1) "\t"; state["quote"] = ""
      line = substr(line, RLENGTH + 1)
    }
    sub(/^[ \t\r]+/, "", line)
    first = substr(line, 1, 1)
    if (first == "" || first == "#") return
    if (first !~ /["';{}]/) {
      match(line, /^([$][{][^}]*[}]|[^ \t\r;{])+/)
      state["words"] = state["words"] substr(line, 1, RLENGTH) "\t"; line = substr(line, RLENGTH + 1)
      continue
    }
    line = substr(line, 2)
    if (first ~ /["']/) { state["quote"] = first; continue }
    split(state["words"], word, "\t")
    if (first == "}") { print "}"; level-- }
    else if (first == "{") print "{", (block[++level] = word[1]) ~ /^(location|upstream)$/ ? state["words"] : word[1]
    else if (block[level] ~ /^(map|geo|types)$/) first = ""
    else if (word[1] == "include") include(below(root, word[2]), "", depth + 1)
    else if (word[1] ~ /^(listen|server_name|server|internal)$/) print state["words"]
    else if (word[1] ~ /^(return|error_log|ssl|ssl_(certificate|reject_handshake)|(proxy|fastcgi|uwsgi|scgi)_pass)$/) {
      sub(/[?].*/, "", word[2])
      print word[1], word[2]
    }
    state["words"] = ""
  }
}
 function haproxy(line,   word, count, i, text) {
  sub(/(^|[ \t])#.*/, "", line); gsub(/["'\r]/, "", line)
  count = split(line, word, " ")
  if (word[1] == "stats" && word[2] == "socket") {
    sub(/^unix@/, "", word[3])
    if (socket == "" && word[3] ~ /^\// && is_plain(word[3])) socket = word[3]
    print "other", word[3]
  } else if (word[1] == "peer") print "other", word[3]
  else if (word[1] ~ /^(server|server-template)$/) print word[1], word[2], word[3]
  else if (word[1] ~ /^(http-check|option)$/) {
    if (match(line, /[Hh]ost:?[\\ \t]+[A-Za-z0-9.-]+/)) {
      text = substr(line, RSTART, RLENGTH); sub(/.*[\\ \t]/, "", text); print "checked", text
    }
  } else if (word[1] ~ /^(global|defaults|frontend|backend|listen|peers|ring|log-forward|resolvers|userlist)$/ ||
      word[1] ~ /^(mode|bind|disabled|default_backend|use_backend|acl|\.if)$/) {
    # Only the values of conditions on the host and the path are kept: others may be tokens.
    for (i = 1; i <= count; i++) {
      text = text word[i] "\t"
      if ((word[1] == "acl" && i == 3 || word[i - 1] == "{") && tolower(word[i]) !~ /\(host\)|sni|^path/)
        while (i < count && word[i + 1] != "}") i++
    }
    print text
  }
}
 function apache(line, depth,   word, name) {
  gsub(/[">\r]/, "", line)
  split(line, word, " "); name = tolower(word[1])
  if (name == "serverroot") root = word[2]
  else if (name ~ /^include(optional)?$/) { sub(/\/$/, "", word[2]); include(below(root, word[2]), "*", depth + 1) }
  else if (name == "errorlog") print name, word[2] ~ /^[$|]|^syslog/ ? word[2] : below(root, word[2])
  else if (name ~ /^(listen|<\/?(virtualhost|location)|server(name|alias)|ssl(engine|certificatefile)|proxypass)$/) {
    sub(/\/\/[^\/]*@/, "//", word[2]); sub(/\/\/[^\/]*@/, "//", word[3])
    print name, word[2], word[3]
  }
}
 function caddy(line,   word) {
  sub(/(^|[ \t])#.*/, "", line)
  split(line, word, " ")
  if (word[1] == "import" && word[2] ~ /[\/*.]/) { if (!importing++) include(below(root, word[2]), "", 1); importing-- }
  else if (word[1] == "reverse_proxy") print word[1], word[2], word[3]
  else if (line ~ /^[^ \t({}]/ && word[1] ~ /[.:]|^localhost/) { gsub(/[ \t,{]+/, "\t", line); print "site", line }
}
 function traefik(line) {
  if (line !~ /^[ \t]*#/ && match(line, /Host\(`[^`]+/)) print "site", substr(line, RSTART + 6, RLENGTH - 6)
}
 function has_loopback6(   file, line, found) {
  for (file = "/proc/net/if_inet6"; !found && (getline line < file) > 0;) found = line ~ /^0+1 /
  close(file)
  return found + 0
}
 function read_nginx(   file, prefix, i) {
  for (i = 1; i < argc && argv[i] != "process"; i++) continue
  prefix = option("-p")
  if (prefix == "") prefix = folder(folder(argv[i + 1]))
  file = option("-c")
  if (file != "") file = below(prefix, file)
  else if (!exists(file = prefix "/conf/nginx.conf") && !exists(file = prefix "/nginx/conf/nginx.conf"))
    file = "/etc/nginx/nginx.conf"
  root = folder(file); level = 0
  parse(file, 0)
}
 function read_haproxy(pid,   i, command, line, column, field, count) {
  socket = ""
  for (i = 2; i < argc; i++) if (argv[i] == "-f") include(below("/proc/" pid "/cwd", argv[i + 1]), "*.cfg", 0)
  if (socket == "") return
  print "socket", socket
  command = "sh -c \"$SHOW_STAT\" sh " socket " 2>/dev/null"
  while ((command | getline line) > 0 && ++count <= 5000) {
    if (sub(/^# /, "", line)) { for (i = split(line, field, ","); i > 0; i--) column[field[i]] = i; continue }
    while (match(line, /"[^"]*"/)) {
      i = substr(line, RSTART + 1, RLENGTH - 2); gsub(/,/, ";", i)
      line = substr(line, 1, RSTART - 1) i substr(line, RSTART + RLENGTH)
    }
    if (split(line, field, ",") > 30)
      print "stat", field[1], field[2], field[column["status"]], field[column["lastchg"]], field[column["addr"]],
        field[column["check_status"]], field[column["check_code"]], field[column["check_desc"]],
        field[column["last_chk"]]
  }
  close(command)
  if (count > 5000) print "unread", socket
}
 function read_server(pid,   command, line, file, i) {
  command = "tr '\\0' ' ' </proc/" pid "/cmdline"
  command | getline line
  close(command)
  if (line == "" || known[line]++ || ++servers > 8 || line ~ /^nginx: (worker|cache)/) return
  argc = split(line, argv, " ")
  product = name[pid] ~ /^(apache2|httpd)/ ? "apache" : name[pid] == "openresty" ? "nginx" : name[pid]
  print "product", product, name[pid], has_loopback6()
  if (product == "nginx") read_nginx()
  else if (product == "haproxy") read_haproxy(pid)
  else if (product == "apache") {
    root = option("-d")
    if (root == "") root = exists("/etc/httpd/conf/httpd.conf") ? "/etc/httpd" : "/etc/apache2"
    file = option("-f")
    if (file == "" && !exists(root "/" (file = "apache2.conf")) && !exists(root "/" (file = "httpd.conf")))
      file = "conf/httpd.conf"
    parse(below(root, file), 0)
  } else if (product == "caddy") {
    file = option("--config") == "" ? "/etc/caddy/Caddyfile" : below("/proc/" pid "/cwd", option("--config"))
    root = folder(file)
    parse(file, 0)
  } else if (product == "traefik") include("/etc/traefik/*", "*", 1)
  else if (product == "varnishd") for (i = 2; i < argc; i++) if (argv[i] == "-a") print "listen", argv[i + 1]
}
BEGIN { OFS = "\t" }
{ pid = substr($1, 7) + 0 }
$1 ~ /Name:$/ { name[pid] = $2; order[++processes] = pid }
$1 ~ /PPid:$/ { parent[pid] = $2 }
$1 ~ /NSpid:$/ && NF > 2 { in_container[pid] = 1 }
END {
  for (n = 1; n <= processes; n++)
    if (!((pid = order[n]) in in_container) && !(parent[pid] in name)) read_server(pid)
  print "end"
}]=]

-- $1 is the socket. `show stat` only reads, and needs no more than the level "user".
local SHOW_STAT = [=[
has() { command -v "$1" >/dev/null; }
limit=; has timeout && limit="timeout $STAT_LIMIT"
if has socat; then echo 'show stat' | $limit socat -t "$STAT_LIMIT" - "UNIX-CONNECT:$1"
elif has perl; then $limit perl -MSocket -e 'socket(S, AF_UNIX, SOCK_STREAM, 0);
  connect(S, sockaddr_un($ARGV[0])) or exit; syswrite(S, "show stat\n"); print while <S>' "$1"
elif has python3; then $limit python3 -ISc 'import socket, sys
s = socket.socket(socket.AF_UNIX); s.connect(sys.argv[1]); s.send(b"show stat\n"); print(s.makefile().read())' "$1"
else echo 'show stat' | $limit nc -U "$1"; fi]=]

local SHELL = [=[
export LC_ALL=C SHOW_STAT="$2" STAT_LIMIT="$3"
files=
for file in $(grep -slxE "$4" /proc/[0-9]*/comm); do files="$files ${file%comm}status"; done
grep -sHE '^(Name|PPid|NSpid):' /dev/null $files | awk "$1"]=]

---@param processes string[]  the names of the servers' processes
---@param seconds integer  how long HAProxy's socket may take
---@return string[]
return function(processes, seconds)
  return { "sh", "-c", SHELL, "opshost-triage", AWK, SHOW_STAT, tostring(seconds), table.concat(processes, "|") }
end
