# Compares the captured rows with the live tables, and writes take-back.sql. Tables without transactions get review.sql.
# It runs on the primary, and changes only the schema that capture.pl has filled.
#
#   CLIENT FOLDER SCHEMA
#
# It prints `table INSERTS UPDATES DELETES AS_BEFORE LEFT (REASONS) TABLE` for each table, `review TABLE`, and
# `written TABLE` for each table that triggers write.
use strict;
use warnings;

my (undef, $folder, $schema) = @ARGV;
sub is_primary { q{CONCAT(@@read_only) IN ('0', 'OFF')} }
my $lock = enter($folder, "lock");
# read_only does not stop root, whose writes would be errant transactions.
value("SELECT " . is_primary())
  or die "this server is no longer the primary. Roll this run back, and begin a new one\n";
# Replicas with the format STATEMENT could not log rows.
my $format = value('SELECT @@binlog_format');
my $START = ($format eq "MIXED" ? "SET binlog_format = ROW;\n" : "") . "USE " . name($schema);
my @foreign_keys = foreign_keys();

sub run {
  my $isolation = $format eq "STATEMENT" ? "REPEATABLE READ" : "READ COMMITTED";
  return rows($START, "SET SESSION TRANSACTION ISOLATION LEVEL $isolation", @_);
}
sub procedure { "DROP PROCEDURE IF EXISTS $_[0];\nDELIMITER ;;\n$_[1];;\nDELIMITER ;\n" }
sub key_text { join " ", map { name($_->{name}) . $_->{collation} } @_ }

# Whether a copy of the former column and the present one show each value alike.
sub is_alike {
  my ($former, $present) = @_;
  return 0 if $former->{collation} ne $present->{collation} or $former->{expression} ne $present->{expression};
  return index($present->{full_type}, $former->{full_type} =~ s/\)$//r) == 0 if has_members($former);
  my $family = sub { $_[0]{full_type} =~ s/^\w*int\b.*/integer/r =~ s/^(varchar\b.*|\w*text)/text/r };
  return $family->($former) eq $family->($present);
}

# Why the script leaves a whole table.
sub obstacle_of {
  my ($table) = @_;
  my $live = $table->{live};
  unless ($table->{is_unaltered}) {
    my @keyed = (map({ @{$_->{parts}} } @{$live->{uniques}}),
      map { columns_named($_->{referenced}) } grep { $_->{parent} eq $table->{name} } @foreign_keys);
    return "changed definition" unless $table->{is_comparable} and has_columns($table, @keyed);
    return "changed definition" if grep { not is_alike($table->{column}{$_->{name}}, $_) } @{$table->{columns}};
  }
  return "no transactions" if $live->{engine} ne "InnoDB";
  return "unique expression" if grep { $_->{has_expression} } @{$live->{uniques}};
  return undef;
}

# `captured` has the columns of the copies. `columns` has those of them that still exist, and `added` the newer ones.
sub with_live_definition {
  my ($id, $database, $name, $text, $live_text) = @_;
  my ($captured, $live) = (parsed($text), parsed($live_text));
  my $table = { %$live, id => $id, schema => $database, table => $name, name => name($database, $name), live => $live,
    text => $live_text, captured => $captured->{columns}, is_unaltered => $text eq $live_text,
    columns => [map { $live->{column}{$_->{name}} // () } @{$captured->{columns}}],
    added => [grep { not $captured->{column}{$_->{name}} } writable(@{$live->{columns} // []})] };
  $table->{column} = { map { $_->{name} => $captured->{column}{$_->{name}} } @{$table->{columns}} };
  my ($key) = grep { $captured->{key} and key_text(@{$_->{parts}}) eq key_text(key_of($captured)) } @{$live->{uniques}};
  @$table{qw(key is_comparable)} = ($key // $captured->{key}, !!$key);
  $table->{obstacle} = obstacle_of($table);
  return $table;
}

sub read_tables {
  my @rows = run("SELECT * FROM tables ORDER BY table_id");
  my $definitions = definitions_of(map { +{ schema => $_->[1], table => $_->[2] } } @rows);
  my %tables = map { $_->[0] => with_live_definition(@$_, $definitions->{name(@$_[1, 2])} // "") } @rows;
  $tables{$_->[0]}{actions}{$_->[1]} = $tables{$_->[0]}{is_changed} = 1
    for run("SELECT DISTINCT table_id, action FROM changes");
  return @tables{map { $_->[0] } @rows};
}

# Sets the fields that restore.pl needs. Returns the further tables that triggers write.
sub follow_triggers {
  my ($triggers, @tables) = @_;
  my %by_name = map { $_->{name} => $_ } @tables;
  my (%triggers_of, %direct);
  push @{$triggers_of{name(@$_[0, 1])}}, $_ for @$triggers;
  my @firing = grep {
    my $actions = $_->{actions};
    grep { $actions->{$_->[3]} or $actions->{replace} } @{$triggers_of{$_->{name}} // []};
  } @tables or return;
  my ($all, $id) = (user_tables(), $tables[-1]{id});
  my $reach = reacher($all, []);
  my $table_named = sub {
    my $one = $all->{$_[0]};
    return $by_name{$_[0]} //= do {
      my $text = definitions_of($one)->{$_[0]};
      with_live_definition(++$id, @$one{qw(schema table)}, $text, $text);
    };
  };
  my $writes_of = sub {
    my ($queue, %written) = ([$_[0]{name}]);
    while (my $name = shift @$queue) {
      $direct{$name} //= [map { written_by($reach, $all, @$_[0, 2]) } @{$triggers_of{$name} // []}];
      my @pairs = @{$direct{$name}};
      while (my ($target, $is_updated) = splice @pairs, 0, 2) {
        push @$queue, $target unless exists $written{$target};
        $written{$target} ||= $is_updated;
      }
    }
    return \%written;
  };
  for my $table (@firing) {
    my $written = $writes_of->($table);
    my @written = map { $table_named->($_) } sort keys %$written;
    $table->{has_unsafe_triggers} = grep { $_->{obstacle} or @{$_->{added}} } $table, @written;
    next if $table->{has_unsafe_triggers};
    for my $one (@written) {
      $one->{is_written} = 1;
      $one->{is_updated} ||= $written->{$one->{name}};
    }
    $_->{fires} = 1 for grep { $triggers_of{$_->{name}} } $table, @written;
    $_->{depth} = keys %{$writes_of->($_)} for $table, @written;
  }
  return sort { $a->{id} <=> $b->{id} } grep { $_->{is_written} and not $_->{is_changed} } values %by_name;
}

# The checks that the statements still fit: the definitions of the tables, and the foreign keys that refer to them, are
# the same, and no trigger is new.
sub definition_checks {
  my @sums = map {
    my ($kind, $view, $fields, $condition) = @$_;
    my $values = join ", ", map { "CAST($_ AS BINARY)" } qw(table_schema table_name), @$fields;
    my $referring = $kind eq "foreign" ? " OR " . is_one_of("referenced_table", @_) : "";
    "(SELECT COALESCE(SUM(CRC32(CONCAT_WS(',', $values))), 0)\n    FROM information_schema.$view "
      . "WHERE (" . is_one_of("table", @_) . "$referring) AND $condition)";
  } definition_sources();
  my $fingerprint = "SELECT " . join("\n  + ", @sums);
  my $trigger = "CRC32(CONCAT_WS(',', "
    . join(", ", map { "CAST($_ AS BINARY)" } qw(event_object_table event_manipulation action_statement)) . "))";
  my $triggers = "FROM information_schema.triggers WHERE " . has_trigger(@_);
  my $known = join ", ", -1, map { $_->[0] } rows("SELECT $trigger $triggers");
  my $expected = value($fingerprint);
  return "$fingerprint\n  INTO found_count",
    fail_if("found_count <> $expected", "the definition of a table has changed. Run mysql_ha.recover again"),
    "SELECT COUNT(*) INTO found_count $triggers\n  AND $trigger NOT IN ($known)",
    fail_if("found_count > 0", "a table has a new trigger. Run mysql_ha.recover again");
}

# Groups the removed and added rows that have the same values outside of the key. A column of the key counts too if it
# has the same values on both sides. A table without a key is one group.
sub find_twins {
  my ($table) = @_;
  my $insert = "INSERT INTO twins SELECT c.table_id, c.row_id,";
  return "$insert '' FROM changes c WHERE c.table_id = $table->{id}" unless $table->{key};
  my @sides = map { changes_with($table, $_->[0], "t") . " WHERE c.table_id = $table->{id} AND c.action = '$_->[1]'" }
    ["before", "insert"], ["after", "delete"];
  my @key = key_of($table);
  my ($removed, $added) = run(map { "SELECT " . join(", ", map { checksum_of("t", $_) } @key) . " FROM $_" } @sides);
  my %has_moved = map { $key[$_]{name} => $removed->[$_] ne $added->[$_] } 0 .. $#key;
  my @same = grep { not $has_moved{$_->{name}} } @{$table->{chosen}};
  return map({ "$insert " . (@same ? hash_of("t", @same) : "''") . " FROM $_" } @sides),
    "DELETE t FROM twins t JOIN (SELECT twin FROM twins JOIN changes USING (table_id, row_id) WHERE table_id = "
      . "$table->{id} GROUP BY 1 HAVING MIN(action = 'insert') = MAX(action = 'insert')) single USING (twin) "
      . "WHERE t.table_id = $table->{id}";
}

sub damaged_columns {
  my ($table) = @_;
  my @columns = settable($table);
  my ($flags) = run("SELECT " . join(", ", map { "MIN(" . same_values("old", "new", $_) . ")" } @columns) . " FROM "
    . side_table("before", $table) . " old JOIN " . side($table, "after", "new", row_id("old")));
  return map { $columns[$_] } grep { $flags->[$_] eq "0" } 0 .. $#columns;
}

sub leave_table {
  my ($table) = @_;
  my @compared = !$table->{is_unaltered} ? () : $table->{key} ? compare_by_key($table)
    : (compare_by_value($table), twin_rule($table));
  return @compared, skip($table, $table->{obstacle}), list_left_rows($table);
}

# Each statement checks its rows itself, because nothing can be locked or rolled back.
sub review_of {
  my ($table) = @_;
  my @columns = settable($table);
  my $is_chosen = "c.table_id = $table->{id} AND " . reason_is($table, "c.row_id", " AND s.reason = 'no transactions'");
  my $insert = "INSERT INTO $table->{name} (" . column_list(@columns) . ")\n  SELECT " . copied_list("old", @columns)
    . "\n  FROM " . changes_with($table, "before", "old") . "\n  WHERE $is_chosen";
  return section(title_of($table) . " has no key. This also deletes later rows that equal a changed one.",
    "DELETE live FROM $table->{name} live WHERE " . is_watched($table), $insert) unless $table->{key};
  my $rows = after_and_live($table) . " LEFT JOIN " . side($table, "before", "old");
  my $is_intact = same_bytes("live", "new", @{$table->{columns}});
  my $set = join ", ", map { field("live", $_) . " = " . copied("old", $_) } @columns;
  return section(title_of($table), in_zone_of_clients([$table],
    "DELETE live FROM $rows\n  WHERE $is_chosen AND $is_intact AND c.action IN ('delete', 'replace')",
    "UPDATE $rows\n  SET $set\n  WHERE $is_chosen AND $is_intact AND c.action = 'update'",
    "$insert AND c.action IN ('insert', 'replace')\n    AND NOT EXISTS (SELECT 1 FROM $table->{name} live WHERE "
      . same_key("live", "old", key_of($table)) . ")"));
}

my @tables = read_tables();
my @open = grep { not $_->{obstacle} } @tables;
my @triggers = triggers();
my @all = (@open, follow_triggers(\@triggers, @tables));
@all = sort { ($b->{depth} // 0) <=> ($a->{depth} // 0) or $a->{id} <=> $b->{id} } @all;
my %site = (tables => { map { $_->{name} => $_ } @tables }, foreign_keys => \@foreign_keys,
  exists => { map { name(@$_) => 1 } rows("SELECT table_schema, table_name FROM information_schema.tables") },
  logs_statements => $format eq "STATEMENT", definition_checks => [definition_checks(@all)]);
# The checks have to be of the definitions from which the statements are made.
my $definitions = definitions_of(@all);
($definitions->{$_->{name}} // "") eq $_->{text} or die title_of($_) . " was altered just now. Resume the run\n"
  for @all;
my $text_of = sub { join "\0", sort map { "@$_" } @_ };
$text_of->(triggers()) eq $text_of->(@triggers) or die "a trigger was changed just now. Resume the run\n";
add_units(\@foreign_keys, @all, grep { $_->{obstacle} and $_->{is_unaltered} } @tables);
$_->{damaged} = [damaged_columns($_)] for grep { $_->{key} } @open;
$_->{has_twins} = 1 for grep { not $_->{key} } @tables;
$_->{has_twins} = 1 for grep { $_->{actions}{insert} and $_->{actions}{delete} } @open;

my $decide = procedure("decide", decide_procedure(\%site, @open));
my $create = sub {
  "CREATE TABLE IF NOT EXISTS $_[0] (table_id INT, row_id BIGINT, $_[1]PRIMARY KEY (table_id, row_id)) ENGINE = InnoDB";
};
my $keyless = join ", ", 0, map { $_->{id} } grep { not $_->{key} } @tables;
run($create->("restored", ""), $create->("skipped", "reason VARCHAR(20), "),
  $create->("interleaved", "is_contested BOOL, "), $create->("twins", "twin BINARY(32), KEY (table_id, twin), "),
  "DROP TABLE IF EXISTS left_rows",
  $create->("left_rows", "table_schema VARCHAR(64), table_name VARCHAR(64), reason VARCHAR(20), "
    . "row_before LONGTEXT, row_after LONGTEXT, row_now LONGTEXT, contested_columns LONGTEXT, "),
  "CREATE TABLE IF NOT EXISTS contested (table_id INT, row_id BIGINT, column_name VARCHAR(64) COLLATE utf8mb4_bin, "
    . "PRIMARY KEY (table_id, row_id, column_name)) ENGINE = InnoDB",
  "CREATE TABLE IF NOT EXISTS hashes (table_id INT, hash BINARY(32), total BIGINT, PRIMARY KEY (table_id, hash)) "
    . "ENGINE = InnoDB",
  map({ "DELETE FROM $_" } qw(skipped twins hashes)),
  "INSERT INTO hashes SELECT table_id, COALESCE(before_hash, after_hash), SUM(action = 'delete') FROM changes "
    . "WHERE table_id IN ($keyless) GROUP BY 1, 2",
  map({ find_twins($_) } grep { $_->{has_twins} } @tables),
  map({ leave_table($_) } grep { $_->{obstacle} } @tables),
  $decide . "CALL decide()", "DROP PROCEDURE decide");

my %counts;
$counts{$_->[0]}{$_->[1]} = $_->[2] for run("SELECT table_id, COALESCE(l.reason, s.reason, IF(action = 'replace', "
  . "'update', action)), COUNT(*) FROM changes LEFT JOIN skipped s USING (table_id, row_id) "
  . "LEFT JOIN left_rows l USING (table_id, row_id) GROUP BY 1, 2");
$site{partly_restored} = 0;
$site{partly_restored} += $_->{"partly restored"} // 0 for values %counts;
my @reviewed = grep { $counts{$_->{id}}{"no transactions"} and not $_->{has_unsafe_triggers} } @tables;
write_file("review.sql", comment("Statements for tables without transactions. Nothing checks their result.",
    "Where a table has a key, they change only rows that are still as the accident has left them."),
  session(), statements($START), map { review_of($_) } @reviewed) if @reviewed;
write_file("take-back.sql", comment(
    "Restores the rows of $schema.changes, in one transaction. Nothing cascades, and what triggers do is undone.",
    "It locks the rows, decides again, and lists those that it leaves in left_rows. It rolls back on a wrong result.",
    "c is a changed row; old, new and live are its values before the accident, after it, and now; goal is the result."),
  session(), statements("SET sql_log_bin = IF(" . is_primary() . ", \@\@sql_log_bin, 0)", $START), "\n",
  procedure("take_back", take_back_procedure(\%site, @all)), "\n", $decide, "\n",
  statements(temporary_tables(@all), "CALL take_back()"));

for my $table (@tables) {
  my %left = %{$counts{$table->{id}}};
  my @numbers = map { delete $left{$_} // 0 } qw(insert update delete), "as before";
  my $total = 0;
  $total += $_ for values %left;
  my $reasons = join ", ", map { "$_: $left{$_}" } sort keys %left;
  print "table @numbers $total ($reasons) ", title_of($table), "\n";
}
print "review ", title_of($_), "\n" for @reviewed;
print "written ", title_of($_), "\n" for grep { $_->{is_written} } @all;
close STDOUT or die "$!\n";
