-- The part of the awk program of reader.lua that finds the names of other databases in qualified names, such as
-- `live.orders`. It uses the variables and functions of that program.

-- A.B.C begins with a database. A.B does so where SQL expects a table, or if nothing introduces A: a table, an alias or
-- a variable also appears alone in its statement, or the dump creates it. A dump that goes back into its own database
-- may define views, routines and foreign keys that use other databases, because they did so before.
return [==[
    function set_of(words, set,  list, i) { for (i = split(words, list, " "); i; i--) set[list[i]] }
    function destination() { return only != "" || has_use ? only : used }
    function is_home() { return origin != "" ? origin "" == destination() "" : has_use }
    function is_other(name) {
      if (destination() == "" || name "" == destination() "" || name ~ /^[0-9]+$/) return 0
      if (tolower(name) ~ /^((information|performance)_schema|(mariadb|oracle|maxdb)_schema)$/) return 0
      return !(is_named && verb != "drop" && (is_home() || is_system(name)))
    }
    function qualifies(name, at) { if (!is_foreign++) print "foreign " at " " name "\nqualified yes" }
    function begin_statement() {
      split("", alone); split("", doubtful); split("", lists_tables); split("", selects)
      verb = object = previous = ""
      depth = parts = wants_table = is_named = in_rows = is_dynamic = origin_in_text = 0
    }
    function end_statement(  name) {
      end_name("")
      for (name in doubtful) if (!(tolower(name) in alone) && !(name in unknown)) unknown[name] = doubtful[name]
      if (is_dynamic && origin_in_text) qualifies(origin, origin_in_text)
      begin_statement()
    }
    function note_word(word) {
      if (verb == "") verb = word
      if (word in MODIFIER && (wants_table || object != "" && !is_named)) return
      if (word == "prepare" || word == "execute") is_dynamic = 1
      if (word == "select" || word == "delete") selects[depth] = 1
      if (word ~ /^values?$/ && !depth && verb ~ /^(insert|replace)$/) in_rows = 1
      # FROM is also a part of EXTRACT and TRIM.
      if (word == "from" && selects[depth] || word == "join" || word == "table" ||
          word == "update" && previous !~ /^(key|for|on)$/) wants_table = lists_tables[depth] = 1
      else wants_table = word in BEFORE_TABLE || word == "straight_join" && lists_tables[depth]
      if (word in AFTER_TABLES) lists_tables[depth] = 0
      if (object == "" && verb ~ /^(create|alter|drop)$/ && word in OBJECT) object = word
      previous = word
    }
    # Judges the name that ends before this token.
    function end_name(token,  word, is_object) {
      if (!parts) return
      word = parts == 1 && !is_quoted ? tolower(first) : ""
      is_object = object != "" && !is_named && !(word in MODIFIER)
      if (parts == 1) alone[tolower(first)]
      else alone[tolower(last)]
      if (is_object) objects[tolower(last)] = object
      if (parts > 1 && is_object && object == "trigger" && destination() == "") concerns(first, used)
      if (parts > 1 && is_other(first)) {
        if (parts > 2 || is_object || wants_table && last != "*") qualifies(first, name_at)
        else if (token == "(" || previous == "call") {
          if (!(first in called)) called[first] = name_at
        } else if (!(object == "trigger" && tolower(first) ~ /^(new|old)$/) && !(first in doubtful))
          doubtful[first] = name_at
      }
      parts = 0
      if (is_object) is_named = 1
      note_word(word)
    }
    function note_mark(token) {
      end_name(token)
      if (token == "(") {
        wants_table = wants_table && previous !~ /^(insert|replace|truncate)$/
        lists_tables[++depth] = wants_table && previous !~ /val$/
        selects[depth] = 0
      } else wants_table = token == "," && lists_tables[depth]
      if (token == ")" && depth) depth--
      if (token == ";") lists_tables[depth] = selects[depth] = 0
      previous = token
    }
    function note_token(token,  start) {
      start = substr(token, 1, 1)
      if (token == "." && parts) { after_dot = 1; return }
      if (start ~ /[\047"]/ && is_named && !origin_in_text && origin != "" && is_other(origin) && names_origin(token))
        origin_in_text = NR
      if (start ~ /[-+*\/%=<>!&|^~(),.;:{}@\047]/ && !(after_dot && token == "*")) {
        after_dot = 0
        if (token == ";" && delimiter == ";") end_statement()
        else note_mark(start)
        return
      }
      if (!after_dot) {
        end_name(token)
        first = unquoted(token); is_quoted = start ~ /[`"]/; name_at = NR
      }
      last = unquoted(token)
      parts++
      after_dot = 0
    }
    # For the text of a prepared statement, where only the name of the original is certain to be a database.
    function names_origin(text) {
      gsub(/`/, "", text)
      gsub(/[ \t(),\047"]|\\./, " ", text)
      return index(" " text, " " origin ".")
    }
    # A string or a comment may continue in the next line. `unclosed` is its beginning.
    function scan(text,  tokens, n, i, token) {
      text = unclosed " " text
      unclosed = ""
      gsub(/\/\*M?![0-9]*(\\-[^*]*)?/, " ", text)
      gsub(/[ \t][.][0-9]/, " 0", text)
      gsub(lexer, "\n&\n", text)
      n = split(text, tokens, "\n")
      for (i = 1; i <= n; i++) {
        token = tokens[i]
        if (token == "" || token == "*/" || token ~ /^([ \t\r#]|--)/) continue
        if (substr(token, 1, 2) == "/*") {
          if (token !~ /..[*]\/$/) unclosed = "/*"
          continue
        }
        if (i == n - 1 && tokens[n] == "" && token ~ /^[\047"`]/ && token !~ closed) unclosed = substr(token, 1, 1)
        note_token(token)
      }
    }
    function use_escapes(has_escapes,  single, double) {
      single = has_escapes ? "\047([^\047\\\\]|\\\\.)*" : "\047[^\047]*"
      double = has_escapes ? "\"([^\"\\\\]|\\\\.)*" : "\"[^\"]*"
      closed = "^(" single "\047|" double "\"|`([^`]|``)*`)$"
      lexer = single "(\047|\\\\?$)|" double "(\"|\\\\?$)|`([^`]|``)*(`|$)|/[*]([^*]|[*]+[^*/])*([*]+/|[*]*$)|[*]/|" \
        "(#|--[ \t]).*|--$|@+[A-Za-z0-9_.$]*|[ \t\r]+|[-+*/%=<>!&|^~(),.;:{}]"
    }
    # True if the text has only rows, and maybe the end of their statement. The scan would be too slow for them.
    function skips_rows(text,  ending, pieces, n, i) {
      ending = substr(text, length(text) - 1)
      if (!in_rows || depth || unclosed != "" || delimiter != ";" || ending != ")," && ending != ");") return 0
      # Only mysqldump is sure to keep each string in one line, and to begin a line for each statement.
      if (!has_header) {
        gsub(/\\./, "", text)
        n = split(substr(text, 1, length(text) - 1), pieces, "\047")
        if (n % 2 == 0) return 0
        for (i = 1; i <= n; i += 2) if (index(pieces[i], ";")) return 0
      }
      if (ending == ");") end_statement()
      return 1
    }
    function note_qualifiers(text,  at, head, is_last) {
      if (substr(text, length(text)) == "\r") text = substr(text, 1, length(text) - 1)
      if (NR == 1 && substr(text, 1, 3) == "\357\273\277") text = substr(text, 4)
      if (verb == "" && text ~ /^(INSERT|REPLACE) / && (at = index(text, " VALUES ("))) {
        head = substr(text, 1, at + 8)
        text = substr(text, at + 9)
        # With --skip-extended-insert, each row has the same head.
        if (head == known_head) { verb = "insert"; in_rows = depth = 1 } else scan(head)
        if (in_rows && depth == 1 && unclosed == "") { known_head = head; depth = 0; text = "(" text }
      }
      if (substr(text, 1, 1) == "(" && skips_rows(text)) return
      # The same for the columns of thousands of tables.
      if (has_header && object == "table" && depth == 1 && text ~ /^  [^.]*,$/) return
      if (!origin_is_read && text ~ /^-- Host: .* Database: /) {
        origin = substr(text, index(text, " Database: ") + 11)
        origin_is_read = 1
      }
      if (verb == "" && text ~ /^\/\*![0-9]+ SET sql_mode/) use_escapes(text !~ /NO_BACKSLASH_ESCAPES/)
      if (!parts && verb == "" && tolower(text) ~ /^[ \t]*delimiter[ \t]+[^ \t]+[ \t]*$/ ||
          text ~ /^DELIMITER ;;?$/) {
        end_statement()
        unclosed = ""
        delimiter = text
        gsub(/^[ \t]*[^ \t]+[ \t]+|[ \t]+$/, "", delimiter)
        return
      }
      if (delimiter != ";") {
        sub(/[ \t]+$/, "", text)
        at = length(text) - length(delimiter)
        if (is_last = at >= 0 && substr(text, at + 1) == delimiter) text = substr(text, 1, at)
      }
      scan(text)
      if (is_last && unclosed == "") end_statement()
    }
    function end_qualifiers(  name, found) {
      end_statement()
      for (name in unknown) if (tolower(name) in objects) delete unknown[name]
      for (name in called) if (objects[tolower(name)] != "package") unknown[name] = called[name]
      for (name in unknown) if (found == "" || unknown[name] < unknown[found]) found = name
      if (found != "") qualifies(found, unknown[found])
    }
    BEGIN {
      set_of("if not exists into ignore low_priority high_priority delayed body", MODIFIER)
      set_of("insert replace truncate references nextval lastval setval", BEFORE_TABLE)
      set_of("select set where group order having limit union values value window into duplicate returning",
        AFTER_TABLES)
      set_of("table view trigger procedure function event sequence package index database schema user", OBJECT)
      delimiter = ";"
      use_escapes(1)
      begin_statement()
    }
]==]
