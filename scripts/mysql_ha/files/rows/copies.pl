# The tables in which a take-back keeps rows, and which changes of one row get in each other's way.
use strict;
use warnings;

# The tables of the changed rows, and the column for the number of a row.
sub side_table {
  my ($side, $table) = @_;
  return name("${side}_$table->{id}_" . lc substr($table->{table} =~ s/\W/_/agr, 0, 40));
}
sub row_id { ($_[0] ? "$_[0]." : "") . "`opshost row`" }
sub key_of { $_[0]{key} ? @{$_[0]{key}{parts}} : () }
sub column_list { join ", ", map { name($_->{name}) } @_ }

# The name of an ENUM's member may be ambiguous, so its number is copied.
sub has_members { $_[0]{type} =~ /^(enum|set)$/ }
sub copied { has_members($_[1]) ? exact(@_) : field(@_) }
sub copied_list { my $alias = shift; join ", ", map { copied($alias, $_) } @_ }

# The parts of an index that is no longer than InnoDB allows. MariaDB's own unique keys can be longer.
sub index_on {
  my $CHARACTERS_OF_INDEX = 740;
  my $most = int($CHARACTERS_OF_INDEX / @_);
  my @parts = map {
    my $is_long = $_->{type} =~ /text|blob/;
    my ($length) = $_->{full_type} =~ /^(?:var)?(?:char|binary)\((\d+)\)/;
    my $prefix = $_->{prefix} || ($is_long && 100);
    $prefix = $most if ($prefix || $length || 0) > $most;
    name($_->{name}) . ($prefix ? "($prefix)" : "");
  } @_;
  return "KEY (" . join(", ", @parts) . ")";
}

# What follows CREATE TABLE for numbered rows with these columns. Generated columns become plain ones, so that keys can
# be checked. The server shows a member with a 4-byte character as `?`, so such a column holds the numbers.
sub numbered_table {
  my ($name, $columns, @indexes) = @_;
  my @columns = map {
    my $type = $_->{full_type} . ($_->{collation} && " COLLATE $_->{collation}");
    name($_->{name}) . " " . (has_members($_) && $type =~ /\?/ ? "BIGINT UNSIGNED" : $type) . " NULL";
  } @$columns;
  my %keys = map { index_on(@$_) => 1 } grep { @$_ } @indexes;
  return "$name (" . join(", ", row_id() . " BIGINT AUTO_INCREMENT PRIMARY KEY", @columns, sort keys %keys)
    . ") ENGINE = InnoDB ROW_FORMAT = DYNAMIC";
}

# A text that changes with any of the selected rows, whatever their order.
sub checksum_of {
  return "CONCAT(COUNT(*), ' ', COALESCE(SUM(CAST(CONV(LEFT(HEX(" . hash_of(@_) . "), 15), 16, 10) AS UNSIGNED)), 0))";
}

# Gives each table its `counter` (AUTO_INCREMENT), the columns that clients set as `chosen` (no ON UPDATE), and `units`.
# A unit is a list of columns that are only restored together: one chosen column, or those of a key or a check.
sub add_units {
  my ($foreign_keys, @tables) = @_;
  my %extras = map { name(@$_[0 .. 2]) => $_->[3] } rows("SELECT table_schema, table_name, column_name, extra "
    . "FROM information_schema.columns WHERE extra <> '' AND " . is_one_of("table", @tables));
  for my $table (@tables) {
    my $extra = sub { $extras{name(@$table{qw(schema table)}, $_[0]{name})} // "" };
    my @columns = @{$table->{columns}};
    ($table->{counter}) = grep { $extra->($_) =~ /auto_increment/i } @columns;
    $table->{chosen} = [grep { $extra->($_) !~ /on update/i } writable(@columns)];
    my @lists = map { [map { $_->{name} } @{$_->{parts}}] } @{$table->{uniques}};
    push @lists, map { $_->{columns} } grep { $_->{child} eq $table->{name} } @$foreign_keys;
    push @lists, map { $_->{referenced} } grep { $_->{parent} eq $table->{name} } @$foreign_keys;
    my ($created) = $table->{has_checks} ? rows("SHOW CREATE TABLE $table->{name}") : ["", ""];
    for my $check ($created->[1] =~ /\bCHECK (.*)/g) {
      push @lists, [grep { index($check, name($_)) >= 0 } map { $_->{name} } @columns];
    }
    my %units = map { column_list(@$_) => $_ } map({ [$_] } @{$table->{chosen}}),
      grep { @$_ } map { [map { $table->{column}{$_} // () } @$_] } @lists;
    $table->{units} = [@units{sort keys %units}];
  }
}

# The units in groups that share no column, each as { units, names }. A generated column joins those that it is made of.
sub unit_groups {
  my ($table) = @_;
  my @groups;
  for my $unit (@{$table->{units}}) {
    my (%names, @queue);
    for (@queue = @$unit; my $column = shift @queue; ) {
      push @queue, grep { index($column->{expression}, name($_->{name})) >= 0 } @{$table->{columns}}
        unless $names{$column->{name}}++;
    }
    my $meets = sub { grep { $names{$_} } @{$_[0]{names}} };
    my @met = grep { $meets->($_) } @groups;
    @groups = grep { not $meets->($_) } @groups;
    $names{$_} = 1 for map { @{$_->{names}} } @met;
    push @groups, { units => [map({ @{$_->{units}} } @met), $unit], names => [sort keys %names] };
  }
  return @groups;
}

# Whether a later write has given a unit that the accident has damaged a third value. The units are of a table or a group.
sub is_contested {
  my ($table, $before, $after, $later) = @_;
  my @tests = map {
    "NOT (" . join(" OR ", same_values($before, $after, @$_), same_values($later, $after, @$_),
      same_values($later, $before, @$_)) . ")";
  } @{$table->{units}};
  return "(" . join("\n      OR ", "FALSE", @tests) . ")";
}
