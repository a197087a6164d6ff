# The SQL that decides which rows a take-back restores. It writes every other changed row into `skipped`, with a reason.
# A row without one is "pending", but its columns in `contested` stay as they are.
# Leaving a row can force another one to be left, so the rules repeat until none does.
#
# Each statement is an INSERT ... SELECT, which with READ COMMITTED locks no live row.
#
# The aliases: c is the change, old and new are the row before and after the accident, and live is the row now.
use strict;
use warnings;

sub reason_is { "EXISTS (SELECT 1 FROM skipped s WHERE s.table_id = $_[0]{id} AND s.row_id = $_[1]$_[2])" }
sub is_pending { "NOT " . reason_is(@_, "") }

# Joins the row before or after the accident to its number.
sub side {
  my ($table, $side, $alias, $id) = @_;
  return side_table($side, $table) . " $alias ON " . row_id($alias) . " = " . ($id // "c.row_id");
}

# The two groups of changes: for each the joins up to the live row, and the condition. The key comes from the row
# before the accident, if there was one.
sub with_live_row {
  my ($table, $join) = @_;
  return map {
    my ($side, $alias, $action) = @$_;
    ["changes c STRAIGHT_JOIN " . side($table, $side, $alias) . "\n    $join $table->{name} live ON "
      . same_key("live", $alias, key_of($table)), "c.table_id = $table->{id} AND c.action $action"];
  } ["before", "old", "<> 'delete'"], ["after", "new", "= 'delete'"];
}

sub is_gone { is_absent("live", (key_of($_[0]))[0]) }
sub live_hash { "IF(" . is_gone($_[0]) . ", NULL, " . hash_of("live", @{$_[0]{columns}}) . ")" }

sub is_listed { "EXISTS (SELECT 1 FROM $_[0] l WHERE l.table_id = c.table_id AND l.row_id = c.row_id$_[1])" }
sub is_restored { is_listed("restored", "") }

# Whether the live row is that of one side. After a change of the columns, only the remaining ones are compared.
sub is_as {
  my ($table, $side, $alias) = @_;
  return live_hash($table) . " <=> c.${side}_hash" if $table->{is_unaltered};
  my $is_gone = is_gone($table);
  return "IF(c.${side}_hash IS NULL, $is_gone, NOT $is_gone AND " . same_bytes("live", $alias, @{$table->{columns}})
    . ")";
}

# Whether a copy has the bytes that the private server had. SQL cannot carry a DECIMAL inside MySQL's JSON.
sub is_exact { "c.$_[1]_hash = " . hash_of($_[2], @{$_[0]{captured}}) }

# Whether a column of the live row still has the value that the accident has put there.
sub is_damaged { "(" . same_values("live", "new", $_[0]) . " AND NOT " . same_values("old", "new", $_[0]) . ")" }

# Whether the script leaves one of these columns of a row, or any column. The table is an expression for its id.
sub is_held {
  my ($table_id, $row_id, @columns) = @_;
  return "EXISTS (SELECT 1 FROM contested k WHERE k.table_id = $table_id AND k.row_id = $row_id"
    . (@columns ? " AND k.column_name IN (" . join(", ", map { literal($_->{name}) } @columns) . "))" : ")");
}
sub is_restorable { "(" . is_damaged($_[0]) . " AND NOT " . is_held(qw(c.table_id c.row_id), $_[0]) . ")" }

# Lists the damaged columns that a later write has changed, with those that have to stay together with them.
sub find_contested {
  my ($table) = @_;
  my %is_damaged = map { $_->{name} => 1 } @{$table->{damaged}};
  return map {
    my $names = join " UNION ALL ", map { "SELECT " . literal($_) . " AS name" } @{$_->{names}};
    "INSERT INTO contested SELECT c.table_id, c.row_id, n.name FROM " . after_and_live($table) . " STRAIGHT_JOIN "
      . side($table, "before", "old") . " STRAIGHT_JOIN ($names) n\n  WHERE c.table_id = $table->{id} AND NOT "
      . is_restored() . " AND " . is_contested($_, qw(old new live));
  } grep { grep { $is_damaged{$_} } @{$_->{names}} } unit_groups($table);
}

# Skips the rows that need nothing, and those in which later writes have changed all that the accident has damaged.
sub compare_by_key {
  my ($table) = @_;
  # review.sql restores only whole rows.
  my $has_rest = join "\n      OR ", "FALSE", map { is_restorable($_) } $table->{obstacle} ? () : @{$table->{chosen}};
  my $verdict = join "\n    WHEN ", "CASE",
    is_restored() . " OR " . is_as($table, qw(before old)) . " THEN 'as before'",
    is_listed("interleaved", " AND l.is_contested") . " THEN 'changed since'",
    "NOT " . is_exact($table, qw(before old)) . " THEN 'not exact'",
    is_as($table, qw(after new)) . " THEN NULL",
    "c.action = 'insert' THEN 'key reused'",
    "c.action = 'delete' OR " . is_gone($table) . " OR NOT " . is_exact($table, qw(after new)) . " THEN 'changed since'",
    is_contested($table, qw(old new live)) . " THEN IF(" . is_held(qw(c.table_id c.row_id))
      . " AND ($has_rest), NULL, 'changed since')",
    "NOT (" . join("\n      OR ", map { is_damaged($_) } writable(@{$table->{columns}})) . ") THEN 'as before' END";
  return map {
    my $other = $_->[1] =~ /<> 'delete'/ ? side($table, "after", "new") : side($table, "before", "old");
    "INSERT INTO skipped SELECT * FROM (SELECT c.table_id, c.row_id, $verdict AS reason\n"
      . "  FROM $_->[0] LEFT JOIN $other\n  WHERE $_->[1]) verdicts WHERE reason IS NOT NULL";
  } with_live_row($table, "LEFT JOIN");
}

# How often each changed row of a table without a key occurs now.
sub live_counts {
  my ($table) = @_;
  my $hash = hash_of("t", @{$table->{columns}});
  return "(SELECT h.hash, COUNT(*) AS total FROM $table->{name} t STRAIGHT_JOIN hashes h "
    . "ON h.table_id = $table->{id} AND h.hash = $hash GROUP BY 1)";
}

# Without a key, nothing shows which row a later write has changed. So all must be as the accident has left them.
sub compare_by_value {
  my ($table) = @_;
  return skip($table, "as before", is_restored()),
    skip($table, "not exact", "NOT " . is_exact($table, qw(before old))),
    skip($table, "changed since", is_listed("interleaved", " AND l.is_contested")),
    "INSERT INTO skipped SELECT c.table_id, c.row_id, 'changed since' FROM changes c\n"
      . "    JOIN hashes h ON h.table_id = c.table_id AND h.hash = COALESCE(c.before_hash, c.after_hash)\n"
      . "    LEFT JOIN " . live_counts($table) . " now ON now.hash = h.hash\n"
      . "  WHERE c.table_id = $table->{id} AND COALESCE(now.total, 0) <> h.total AND " . is_pending($table, "c.row_id");
}

# A row that is deleted would lose the values of columns that were added later.
sub added_columns_rule {
  my ($table) = @_;
  my @added = @{$table->{added}} or return;
  my $has_values = join " OR ", map { "NOT " . is_absent("live", $_) } @added;
  return skip($table, "changed definition", "(c.action = 'replace' OR c.action = 'delete' AND EXISTS (SELECT 1 FROM "
    . "$table->{name} live WHERE " . same_key("live", "new", key_of($table)) . " AND ($has_values)))");
}

# Skips the pending rows for which the conditions hold.
sub skip {
  my ($table, $reason, @conditions) = @_;
  return "INSERT INTO skipped SELECT c.table_id, c.row_id, '$reason' FROM changes c\n"
    . "    LEFT JOIN " . side($table, "before", "old") . " LEFT JOIN " . side($table, "after", "new") . "\n"
    . "  WHERE " . join("\n    AND ", "c.table_id = $table->{id}", @conditions, is_pending($table, "c.row_id"));
}

sub columns_named { map { +{ name => $_ } } @{$_[0]} }
sub has_values { my $alias = shift; join " AND ", map { field($alias, $_) . " IS NOT NULL" } @_ }
# Whether one side has values in the columns that the other side lacks, and the script restores these columns.
sub only_in {
  my $alias = shift;
  return has_values($alias, @_) . " AND (" . same_key("old", "new", @_) . ") IS NOT TRUE AND NOT "
    . is_held(qw(c.table_id c.row_id), @_);
}
sub restores { is_pending(@_[0, 1]) . " AND NOT " . is_held($_[0]{id}, @_[1 .. $#_]) }

sub refers {
  my ($child, $parent, $key) = @_;
  return join " AND ", map { "$child." . name($key->{columns}[$_]) . " = $parent." . name($key->{referenced}[$_]) }
    0 .. $#{$key->{columns}};
}

# Whether the script takes from a live row the values that it has in some columns. A row whose other columns are damaged
# keeps them. `former` is that row before the accident, and $keeps is a further condition under which it keeps them.
sub will_change {
  my ($table, $alias, $columns, $keeps) = @_;
  return "FALSE" if not $table or $table->{obstacle} or not $table->{key} or not has_columns($table, @$columns);
  my $is_undamaged = join " AND ", map { field("former", $_) . " <=> " . field("mine", $_) } @$columns;
  return "EXISTS (SELECT 1 FROM " . side_table("after", $table) . " mine WHERE "
    . same_key("mine", $alias, key_of($table)) . " AND " . restores($table, row_id("mine"), @$columns)
    . "\n      AND NOT EXISTS (SELECT 1 FROM " . side_table("before", $table) . " former WHERE " . row_id("former")
    . " = " . row_id("mine") . " AND ($is_undamaged OR " . ($keeps // "FALSE") . ")))";
}
sub has_columns { my $table = shift; not grep { not $table->{column}{$_->{name}} } @_ }

# Another row that stays has the old value.
sub unique_rule {
  my ($table, $unique) = @_;
  my @parts = @{$unique->{parts}};
  my ($others, $is_equal) = ($table->{name}, same_key("other", "old", @parts));
  if ($unique->{has_prefix}) {
    # No index finds a prefix. DISTINCT makes the server read the table once, and index the result.
    my $part = sub { $_[1]{prefix} ? "LEFT(" . field(@_) . ", $_[1]{prefix})" : field(@_) };
    my @list = map { field("t", $_) } key_of($table);
    push @list, map { $part->("t", $parts[$_]) . " AS `part $_`" } 0 .. $#parts;
    $others = "(SELECT DISTINCT " . join(", ", @list) . " FROM $others t)";
    $is_equal = join " AND ", map { "other.`part $_` = " . $part->("old", $parts[$_]) } 0 .. $#parts;
  }
  my $is_taken = "EXISTS (SELECT 1 FROM $others other WHERE $is_equal AND NOT "
    . will_change($table, "other", \@parts) . ")";
  # A kept transaction has given the value to another row, and the accident has taken it from both.
  my $is_shared = "EXISTS (SELECT 1 FROM " . side_table("before", $table) . " other LEFT JOIN "
    . side($table, "after", "mine", row_id("other")) . " WHERE " . same_key("other", "old", @parts) . " AND "
    . row_id("other") . " <> c.row_id AND (" . same_key("other", "mine", @parts) . ") IS NOT TRUE)";
  return skip($table, "unique key", only_in("old", @parts), "($is_taken\n      OR $is_shared)");
}

# The old row would refer to a parent that is gone, or to another one that has got its key.
sub parent_rules {
  my ($table, $key, $parent, $parent_exists) = @_;
  my $needs_parent = only_in("old", columns_named($key->{columns}));
  my $live = sub { "EXISTS (SELECT 1 FROM $key->{parent} live WHERE " . refers("old", "live", $key) . "$_[0])" };
  return skip($table, "parent missing", $needs_parent) unless $parent_exists;
  my @referenced = columns_named($key->{referenced});
  my $one_stays = $live->(" AND NOT " . will_change($parent, "live", \@referenced));
  return skip($table, "parent missing", $needs_parent, "NOT $one_stays")
    unless $parent and has_columns($parent, @referenced);

  my $id = row_id("former");
  my $remains = "SELECT 1 FROM " . side_table("after", $parent) . " mine WHERE " . row_id("mine") . " = $id";
  # The parent from which the accident has taken that value.
  my $former = "SELECT 1 FROM " . side_table("before", $parent) . " former WHERE " . refers("old", "former", $key)
    . " AND NOT EXISTS ($remains AND " . refers("old", "mine", $key) . ")";
  # A parent that the accident has deleted is the same one only with the same bytes.
  my $is_same = !$parent->{is_comparable} ? "FALSE" : "(" . reason_is($parent, $id, " AND s.reason = 'as before'")
    . " OR EXISTS ($remains)) AND " . $live->(" AND " . same_key("live", "former", key_of($parent)));
  my $is_lost = "NOT EXISTS ($former AND (" . restores($parent, $id, @referenced) . " OR $is_same))";
  return skip($table, "parent reused", $needs_parent, "EXISTS ($former)", $is_lost, $one_stays),
    skip($table, "parent missing", $needs_parent, "IF(EXISTS ($former), $is_lost, NOT $one_stays)");
}

# A row that stays refers to a value that the script would remove.
sub child_rule {
  my ($table, $key, $child) = @_;
  my $lets_go = will_change($child, "live", [columns_named($key->{columns})], refers("former", "new", $key));
  return skip($table, "has children", only_in("new", columns_named($key->{referenced})),
    "EXISTS (SELECT 1 FROM $key->{child} live WHERE " . refers("live", "new", $key) . " AND NOT $lets_go)");
}

# The foreign keys of a table that its restored rows can break.
sub keys_to_parents {
  my ($table, $site) = @_;
  return grep { $_->{child} eq $table->{name} and has_columns($table, columns_named($_->{columns})) }
    @{$site->{foreign_keys}};
}
sub keys_of_children { my ($table, $site) = @_; grep { $_->{parent} eq $table->{name} } @{$site->{foreign_keys}} }

# The rules of a table's keys. $site has `tables` and `exists` by quoted names, and `foreign_keys`.
sub key_rules {
  my ($table, $site) = @_;
  return map({ unique_rule($table, $_) } grep { $_ != ($table->{key} // 0) or $_->{has_prefix} } @{$table->{uniques}}),
    map({ parent_rules($table, $_, $site->{tables}{$_->{parent}}, $site->{exists}{$_->{parent}}) }
      keys_to_parents($table, $site)),
    map { child_rule($table, $_, $site->{tables}{$_->{child}}) } keys_of_children($table, $site);
}

# A changed key is one removed and one added row. Restoring only one of them would double the row, or lose it.
# `twins` has the groups of rows that may belong together.
sub twin_rule {
  my ($table) = @_;
  my $reason = $table->{key} ? "changed key" : "no key";
  return "INSERT INTO skipped SELECT t.table_id, t.row_id, '$reason' FROM twins t JOIN (SELECT t.twin FROM twins t\n"
    . "    JOIN skipped s USING (table_id, row_id) JOIN changes c USING (table_id, row_id)\n"
    . "    WHERE t.table_id = $table->{id} GROUP BY 1\n"
    . "    HAVING SUM(s.reason <> 'as before') OR SUM(IF(c.action = 'insert', 1, -1)) <> 0) broken USING (twin)\n"
    . "  WHERE t.table_id = $table->{id} AND " . is_pending($table, "t.row_id");
}

# Skips a table whose triggers write where the script could not correct them, for as long as it has triggers.
sub trigger_rule {
  my ($table) = @_;
  return unless $table->{has_unsafe_triggers};
  return "SELECT COUNT(*) INTO found_count FROM information_schema.triggers WHERE " . has_trigger($table),
    skip($table, "trigger", "found_count > 0");
}
sub has_trigger { is_one_of("event_object", @_) =~ s/event_object_name/event_object_table/r }

# A row as JSON, for people. The tables of the two sides have the exact values.
sub readable {
  my ($alias, $is_absent, @columns) = @_;
  my $LONGEST = 16384;
  my @members = map {
    my $field = field($alias, $_);
    literal($_->{name}) . ", " . (
      is_float($_) || $_->{type} eq "bit" ? exact($alias, $_)
      : $_->{type} =~ /int$/ && has_exact_text($_) ? "$field + 0"
      : $_->{collation} || has_exact_text($_) || $_->{type} =~ /^(json|year|uuid|inet.)$/
        ? "LEFT(CONVERT($field USING utf8mb4), $LONGEST)"
      : "CONCAT('0x', HEX(LEFT(CAST($field AS BINARY), $LONGEST)))");
  } @columns;
  return "IF($is_absent, NULL, JSON_OBJECT(" . join(", ", @members) . "))";
}

# Lists the rows that are left, in whole or in part. $now is the expression for the live row, which the joins may provide.
sub list_rows {
  my ($table, $now, $joins, $condition) = @_;
  my @sides = map { readable($_, row_id($_) . " IS NULL", @{$table->{captured}}) } qw(old new);
  my $names = join ", ", map { literal($_) } @$table{qw(schema table)};
  my $contested = "(SELECT GROUP_CONCAT(k.column_name ORDER BY k.column_name SEPARATOR ', ') FROM contested k "
    . "WHERE k.table_id = c.table_id AND k.row_id = c.row_id)";
  my $reason = "COALESCE(NULLIF(s.reason, 'as before'), 'partly restored')";
  return "INSERT INTO left_rows SELECT c.table_id, c.row_id, $names, $reason,\n    "
    . join(",\n    ", @sides, $now, $contested) . "\n"
    . "  FROM changes c LEFT JOIN skipped s ON c.table_id = s.table_id AND c.row_id = s.row_id\n"
    . "    LEFT JOIN " . side($table, "before", "old") . " LEFT JOIN " . side($table, "after", "new") . " $joins\n"
    . "  WHERE c.table_id = $table->{id} AND (s.reason <> 'as before' OR " . is_held(qw(c.table_id c.row_id))
    . ") AND $condition";
}

sub list_by_key {
  my ($table) = @_;
  my @key = key_of($table);
  my $now = readable("live", is_absent("live", $key[0]), @{$table->{live}{columns}});
  return map {
    list_rows($table, $now, "LEFT JOIN $table->{name} live ON " . same_key("live", $_->[0], @key), "c.action $_->[1]");
  } ["old", "<> 'delete'"], ["new", "= 'delete'"];
}

sub list_left_rows {
  my ($table) = @_;
  return list_by_key($table) if $table->{is_comparable};
  return list_rows($table, "NULL", "", "TRUE") if $table->{key} or not $table->{is_unaltered};
  my ($old, $new) = map { readable($_, "FALSE", @{$table->{columns}}) } qw(old new);
  return list_rows($table, "IF(now.hash IS NULL, NULL, IF(c.action = 'insert', $old, $new))",
    "LEFT JOIN " . live_counts($table) . " now ON now.hash = COALESCE(c.before_hash, c.after_hash)", "TRUE");
}

sub statements { join "", map { "$_;\n" } @_ }

# The procedure `decide`, for the tables without an obstacle.
sub decide_procedure {
  my ($site, @tables) = @_;
  my $ids = join ", ", 0, map { $_->{id} } @tables;
  my @rules = map { (key_rules($_, $site), $_->{has_twins} ? twin_rule($_) : ()) } @tables;
  return "CREATE PROCEDURE decide() SQL SECURITY INVOKER BEGIN\n" . statements(
      "DECLARE newly_left, found_count BIGINT",
      map({ "DELETE FROM $_ WHERE table_id IN ($ids)" } qw(skipped left_rows)),
      "DELETE c FROM contested c WHERE c.table_id IN ($ids) AND NOT " . is_restored(),
      map({ find_contested($_) } grep { $_->{key} } @tables),
      map { ($_->{key} ? compare_by_key($_) : compare_by_value($_), added_columns_rule($_), trigger_rule($_)) } @tables)
    . "REPEAT\nSET newly_left = 0;\n" . statements(map { ($_, "SET newly_left = newly_left + ROW_COUNT()") } @rules)
    . "UNTIL newly_left = 0 END REPEAT;\n" . statements(map { list_left_rows($_) } @tables) . "END";
}
