-- Shell functions that read a dump where it is, as a stream.
local native = ...

-- `read_dump FILE` sets $facts to lines of the form "NAME VALUE", and `fact NAME` prints the values:
--
--   complete yes              the dump ends with mysqldump's last line; with $compact: with the end of a statement
--   header yes                it begins as a dump that was made without --compact
--   damaged yes               it could not be unpacked to its end
--   crlf yes                  mysqldump's lines end with CR LF, as its first one shows
--   lines N, tables N
--   generated TABLE.COLUMN    it has values for a generated column; a mysqldump of another product writes them
--   missing TABLE.COLUMN      it has no values for a stored column; an older mysqldump leaves them out
--   database NAME             of each USE
--   drop LINE NAME            with $replace: the first CREATE DATABASE of each database but the server's own
--   not_created NAME          with $replace: it has tables for a database before it creates it; "-": for no database
--   restarts LINE             with $replace: another dump begins there, although the one before it has not ended
--   foreign LINE NAME         the first statement for another database than $only_database, or else than the current
--                             one, which is $database at first; `qualified yes`: it is in a name (qualifiers.lua)
--   position PRODUCT GTIDS    also from a comment; `late yes`: it comes after the tables; `history GTIDS`
--   unlogged yes              it switches the binary log off; `switch LINE`: in a line that has nothing else;
--                             `inseparable yes`: in another line
--   purges yes                it sets gtid_purged
--   versions yes              it has earlier versions of rows (--dump-history)
--   last_end YEAR FROM,TO     in these lines, rows end with their row_end, and current ones have the limit of that year
--   inner_end YEAR TABLE      the same for a table whose row_end is not its last column
--   local_end TIME TABLE      the row_end of current rows in a dump that sets no time zone (--skip-tz-utc)
--   bodies yes                it has triggers, routines or events
--   repair COMMAND            for sed: corrects what mysqldump wrote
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
# format_for NAME: sets $format, in which `pack` writes a file of that name.
format_for() {
  case $(printf %s "$1" | tr A-Z a-z) in
    *.gz | *.gzip) format=gzip ;;
    *.zst | *.zstd) format=zstd ;;
    *.xz) format=xz ;;
    *.bz2) format=bzip2 ;;
    *.lz4) format=lz4 ;;
    *) format=plain
  esac
  [ "$format" = plain ] || need "$format"
}
pack() { if [ "$format" = plain ]; then cat; else "$format" -cq; fi; }
unpack() { if [ "$format" = plain ]; then cat; else "$format" -dc; fi; }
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
    only_database=${only_database:-} database=${database:-} stop_at=${stop_at:-0} compact=${compact:-} \
    replace=${replace:-} awk '
]==] .. native.internal("mysql/dump/qualifiers") .. [==[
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
          has_use = 1
          concerns(used = name, only)
        }
      }
    }
    function is_system(name) {
      return tolower(name) ~ /^(mysql|sys|(information|performance)_schema|ndbinfo|mysql_innodb_cluster_metadata)$/
    }
    function note_creation(name) {
      concerns(name, only)
      if (!(name in created) && !is_system(name)) print "drop " NR " " name
      created[name]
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
    function note_log_switch(text) {
      if (text !~ /(^|;)[ \t]*(\/\*m?![0-9]* *)?set[ \t]([^;]*[ \t,.@])?sql_log_bin *:?= *\047?(0|off|false)/) return
      once("unlogged yes")
      if (text ~ /^[ \t]*(\/\*m?![0-9]* *)?set[^,;=]*= *[a-z0\047]+ *(\*\/ *)?;[ \t]*$/) print "switch " NR
      else once("inseparable yes")
    }
    # Views are created in the order of their names, over placeholders for the later ones. A placeholder is not
    # updatable, so the server refuses a CHECK OPTION. Such a view is created without it, and again after the last one.
    function note_view(text,  name) {
      if (text ~ /^CREATE VIEW /) placeholders[name_in(text)]++
      else if (text ~ /^DROP VIEW /) view_from = NR
      else if (text ~ /^VIEW /) { view = text; placeholders[name_in(text)]-- }
      else if (text ~ /^WITH [A-Z]+ CHECK OPTION/) {
        for (name in placeholders) if (placeholders[name] > 0 && index(view, name)) check_at = NR
      } else if (text ~ /^SET collation_connection += @/) {
        views_end = NR
        if (!check_at) return
        print "repair " view_from "," NR "H\nrepair " check_at "s/.*/;/"
        check_at = 0
        repeats_views = 1
      }
    }
    BEGIN {
      only = ENVIRON["only_database"]; used = ENVIRON["database"]; stop_at = ENVIRON["stop_at"] + 0
      replaces = ENVIRON["replace"] != ""
      is_dump = is_compact = ENVIRON["compact"] != ""
    }
    stop_at && NR > stop_at { exit }
    { size = length($0); if (tail) tail += size + 1; if (!stop_at) note_qualifiers($0) }
    is_compact && size > 1 { ends_statement = substr($0, size - 1) ~ /;\r?$/ }
    /^[(]/ || /^INSERT INTO / { if (is_dump && size > longest) { longest = size; longest_at = NR } }
    versions_from && index($0, "\0472038-01-19 03:14:07.999999\047") { has_2038 = 1 }
    versions_from && index($0, "\0472106-02-07 06:28:15.999999\047") { has_2106 = 1 }
    versions_from && !sets_zone && !local_end &&
      match($0, "\047(2038-01-1[89] ..:..:07|2106-02-0[67] ..:..:15)[.]999999\047" (end_is_last ? "[)]" : "")) {
      print "local_end " (local_end = substr($0, RSTART + 1, 19)) " " table
    }
    # The first pattern is the faster one. The second leaves out most leap days.
    !has_odd_date && /-(02-(29|3[01])|(0[469]|11)-31)/ {
      has_odd_date = /-(02-3[01]|(0[469]|11)-31)|([13579]|[02468][26]|[13579][048]|00)-02-29/
    }
    is_dump && /^[(]/ { next }
    # A routine that was written on Windows has CR LF in any dump, so later lines prove nothing.
    substr($0, size) == "\r" { $0 = substr($0, 1, size - 1); if (NR == 1) is_crlf = 1 }
    NR == 1 && substr($0, 1, 3) == "\357\273\277" { $0 = substr($0, 4) }
    !tables && /^-- (MySQL|MariaDB) dump / { is_dump = has_header = 1 }
    replaces && !in_routine && /^-- (MySQL|MariaDB) dump / { if (is_open) print "restarts " NR; is_open = 1 }
    /^--/ { has_comments = 1 }
    # With --skip-comments, a dump begins by saving settings, and ends by putting them back.
    NR < 16 && !has_comments && /^\/\*!40014 SET @OLD_UNIQUE_CHECKS=/ { is_dump = has_header = is_bare = 1 }
    is_bare && /^\/\*M?![0-9]+ SET (SQL_NOTES|NOTE_VERBOSITY)=@OLD_/ { tail = size + 1 }
    /^\/\*!40103 SET TIME_ZONE=\047/ { sets_zone = 1 }
    is_dump && /^\/\*!40101 SET @OLD_SQL_MODE=/ { sets_mode[NR] }
    is_dump && /^\/\*!5000[12] / { note_view(substr($0, 10)) }
    /^\/\*M!101100 SET @old_system_versioning_insert_history=/ { once("versions yes"); versions_from = NR }
    versions_from && /^\/\*M!101100 SET system_versioning_insert_history=/ {
      if (end_is_last) {
        if (has_2038) print "last_end 2038 " versions_from "," NR
        if (has_2106) print "last_end 2106 " versions_from "," NR
      } else if (has_2038 != has_2106) print "inner_end " (has_2038 ? 2038 : 2106) " " table
      versions_from = has_2038 = has_2106 = local_end = 0
    }
    count && index($0, "INSERT INTO " table " ") == 1 {
      listed = ""
      rest = substr($0, length(table) + 14)
      if (match(rest, /^[(]((`([^`]|``)*`|row_start|row_end)(, )?)+[)]/))
        listed = ", " substr(rest, 2, RLENGTH - 2) ", "
      for (i = 1; i <= count; i++) {
        has_values = listed == "" ? !invisible[i] : index(listed, ", " columns[i] ", ") > 0
        kind = has_values ? "generated" : "missing"
        if (has_values == generated[i] && !faults[kind]++) print kind " " table "." columns[i]
      }
      count = 0
    }
    is_dump && (/^INSERT / || /^REPLACE /) { next }
    /^-- Dump completed/ { tail = size + 1; is_open = 0 }
    $0 == "-- opshost: damaged" { print "damaged yes" }
    purged != "" || /^(-- )?SET @@GLOBAL\.GTID_PURGED *=/ {
      if (/^SET /) once("purges yes")
      purged = purged $0
      if (/;[ \t]*$/) { print "position mysql " gtids_in(purged); purged = ""; if (tables) print "late yes" }
      next
    }
    /^(-- )?SET GLOBAL gtid_slave_pos *=/ { print "position mariadb " gtids_in($0) }
    /^-- SET GLOBAL gtid_binlog_state=/ { print "history " gtids_in($0) }
    /^--/ { next }
    /^DELIMITER / { in_routine = $2 != ";"; if (is_dump) once("bodies yes") }
    is_dump && /^(\/\*!|CREATE )/ && match($0, /DEFINER=(`[^`]*`(@`[^`]*`)?|"[^"]*"(@"[^"]*")?)/) {
      definer = substr($0, RSTART + 8, RLENGTH - 8)
      gsub(/[`"]/, "", definer)
      once("definer " definer)
      if (tolower(substr($0, RSTART + RLENGTH, 24)) ~ /^( function|\*\/ \/\*!50003 (trigger|function))/)
        once("program yes")
    }
    is_dump && /^\/\*!5[0-9]* SET sql_mode += \047[A-Z0-9_,]+\047/ { once("setting sql_mode = " $5) }
    is_dump && (in_table || /^CREATE DATABASE / || /^\/\*!5[0-9]* SET collation_connection /) { note_collations($0) }
    is_dump && /^ALTER DATABASE / { concerns(database_in(substr($0, 16)), only) }
    is_dump && in_routine { next }
    replaces && is_dump && /^CREATE DATABASE [^`;]*`.*`/ { note_creation(unquoted(name_in($0))) }
    replaces && /^(DROP TABLE|CREATE TABLE) / && !(used in created) && !is_system(used) {
      once("not_created " (used == "" ? "-" : used))
    }
    name_follows && NF { name_follows = 0; $0 = "use " $0 }
    !in_table {
      lower = tolower($0)
      if (index(lower, "sql_log_bin") && lower !~ /^[ \t]*(insert|replace|update|[(])/) note_log_switch(lower)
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
    is_dump && /^CREATE TABLE .*[(]$/ {
      table = name_in($0)
      count = has_end = 0
      in_table = was_created = end_is_last = 1
      next
    }
    # MariaDB refuses rows for a locked table whose default uses a sequence, which the lock does not cover.
    in_table && /[ (](nextval|lastval|setval)[(]`/ { with_sequence = table }
    with_sequence != "" && $0 == "LOCK TABLES " with_sequence " WRITE;" { print "repair " NR "s/^/-- /" }
    in_table && /^  `/ {
      columns[++count] = name_in($0)
      rest = substr($0, RSTART + RLENGTH)
      gsub(/\047[^\047]*\047/, "", rest)
      generated[count] = rest ~ / GENERATED ALWAYS AS /
      if (generated[count] && rest ~ /^ date/) has_odd_date = 1
      invisible[count] = rest ~ / INVISIBLE/
      if (has_end) end_is_last = 0
      if (rest ~ / AS ROW END/) has_end = 1
    }
    /^[)]/ { in_table = 0 }
    END {
      end_qualifiers()
      if (tail && tail <= 256 || ends_statement && !has_header) print "complete yes"
      if (has_header) print "header yes"
      if (is_dump && is_crlf) print "crlf yes"
      # Without this mode, a date such as 2021-02-31, stored or generated, becomes 0000-00-00. A repair costs a pass of
      # sed, so other dumps get none.
      if (has_odd_date) for (at in sets_mode) print "repair " at "s/_ON_ZERO/&,ALLOW_INVALID_DATES/"
      if (repeats_views) print "repair /^USE `.*`;$/H\nrepair " views_end "G"
      if (longest) print "longest " longest " " longest_at
      if (stop_at && tables) print "reached " tables " " current
      print "lines " NR
      print "tables " tables + 0
    }')
}
]==]
