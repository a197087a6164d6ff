-- A shell function of mysql.restore for dumps whose BLOBs fit the server only before --hex-blob has doubled them.

-- `split_values write` copies a dump, and sends the large hexadecimal values of a line above $packet in parts,
-- through user variables. It adds no line, so the line in an error of the client is still that of the file.
-- `split_values measure` prints "BYTES LINE" of the largest statement or value that the server would then get. A value
-- counts, because CONCAT makes NULL of one that exceeds max_allowed_packet, with no more than a warning.
return [==[
split_values() {
  awk -v packet="$packet" -v mode="$1" '
    function put(text) { if (mode == "write") printf "%s", text }
    function count(size) { if (size > largest) { largest = size; largest_at = NR } }
    # Prints the statements that set a variable to the value of the field, and returns the field with that variable.
    function set_apart(field,  from, to, name, at, digits) {
      match(substr(field, 1, 4096), /(^|^[(]| VALUES [(])0x/)
      from = RSTART + RLENGTH
      for (to = length(field); substr(field, to, 1) !~ /[0-9A-Fa-f]/; to--) continue
      if ((to - from + 1) % 2) return field
      count((to - from + 1) / 2)
      name = "@opshost_value_" (++values)
      for (at = from; at <= to; at += part) {
        digits = "0x" substr(field, at, at + part > to ? to - at + 1 : part)
        put("SET " name " = " (at == from ? digits : "CONCAT(" name ", " digits ")") "; ")
      }
      return substr(field, 1, from - 3) name substr(field, to + 1)
    }
    function split_line(  fields, total, i, is_quoted, bare, size) {
      total = split($0, fields, ",")
      for (i = 1; i <= total; i++) {
        if (!is_quoted && length(fields[i]) > 4096 && substr(fields[i], 1, 4096) ~ /^([(]|[^\047]* VALUES [(])?0x/) {
          fields[i] = set_apart(fields[i])
        } else if (index(fields[i], "\047")) {
          bare = fields[i]
          gsub(/\\./, "", bare)
          is_quoted = (is_quoted + gsub(/\047/, "", bare)) % 2
        }
        size += length(fields[i]) + 1
      }
      count(size - 1)
      put(head)
      for (i = 1; i <= total; i++) { put(fields[i]); put(i < total ? "," : "\n") }
    }
    BEGIN { part = int(packet / 4) * 2; largest = largest_at = 0 }
    # MariaDB writes the rows in lines of their own, and a large row as a statement of its own.
    length($0) < 65536 && /^(INSERT|REPLACE) .* VALUES\r?$/ { put(head); head = $0 "\n"; next }
    {
      values = 0
      start = substr($0, 1, 65536)
      names = index(start, " VALUES (")
      begins = head != "" ? start ~ /^[(]/ : start ~ /^(INSERT|REPLACE) / && names && substr(start, 1, names) !~ /\047/
      if (begins && length($0) + length(head) + 1 >= packet) split_line()
      else { count(length($0)); put(head); put($0); put("\n") }
      head = ""
    }
    END { put(head); if (mode == "measure") printf "%.0f %.0f\n", largest, largest_at }'
}
]==]
