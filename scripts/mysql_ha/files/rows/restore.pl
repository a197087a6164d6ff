# The procedure that restores the pending rows in one transaction, and proves its result.
#
# It first puts into a temporary table, for each table, the rows that must exist at the end. Triggers cannot be switched
# off, so it then corrects what they have done: the result is as if none had fired. For that, a table has these fields:
#
#   fires        its triggers may fire
#   is_written   triggers may write it. Then all its changed rows are wanted, also those that are left as they are
#   is_updated   they may do more there than insert rows
#   is_changed   the accident has changed it; a table that only triggers write has no rows in `changes`
use strict;
use warnings;

sub wanted { "wanted_$_[0]{id}" }
sub holds { "holds_$_[0]{id}" }
sub settable { writable(@{$_[0]{columns}}) }
sub is_involved { $_[0]{fires} || $_[0]{is_written} }
sub is_merged { is_listed("merged", "") }
sub is_due { "c.table_id = $_[0]{id} AND " . is_pending($_[0], "c.row_id") }
sub comment { join "", map { "-- " . one_line($_) . "\n" } @_ }
sub section { "\n" . comment(shift) . statements(@_) }
sub only_if { my $condition = shift; @_ ? "IF $condition THEN\n" . statements(@_) . "END IF" : () }

# The state 45001 begins another attempt. A message has at most 128 characters.
sub signal {
  my ($state, $condition, $text) = @_;
  my $message = substr "Nothing is restored: $text" =~ s/[^\w .,:-]/_/agr, 0, 128;
  return only_if($condition, "SIGNAL SQLSTATE '$state' SET MESSAGE_TEXT = '$message'");
}
sub fail_if { signal("45000", @_) }
sub retry_if { signal("45001", @_) }

# MySQL refuses a statement whose triggers could write a table without transactions, even if it finds no row.
sub if_due {
  my ($table, $actions, @statements) = @_;
  return "SELECT COUNT(*) INTO found_count FROM changes c WHERE c.action IN ($actions) AND " . is_due($table),
    only_if("found_count > 0", @statements);
}
sub short_title { substr title_of($_[0]), -40 }

sub temporary_tables {
  my $create = sub { ("DROP TEMPORARY TABLE IF EXISTS $_[0]", "CREATE TEMPORARY TABLE $_[1]") };
  return $create->("merged", "merged (table_id INT, row_id BIGINT, PRIMARY KEY (table_id, row_id)) ENGINE = InnoDB"),
    $create->("tally", "tally (hash BINARY(32) PRIMARY KEY) ENGINE = InnoDB"),
    map { $create->(wanted($_), numbered_table(wanted($_), $_->{columns}, [key_of($_)])) } @_;
}

# Whether the live row is one of those that the accident has changed.
sub is_watched {
  my ($table) = @_;
  return "FALSE" unless $table->{is_changed};
  return "EXISTS (SELECT 1 FROM hashes h WHERE h.table_id = $table->{id} AND h.hash = "
    . hash_of("live", @{$table->{columns}}) . ")" unless $table->{key};
  return "(" . join(" OR ", map {
    "EXISTS (SELECT 1 FROM " . side_table($_, $table) . " w WHERE " . same_key("w", "live", key_of($table)) . ")";
  } qw(before after)) . ")";
}

sub want {
  my ($table, $id, $alias, $from) = @_;
  my @columns = @{$table->{columns}};
  return "INSERT INTO " . wanted($table) . " (" . row_id() . ", " . column_list(@columns) . ")\n"
    . "  SELECT $id, " . copied_list($alias, @columns) . "\n  FROM $from";
}

sub changes_with { "changes c STRAIGHT_JOIN " . side(@_) }
sub after_and_live {
  my ($table) = @_;
  return changes_with($table, "after", "new") . "\n    STRAIGHT_JOIN $table->{name} live ON "
    . same_key("live", "new", key_of($table));
}

# A row with a later write is "merged": it is the live row, with the old values in the columns that can be restored.
sub want_changed_rows {
  my ($table) = @_;
  my $is_due = is_due($table);
  my $old_rows = want($table, "c.row_id", "old",
    changes_with($table, "before", "old") . " WHERE $is_due AND NOT " . is_merged());
  unless ($table->{key}) {
    return $old_rows, "SELECT COUNT(*) INTO found_count FROM changes c WHERE $is_due",
      only_if("found_count = 0", want($table, "NULL", "live", "$table->{name} live WHERE " . is_watched($table)));
  }
  my $merged = "merged c STRAIGHT_JOIN " . side($table, "before", "old") . " STRAIGHT_JOIN "
    . side($table, "after", "new") . " STRAIGHT_JOIN " . side_of_wanted($table, "live");
  my $is_kept = $table->{is_written} ? " OR NOT " . is_pending($table, "c.row_id") : "";
  return "INSERT INTO merged SELECT c.table_id, c.row_id FROM " . after_and_live($table)
      . "\n  WHERE $is_due AND c.action <> 'delete' AND NOT (" . is_as($table, qw(after new)) . ")",
    $old_rows,
    map({ want($table, "c.row_id", "live", "$_->[0] WHERE $_->[1] AND (" . is_merged() . "$is_kept)") }
      with_live_row($table, "STRAIGHT_JOIN")),
    map { "UPDATE $merged\n  SET " . field("live", $_) . " = " . copied("old", $_)
      . " WHERE c.table_id = $table->{id} AND " . is_restorable($_) } @{$table->{damaged}};
}
sub side_of_wanted { wanted($_[0]) . " $_[1] ON " . row_id($_[1]) . " = c.row_id" }

# A SELECT ... INTO reads the transaction's snapshot without locks, so only the script's own triggers change its result.
sub other_rows {
  my ($table, $variable) = @_;
  my $summary = $table->{is_updated} ? checksum_of("live", @{$table->{columns}}) : "COUNT(*)";
  return "SELECT $summary INTO $variable FROM $table->{name} live WHERE NOT " . is_watched($table);
}

# Whether the rows that triggers add are those above the highest number.
sub is_appended {
  my ($table) = @_;
  return $table->{is_written} && !$table->{is_updated} && $table->{counter}
    && column_list(key_of($table)) eq column_list($table->{counter});
}

# Notes the rows that triggers must not change. An attempt in which they have done so is repeated with a locked copy.
sub note_other_rows {
  my ($table) = @_;
  my $MOST_HELD_ROWS = 100_000;
  return only_if(holds($table), "SELECT COUNT(*) INTO found_count FROM $table->{name}",
      fail_if("found_count > $MOST_HELD_ROWS", "a trigger changes other rows of " . short_title($table)
        . ". Drop it while the script runs"),
      want($table, "NULL", "live", "$table->{name} live WHERE NOT " . is_watched($table))),
    only_if("NOT " . holds($table), other_rows($table, "others_$table->{id}")),
    is_appended($table) ? "SELECT COALESCE(MAX(" . field("live", $table->{counter}) . "), 0) INTO top_$table->{id} "
      . "FROM $table->{name} live" : ();
}

sub wanted_and_live {
  my ($table, $join) = @_;
  return wanted($table) . " goal $join $table->{name} live ON " . same_key("live", "goal", key_of($table));
}
sub differs { "NOT " . same_values("live", "goal", settable($_[0])) }

# Every column is set, so that ON UPDATE changes none.
sub update_rows {
  my ($table) = @_;
  return "UPDATE " . wanted_and_live($table, "STRAIGHT_JOIN") . "\n  SET "
    . join(", ", map { field("live", $_) . " = " . copied("goal", $_) } settable($table))
    . "\n  WHERE " . differs($table);
}

# In batches, because one INSERT ... SELECT blocks all inserts into a table with AUTO_INCREMENT.
sub insert_rows {
  my ($table, $condition) = @_;
  my ($BATCH, $id, @columns) = (1000, row_id("goal"), settable($table));
  my $rest = wanted($table) . " goal WHERE $id > position";
  return "SET position = 0", "REPEAT\n" . statements(
    "SELECT MAX(id) INTO found_count FROM (SELECT $id AS id FROM $rest ORDER BY 1 LIMIT $BATCH) batch",
    "INSERT INTO $table->{name} (" . column_list(@columns) . ")\n  SELECT " . copied_list("goal", @columns)
      . "\n  FROM $rest AND $id <= found_count AND $condition",
    "SET position = found_count") . "UNTIL position IS NULL END REPEAT";
}

# The rows that must not exist, as what follows FROM.
sub unwanted_rows {
  my ($table) = @_;
  my $is_unwanted = "NOT EXISTS (SELECT 1 FROM " . wanted($table) . " goal WHERE "
    . same_key("goal", "live", key_of($table)) . ")";
  my $is_ours = $table->{is_written} ? "" : " AND " . is_pending($table, "c.row_id");
  my @changed = $table->{is_changed} ? with_live_row($table, "STRAIGHT_JOIN") : ();
  return map({ "$_->[0]\n  WHERE $_->[1]$is_ours AND $is_unwanted" } @changed),
    $table->{is_written} ? "$table->{name} live WHERE " . holds($table) . " AND $is_unwanted" : ();
}

sub delete_appended_rows {
  my ($table) = @_;
  my $number = field("live", $table->{counter});
  return only_if("NOT " . holds($table), "SET position = top_$table->{id}", "REPEAT\n" . statements(
    "SELECT MIN($number) INTO position FROM $table->{name} live WHERE $number > position AND NOT " . is_watched($table),
    "DELETE live FROM $table->{name} live WHERE $number = position") . "UNTIL position IS NULL END REPEAT");
}

# Lists the rows of a table without a key that occur more or less often than wanted.
sub tally {
  my ($table) = @_;
  my ($live, $goal) = map { hash_of($_, @{$table->{columns}}) } qw(live goal);
  return "DELETE FROM tally", "INSERT INTO tally SELECT hash FROM (SELECT $live AS hash, 1 AS surplus "
    . "FROM $table->{name} live\n    WHERE " . holds($table) . " OR " . is_watched($table)
    . "\n    UNION ALL SELECT $goal, -1 FROM " . wanted($table) . " goal) u GROUP BY hash HAVING SUM(surplus) <> 0";
}

sub restore_by_value {
  my ($table) = @_;
  my $is_tallied = sub { "EXISTS (SELECT 1 FROM tally t WHERE t.hash = " . hash_of($_[0], @{$table->{columns}}) . ")" };
  my @delete = "DELETE live FROM $table->{name} live WHERE " . $is_tallied->("live");
  my @insert = insert_rows($table, $is_tallied->("goal"));
  return tally($table), @delete, @insert if is_involved($table);
  return tally($table), if_due($table, "'delete'", @delete), if_due($table, "'insert'", @insert);
}

# No gap is locked without triggers. So the insert of a key that somebody has just taken must fail, not be left out.
sub restore_by_key {
  my ($table) = @_;
  my $has_action = sub {
    "EXISTS (SELECT 1 FROM changes c WHERE c.table_id = $table->{id} AND c.row_id = " . row_id("goal")
      . " AND c.action IN ($_[0]))";
  };
  return if_due($table, "'update'", update_rows($table) . " AND " . $has_action->("'update'")),
    if_due($table, "'insert', 'replace'", insert_rows($table, $has_action->("'insert', 'replace'")))
    unless is_involved($table);
  my @insert = insert_rows($table, "NOT EXISTS (SELECT 1 FROM $table->{name} live WHERE "
    . same_key("live", "goal", key_of($table)) . ")");
  # An update corrects what a trigger has set in an inserted row, and a new insert what one has set in an updated row.
  my @corrections = (update_rows($table),
    "DELETE live FROM " . wanted_and_live($table, "STRAIGHT_JOIN") . " WHERE " . differs($table), @insert);
  return is_appended($table) ? delete_appended_rows($table) : (), map({ "DELETE live FROM $_" } unwanted_rows($table)),
    update_rows($table), @insert, $table->{fires} ? @corrections : ();
}

# A column that is generated from a TIMESTAMP was computed in the zone of the clients.
sub in_zone_of_clients {
  my ($tables, @statements) = @_;
  my @zoned = map {
    my $expressions = join " ", map { $_->{expression} } @{$_->{columns}};
    grep { $_->{type} eq "timestamp" and index($expressions, name($_->{name})) >= 0 } @{$_->{columns}};
  } @$tables;
  return @zoned ? ('SET time_zone = @@GLOBAL.time_zone', @statements, "SET time_zone = '+00:00'") : @statements;
}

# @written has the tables that its triggers may write.
sub restore_table {
  my ($table, @written) = @_;
  return section("Restore " . title_of($table) . ".",
    in_zone_of_clients([$table, @written], $table->{key} ? restore_by_key($table) : restore_by_value($table)));
}

# The hashes of `changes` are from the private server. A merged row has its old values from a copy with such a hash.
sub prove_rows {
  my ($table) = @_;
  my $is_wrong = fail_if("found_count > 0", is_involved($table)
    ? "a trigger changes the rows of " . short_title($table) . ". Drop it while the script runs"
    : "the server has stored other values in " . short_title($table));
  return tally($table), "SELECT COUNT(*) INTO found_count FROM tally", $is_wrong unless $table->{key};
  my $is_whole = "NOT " . is_merged() . " AND NOT " . is_listed("interleaved", "");
  my @hashed = $table->{is_changed} && $table->{is_unaltered} ? with_live_row($table, "LEFT JOIN") : ();
  my @wrong = (unwanted_rows($table),
    wanted_and_live($table, "LEFT JOIN") . " WHERE " . is_gone($table) . " OR " . differs($table),
    map { "$_->[0]\n  WHERE $_->[1] AND " . is_pending($table, "c.row_id") . " AND $is_whole AND NOT ("
      . is_as($table, qw(before old)) . ")" } @hashed);
  return map { ("SELECT COUNT(*) INTO found_count FROM $_ LOCK IN SHARE MODE", $is_wrong) } @wrong;
}

# `decide` has locked neither parents nor children, so a writer may have come in between.
sub prove_foreign_keys {
  my ($table, $site) = @_;
  my $sides = "changes c LEFT JOIN " . side($table, "before", "old") . " LEFT JOIN " . side($table, "after", "new");
  my $check = sub {
    my ($key, $joins, $child, $condition) = @_;
    return "SELECT COALESCE(SUM(" . is_absent("parent", columns_named($key->{referenced})) . "), 0) INTO found_count\n"
        . "  FROM $sides$joins\n    LEFT JOIN $key->{parent} parent ON " . refers($child, "parent", $key)
        . "\n  WHERE " . is_due($table) . " AND $condition LOCK IN SHARE MODE",
      retry_if("found_count > 0", "writers keep changing the relatives of " . short_title($table));
  };
  return map({ $check->($_, "", "old", only_in("old", columns_named($_->{columns}))) }
      grep { $site->{exists}{$_->{parent}} } keys_to_parents($table, $site)),
    map { $check->($_, " STRAIGHT_JOIN $_->{child} live ON " . refers("live", "new", $_), "live",
      only_in("new", columns_named($_->{referenced}))) } keys_of_children($table, $site);
}

sub prove_other_rows {
  my @checks = map {
    only_if("NOT " . holds($_), other_rows($_, "summary"),
      only_if("summary <> others_$_->{id}", "SET " . holds($_) . " = TRUE, found_count = 1"));
  } @_;
  return "SET found_count = 0", @checks, retry_if("found_count > 0", "triggers keep changing other rows");
}

sub one_attempt {
  my ($site, @tables) = @_;
  my @changed = grep { $_->{is_changed} } @tables;
  my @keyed = grep { $_->{key} } @changed;
  my @written = grep { $_->{is_written} } @tables;
  my @involved = grep { is_involved($_) } @tables;
  my $count = sub { "SELECT COUNT(*) INTO found_count FROM $_[0]\n  WHERE $_[1]" };
  # Triggers and tables without a key need a snapshot and locked gaps.
  my $needs_gaps = $site->{logs_statements} || @involved || @keyed < @changed;
  my $ids = join ", ", 0, map { $_->{id} } @changed;
  return statements("SET TRANSACTION ISOLATION LEVEL " . ($needs_gaps ? "REPEATABLE READ" : "READ COMMITTED"),
      "START TRANSACTION")
    . section("Check the definitions. A table that this transaction has opened cannot be altered.",
      map({ $count->($_->{name}, "FALSE FOR UPDATE") } @tables), @{$site->{definition_checks}})
    . section("Lock the rows, and decide again.",
      map({ $count->($_->[0], "$_->[1] FOR UPDATE") } map { with_live_row($_, "STRAIGHT_JOIN") } @keyed),
      "CALL decide()", map({ want_changed_rows($_) } @changed), map { note_other_rows($_) } @written)
    . section("Delete the rows that the accident has added, and those that have exchanged unique values.",
      in_zone_of_clients(\@written, map {
        if_due($_, "'delete', 'replace'",
          "DELETE live FROM " . after_and_live($_) . "\n  WHERE c.action IN ('delete', 'replace') AND " . is_due($_));
      } @keyed))
    . join("", map { restore_table($_) } grep { not is_involved($_) } @tables)
    . (@involved ? "SET round = 0;\nREPEAT\n" . join("", map { restore_table($_, @written) } @involved)
      . "SET round = round + 1;\nUNTIL round = 2 END REPEAT;\n" : "")
    . section("Prove the result.", prove_other_rows(@written), map({ prove_rows($_) } @tables),
      map { prove_foreign_keys($_, $site) } @changed)
    . section("No row is restored twice.",
      "SELECT COALESCE(SUM(action = 'insert'), 0), COALESCE(SUM(action IN ('update', 'replace')), 0),\n"
        . "    COALESCE(SUM(action = 'delete'), 0) INTO inserted, updated, deleted FROM changes c\n"
        . "  WHERE c.table_id IN ($ids) AND NOT " . is_listed("skipped", ""),
      "INSERT INTO restored SELECT table_id, row_id FROM changes c\n  WHERE c.table_id IN ($ids) AND NOT "
        . is_listed("skipped", ""),
      "COMMIT");
}

# A procedure, because the client continues after an error in a file that it reads with `source`.
# A table whose triggers write another one comes before that one in @tables.
sub take_back_procedure {
  my ($site, @tables) = @_;
  my $ATTEMPTS = 5;
  # A row has changed since the snapshot; a key was taken meanwhile; a deadlock.
  my $RACES = "1020, 1062, 1213, SQLSTATE '45001'";
  my @variables = map {
    ("DECLARE " . holds($_) . " BOOL DEFAULT FALSE",
      $_->{is_written} ? ("DECLARE others_$_->{id} VARBINARY(99)", "DECLARE top_$_->{id} DECIMAL(20)") : ());
  } @tables;
  return "CREATE PROCEDURE take_back() SQL SECURITY INVOKER BEGIN\n" . statements(
      "DECLARE found_count, attempt, round, inserted, updated, deleted BIGINT DEFAULT 0",
      "DECLARE position DECIMAL(20)", "DECLARE summary VARBINARY(99)", @variables,
      "DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ROLLBACK; SET foreign_key_checks = 1; RESIGNAL; END",
      fail_if("NOT (" . is_primary() . ")", "this server is read-only. Run the script on the primary"))
    . "attempts: LOOP BEGIN\n" . statements(
      "DECLARE EXIT HANDLER FOR $RACES BEGIN ROLLBACK; IF attempt = $ATTEMPTS THEN RESIGNAL; END IF; END",
      "SET attempt = attempt + 1", "SET foreign_key_checks = 0, time_zone = '+00:00'")
    . one_attempt($site, @tables) . "LEAVE attempts;\nEND; END LOOP;\n"
    . statements("SET foreign_key_checks = 1",
      "SELECT inserted, updated, deleted, COUNT(*) AS left_rows FROM left_rows",
      # The run's exit code has reported those that it knew.
      only_if("(SELECT COUNT(*) FROM left_rows WHERE reason = 'partly restored') > $site->{partly_restored}",
        "SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'The changes are committed, but further rows are only partly "
          . "restored. See left_rows'")) . "END";
}
