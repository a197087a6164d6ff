# The statements with which the private server copies a table, and compares it with such a copy.
use strict;
use warnings;

sub copies_schema { "$ARGV[3]_copies" }
sub copy_of { name(copies_schema(), "$_[1]_$_[0]{id}") }

sub create {
  my ($name, $table, @indexes) = @_;
  return "DROP TABLE IF EXISTS $name",
    "CREATE TABLE " . numbered_table($name, $table->{columns}, [key_of($table)], @indexes);
}

sub copy {
  my ($table, $side) = @_;
  my $copy = copy_of($table, $side);
  return create($copy, $table),
    "INSERT INTO $copy SELECT NULL, " . copied_list("t", @{$table->{columns}}) . " FROM $table->{name} t";
}

sub differences_by_key {
  my ($table, $copy, $before, $after) = @_;
  my ($id, @key) = (row_id("old"), key_of($table));
  my ($old, $new) = map { copied_list($_, @{$table->{columns}}) } qw(old new);
  my $same_key = same_key("old", "new", @key);
  return "INSERT INTO $before SELECT $id, $old FROM $copy old LEFT JOIN $table->{name} new ON $same_key "
      . "WHERE " . is_absent("new", $key[0]) . " OR NOT " . same_bytes("old", "new", @{$table->{columns}}),
    "INSERT INTO $after SELECT $id, $new FROM $before old STRAIGHT_JOIN $table->{name} new ON $same_key",
    "SET \@last = (SELECT COALESCE(MAX($id), 0) FROM $before old)",
    "INSERT INTO $after SELECT \@last := \@last + 1, $new FROM $table->{name} new LEFT JOIN $copy old ON $same_key "
      . "WHERE $id IS NULL";
}

# Without a key, a row is its values. If the number of equal rows has changed, all of them count as changed.
sub differences_by_value {
  my ($table, $copy, $before, $after) = @_;
  my ($groups, $hash) = (copy_of($table, "groups"), hash_of("t", @{$table->{columns}}));
  my $members = sub {
    "INSERT INTO $_[0] SELECT \@last := \@last + 1, " . copied_list("t", @{$table->{columns}})
      . " FROM $_[1] t STRAIGHT_JOIN $groups g ON g.hash = $hash";
  };
  return "DROP TABLE IF EXISTS $groups", "CREATE TABLE $groups (hash BINARY(32) PRIMARY KEY, old BIGINT)",
    "INSERT INTO $groups SELECT hash, SUM(is_old) FROM (SELECT $hash AS hash, 1 AS is_old FROM $copy t "
      . "UNION ALL SELECT $hash, 0 FROM $table->{name} t) u GROUP BY hash HAVING SUM(is_old) <> SUM(NOT is_old)",
    'SET @last = 0', $members->($before, $copy), $members->($after, $table->{name});
}

# Fills the tables $before and $after with the rows that differ from a copy. One row has the same number in both.
sub differences {
  my ($table, $side, $before, $after, @indexes) = @_;
  my $compare = $table->{key} ? \&differences_by_key : \&differences_by_value;
  return create($before, $table, @indexes), create($after, $table),
    $compare->($table, copy_of($table, $side), $before, $after);
}

sub is_marked {
  my ($table, $alias) = @_;
  my $where = $table->{key} ? " WHERE " . same_key("mark", $alias, key_of($table)) : "";
  return "EXISTS (SELECT 1 FROM " . copy_of($table, "contested") . " mark$where)";
}

# The aliases: mine is the row without the accident; was and became are the row before and after the kept transactions.
sub keep_by_key {
  my ($table, $mine, $was, $became, $marks) = @_;
  my ($key, @columns) = ([key_of($table)], @{$table->{columns}});
  my ($mine_id, $was_id, $became_id) = map { row_id($_) } qw(mine was became);
  my $changed = "$was was LEFT JOIN $became became ON $became_id = $was_id "
    . "LEFT JOIN $mine mine ON " . same_key("mine", "was", @$key);
  my $added = "$became became LEFT JOIN $was was ON $was_id = $became_id "
    . "LEFT JOIN $mine mine ON " . same_key("mine", "became", @$key) . " WHERE $was_id IS NULL";
  my $mark = sub { "INSERT INTO $marks (" . column_list(@$key) . ") SELECT " . copied_list($_[0], @$key) };
  my $is_free = "NOT " . is_marked($table, "was");
  return $mark->("was") . " FROM $changed WHERE $mine_id IS NULL OR IF($became_id IS NULL, NOT "
      . same_bytes("mine", "was", @columns) . ", " . is_contested($table, qw(mine was became)) . ")",
    $mark->("became") . " FROM $added AND $mine_id IS NOT NULL",
    map({ "UPDATE $changed SET " . field("mine", $_) . " = " . copied("became", $_)
      . " WHERE $became_id IS NOT NULL AND NOT " . same_values("was", "became", $_) . " AND $is_free" } @columns),
    "DELETE mine FROM $changed WHERE $became_id IS NULL AND $is_free",
    "INSERT INTO $mine SELECT NULL, " . copied_list("became", @columns) . " FROM $added AND NOT "
      . is_marked($table, "became");
}

sub keep_by_value {
  my ($table, $mine, undef, $became, $marks) = @_;
  my ($groups, $hash) = (copy_of($table, "groups"), hash_of("mine", @{$table->{columns}}));
  my $is_free = "NOT " . is_marked($table);
  return "INSERT INTO $marks (" . row_id() . ") SELECT NULL FROM $groups g LEFT JOIN (SELECT $hash AS hash, "
      . "COUNT(*) AS total FROM $mine mine GROUP BY 1) m ON m.hash = g.hash WHERE COALESCE(m.total, 0) <> g.old",
    "DELETE mine FROM $mine mine STRAIGHT_JOIN $groups g ON g.hash = $hash WHERE $is_free",
    "INSERT INTO $mine SELECT NULL, " . copied_list("became", @{$table->{columns}}) . " FROM $became became "
      . "WHERE $is_free",
    "DELETE FROM $groups";
}

# Repeats in the copy `before` what the kept transactions have changed, so that it stays the table without the accident.
# A row in which they have changed what the accident has damaged is marked instead. A second call changes nothing.
sub keep_changes {
  my ($table) = @_;
  my ($mine, $was, $became, $marks) = map { copy_of($table, $_) } qw(before was became contested);
  my $keep = $table->{key} ? \&keep_by_key : \&keep_by_value;
  return "START TRANSACTION", $keep->($table, $mine, $was, $became, $marks), "DELETE FROM $was", "DELETE FROM $became",
    "COMMIT";
}
