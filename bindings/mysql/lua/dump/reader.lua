-- Shell functions that read a dump where it is, as a stream.

-- `read_dump FILE` sets $facts to lines of the form "NAME VALUE", and `fact NAME` prints the values:
--
--   complete yes              the dump ends with mysqldump's last line
--   damaged yes               it could not be unpacked to its end
--   crlf yes                  mysqldump's lines end with CR LF
--   lines N, tables N
--   generated TABLE.COLUMN    it has values for a generated column; a mysqldump of another product writes them
--   missing TABLE.COLUMN      it has no values for a stored column; an older mysqldump leaves them out
--   database NAME             of each USE
--   foreign LINE NAME         the first statement for another database than $only_database, or trigger outside of
--                             the current one, which is $database at first
--   position PRODUCT GTIDS    also from a comment; `late yes`: it comes after the tables; `history GTIDS`
--   unlogged yes              it switches the binary log off
--   setting NAME = 'VALUE'    the collations and SQL modes that it needs
--   definer USER@HOST
--   program yes               it has a trigger or a stored function
--   longest BYTES LINE        of the lines with rows
--   reached COUNT TABLE       with $stop_at: the last table that begins before that line, and its number
return [==[
fact() { printf '%s\n' "$facts" | sed -n "s/^$1 //p"; }
format_of() {
  case $(od -An -tx1 -N6 <"$1" | tr -d ' \n') in
    1f8b*) echo gzip ;;
    28b52ffd* | 5?2a4d18*) echo zstd ;;
    fd377a585a00) echo xz ;;
    425a68*) echo bzip2 ;;
    04224d18*) echo lz4 ;;
    504b0304*) echo zip ;;
    fffe* | feff*) echo UTF-16 ;;
    *) echo plain
  esac
}
need() { command -v "$1" >/dev/null || { echo "program $1"; exit 69; }; }
unpack() { if [ "$format" = plain ]; then cat; else "$format" -dcq; fi; }
# Turns the statements that set a position into comments, and keeps the numbers of the lines.
without_position='/^DELIMITER ;;/,/^DELIMITER ;[[:space:]]*$/b
/^SET @@GLOBAL\.GTID_PURGED *=/{
  :more
  /;[[:space:]]*$/!{
    N
    bmore
  }
  s/\n/&-- /g
  s/^/-- /
}
s/^SET @@SESSION\.SQL_LOG_BIN *=/-- &/
s/^SET GLOBAL gtid_slave_pos *=/-- &/
s/^CHANGE MASTER TO MASTER_/-- &/
s/^CHANGE REPLICATION SOURCE TO SOURCE_/-- &/'
read_dump() {
  facts=$({ unpack <"$1" || printf '\n%s\n' '-- opshost: damaged'; } |
    only_database=${only_database:-} database=${database:-} stop_at=${stop_at:-0} awk '
    function name_in(text) { match(text, /`([^`]|``)*`/); return substr(text, RSTART, RLENGTH) }
    function once(line) { if (!(line in told)) { told[line]; print line } }
    function unquoted(name,  quote) {
      quote = substr(name, 1, 1)
      if (quote !~ /[`"\047]/) return name
      name = substr(name, 2, length(name) - 2)
      gsub(quote quote, quote, name)
      return name
    }
    # The name at the start of the text, and in `after` what follows it.
    function database_in(text) {
      if (!match(text, /^(`([^`]|``)+`|"[^"]+"|\047[^\047]+\047|[^ \t;`*(]+)/)) return ""
      after = substr(text, RLENGTH + 1)
      return unquoted(substr(text, 1, RLENGTH))
    }
    function concerns(name, wanted) {
      if (wanted != "" && name != "" && name "" != wanted "" && !is_foreign++) print "foreign " NR " " name
    }
    function note_databases(text,  name) {
      while (match(tolower(text), /(^|;|\*\/)[ \t]*(\/\*m?![0-9]*[ \t]*)?use([ \t]+|[`"]|$)/)) {
        text = substr(text, RSTART + RLENGTH - 1)
        if (text ~ /^[eE]$/) { name_follows = 1; return }
        sub(/^[ \t]/, "", text)
        name_follows = text == ""
        name = database_in(text)
        if (name != "" && after ~ /^[ \t]*(;|$|\*\/|-- |#|\/\*)/) {
          once("database " name)
          concerns(used = name, only)
        }
      }
    }
    function note_collations(text,  name) {
      gsub(/\047[^\047]*\047|`[^`]*`/, "", text)
      if (match(text, /(COLLATE[ =]|collation_connection += )[a-z0-9_]+/)) {
        name = substr(text, RSTART, RLENGTH)
        sub(/.*[ =]/, "", name)
        once("setting collation_connection = \047" name "\047")
      }
    }
    function gtids_in(text) {
      sub(/\047;[ \t]*$/, "", text)
      sub(/.*\047/, "", text)
      gsub(/-- |\\n|[^0-9A-Za-z_:,-]/, "", text)
      return text
    }
    BEGIN { only = ENVIRON["only_database"]; used = ENVIRON["database"]; stop_at = ENVIRON["stop_at"] + 0 }
    stop_at && NR > stop_at { exit }
    { size = length($0); if (tail) tail += size + 1 }
    /^[(]/ || /^INSERT INTO / { if (is_dump && size > longest) { longest = size; longest_at = NR } }
    is_dump && /^[(]/ { next }
    (has_cr = substr($0, size) == "\r") { $0 = substr($0, 1, size - 1) }
    NR == 1 && substr($0, 1, 3) == "\357\273\277" { $0 = substr($0, 4) }
    !tables && /^-- (MySQL|MariaDB) dump / { is_dump = 1; if (has_cr) once("crlf yes") }
    count && index($0, "INSERT INTO " table " ") == 1 {
      listed = ""
      rest = substr($0, length(table) + 14)
      if (match(rest, /^[(](`([^`]|``)*`(, )?)+[)]/)) listed = ", " substr(rest, 2, RLENGTH - 2) ", "
      for (i = 1; i <= count; i++) {
        has_values = listed == "" ? !invisible[i] : index(listed, ", " columns[i] ", ") > 0
        kind = has_values ? "generated" : "missing"
        if (has_values == generated[i] && !faults[kind]++) print kind " " table "." columns[i]
      }
      count = 0
    }
    is_dump && (/^INSERT / || /^REPLACE /) { next }
    /^-- Dump completed/ { tail = size + 1 }
    $0 == "-- opshost: damaged" { print "damaged yes" }
    purged != "" || /^(-- )?SET @@GLOBAL\.GTID_PURGED *=/ {
      purged = purged $0
      if (/;[ \t]*$/) { print "position mysql " gtids_in(purged); purged = ""; if (tables) print "late yes" }
      next
    }
    /^(-- )?SET GLOBAL gtid_slave_pos *=/ { print "position mariadb " gtids_in($0) }
    /^-- SET GLOBAL gtid_binlog_state=/ { print "history " gtids_in($0) }
    /^--/ { next }
    /^DELIMITER / { in_routine = $2 != ";" }
    is_dump && /^(\/\*!|CREATE )/ && match($0, /DEFINER=`[^`]*`@`[^`]*`/) {
      definer = substr($0, RSTART + 8, RLENGTH - 8)
      gsub(/`/, "", definer)
      once("definer " definer)
      if (tolower(substr($0, RSTART + RLENGTH, 24)) ~ /^( function|\*\/ \/\*!50003 (trigger|function))/)
        once("program yes")
    }
    is_dump && /^\/\*!5[0-9]* SET sql_mode += \047[A-Z0-9_,]+\047/ { once("setting sql_mode = " $5) }
    is_dump && (in_table || /^CREATE DATABASE / || /^\/\*!5[0-9]* SET collation_connection /) { note_collations($0) }
    is_dump && /^ALTER DATABASE / { concerns(database_in(substr($0, 16)), only) }
    # A trigger is dumped as it was written, so its name may include its database.
    is_dump && /^\/\*!50003 CREATE/ && match(tolower($0), /\/\*!50003 trigger +(if not exists +)?/) {
      rest = substr($0, RSTART + RLENGTH)
      if (match(rest, /^(`([^`]|``)+`|"[^"]+"|[^ \t`".]+)[ \t]*[.]/))
        concerns(database_in(substr(rest, 1, RLENGTH - 1)), used)
    }
    is_dump && in_routine { next }
    name_follows && NF { name_follows = 0; $0 = "use " $0 }
    !in_table {
      lower = tolower($0)
      if (lower ~ /^set @@session\.sql_log_bin *= *0/) once("unlogged yes")
      if (index(lower, "use")) {
        rest = $0
        if (index(rest, "\047") && lower !~ /^[ \t]*use /) gsub(/\047([^\047\\]|\\.)*\047/, "", rest)
        note_databases(rest)
      }
      if (match(lower, /^[ \t]*(\/\*![0-9]* )?drop (database|schema) +(if exists *)?/))
        concerns(database_in(substr($0, RLENGTH + 1)), only)
    }
    is_dump && /^(DROP TABLE IF EXISTS|CREATE TABLE) [^`]*`/ && (name_in($0) != current || was_created) {
      current = name_in($0)
      was_created = 0
      tables++
    }
    is_dump && /^CREATE TABLE .*[(]$/ { table = name_in($0); count = 0; in_table = was_created = 1; next }
    in_table && /^  `/ {
      columns[++count] = name_in($0)
      rest = substr($0, RSTART + RLENGTH)
      gsub(/\047[^\047]*\047/, "", rest)
      generated[count] = rest ~ / GENERATED ALWAYS AS /
      invisible[count] = rest ~ / INVISIBLE/
    }
    /^[)]/ { in_table = 0 }
    END {
      if (tail && tail <= 256) print "complete yes"
      if (longest) print "longest " longest " " longest_at
      if (stop_at && tables) print "reached " tables " " current
      print "lines " NR
      print "tables " tables + 0
    }')
}
]==]
