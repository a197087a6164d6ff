# What the programs of this folder share: the client, the definitions of tables, and exact comparisons of rows.
# internal/backups/row_programs.lua sends this text before theirs. The first argument of each program has the client
# and its options, one on each line.
use strict;
use warnings;
use Fcntl qw(LOCK_EX);

$ENV{PATH} .= ":/usr/local/bin";
umask 077;
# The exit code of `die` would be errno, which can equal that of a refusal.
$SIG{__DIE__} = sub { return if $^S; print STDERR $_[0]; exit 1 };

sub refuse { print STDERR "$_[0]\n"; exit 3 }
sub name { join ".", map { "`" . s/`/``/gr . "`" } @_ }
sub literal { $_[0] =~ /^[\w .,:-]*\z/a ? "'$_[0]'" : "_utf8mb4 X'" . unpack("H*", $_[0]) . "'" }
sub one_line { $_[0] =~ s/[\0-\x1f\x7f]/ /gr }
sub title_of { one_line("$_[0]{schema}.$_[0]{table}") }

# Old rows may have values that a strict mode refuses.
sub sql_mode { "NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES,NO_ENGINE_SUBSTITUTION" }

# In UTC each TIMESTAMP has its own text.
# The optimizer must look rows up by their keys: a scan would lock a whole table. MariaDB's cache of subqueries takes
# values for equal that differ in bytes.
sub session {
  return sprintf <<'SQL', sql_mode();
SET NAMES utf8mb4;
SET time_zone = '+00:00', sql_mode = '%s',
  autocommit = 1, unique_checks = 1, group_concat_max_len = 1048576, sql_safe_updates = 0, sql_big_selects = 1,
  sql_select_limit = 18446744073709551615, optimizer_switch = 'semijoin=off,materialization=off';
/*M! SET max_statement_time = 0, optimizer_switch = 'subquery_cache=off,exists_to_in=off' */;
/*!50708 SET max_execution_time = 0 */;
/*!80003 SET information_schema_stats_expiry = 0 */;
SQL
}

# Calls $each with the fields of each row of the result.
sub each_row {
  my ($sql, $each) = @_;
  my %escaped = (n => "\n", t => "\t", 0 => "\0", "\\" => "\\");
  my $is_parent = open(my $output, "-|") // die "fork: $!\n";
  unless ($is_parent) {
    open my $client, "|-", split(/\n/, $ARGV[0]), qw(-NB --quick --binary-mode --skip-reconnect --skip-force
      --max-allowed-packet=1G --default-character-set=utf8mb4) or die "the client has not started: $!\n";
    print $client session(), "$sql;\n";
    exit(close $client ? 0 : 1);
  }
  while (my $line = <$output>) {
    chomp $line;
    $each->(map { s/\\(.)/$escaped{$1}/gr } split /\t/, $line, -1);
  }
  close $output or die "the statement has failed: " . one_line(substr $sql, 0, 200) . "\n";
}

sub rows {
  my @rows;
  each_row(join(";\n", @_), sub { push @rows, [@_] });
  return @rows;
}
sub value { ((rows(@_))[0] // [])->[0] }
sub is_mariadb { $ARGV[0] =~ /^mariadb\n/ }

# Enters a folder, and waits for the program of a killed run. The lock lasts as long as the result.
sub enter {
  my ($folder, $file) = @_;
  chdir $folder or die "$folder: $!\n";
  open my $lock, ">>", $file or die "$folder/$file: $!\n";
  flock $lock, LOCK_EX or die "$folder/$file: $!\n";
  return $lock;
}

sub write_file {
  my ($path, @texts) = @_;
  open my $file, ">", "$path.new" or die "$path: $!\n";
  print $file @texts and close $file and system("sync", "$path.new") == 0 and rename "$path.new", $path
    or die "$path: $!\n";
  system("sync", ".") == 0 or die "$path: sync has failed\n";
}

sub read_file {
  open my $file, "<", $_[0] or die "$_[0]: $!\n";
  local $/;
  return scalar <$file>;
}

# A condition for rows of information_schema, whose own comparisons may ignore case.
sub is_one_of {
  my ($prefix, @tables) = @_;
  my $names = join ", ", map { literal("$_->{schema}.$_->{table}") } @tables;
  return @tables ? "CAST(CONCAT(${prefix}_schema, '.', ${prefix}_name) AS BINARY) IN ($names)" : "FALSE";
}

# Where the definition of a table is: the kind of a part, its view, its fields, a condition, and its order.
# Defaults, comments and keys that are not unique do not affect a restored row.
sub definition_sources {
  return (
    ["engine", "tables", ["engine"], "table_type <> 'VIEW'", "engine"],
    ["column", "columns", [qw(column_name data_type column_type collation_name is_nullable generation_expression),
      "CASE WHEN extra LIKE '%VIRTUAL GEN%' THEN 'virtual' WHEN extra LIKE '%STORED GEN%' THEN 'stored' END"],
      "TRUE", "ordinal_position"],
    ["unique", "statistics", [qw(index_name column_name sub_part)], "non_unique = 0", "index_name, seq_in_index"],
    ["check", "table_constraints", ["constraint_name"], "constraint_type = 'CHECK'", "constraint_name"],
    ["foreign", "key_column_usage",
      [qw(constraint_name column_name referenced_table_schema referenced_table_name referenced_column_name)],
      "referenced_table_name IS NOT NULL", "constraint_name, ordinal_position"],
  );
}

# The definitions of tables as texts, by their quoted names. A table that does not exist has none.
sub definitions_of {
  my $is_wanted = is_one_of("table", @_);
  my %texts;
  my @queries = map {
    my ($kind, $view, $fields, $condition, $order) = @$_;
    "SELECT table_schema, table_name, '$kind', " . join(", ", map { "COALESCE($_, '')" } @$fields)
      . " FROM information_schema.$view WHERE $is_wanted AND $condition ORDER BY $order";
  } definition_sources();
  for (rows(@queries)) {
    my ($schema, $table, @fields) = @$_;
    # The character set of a literal in an expression is that of the session which has loaded the dump.
    $fields[6] =~ s/_[a-z0-9]+(?=\\?')//g if $fields[0] eq "column";
    $texts{name($schema, $table)} .= join(" ", map { unpack "H*" } @fields) . "\n";
  }
  return \%texts;
}

# A definition as { engine, columns, column (by name), uniques, key, has_checks }. `key` identifies a row.
sub parsed {
  my ($text) = @_;
  my (%table, %uniques);
  for my $line (split /\n/, $text) {
    my ($kind, @fields) = map { pack "H*", $_ } split / /, $line, -1;
    if ($kind eq "engine") {
      $table{engine} = $fields[0];
    } elsif ($kind eq "column") {
      my %column;
      @column{qw(name type full_type collation nullable expression generated)} = @fields;
      # The server sets the period of a system-versioned row.
      $column{generated} = "virtual" if $column{expression} =~ /^ROW (START|END)$/;
      push @{$table{columns}}, $table{column}{$column{name}} = \%column;
    } elsif ($kind eq "check") {
      $table{has_checks} = 1;
    } elsif ($kind eq "unique") {
      my ($index, $column, $prefix) = @fields;
      my $unique = $uniques{$index} //= { parts => [] };
      $unique->{has_expression} = 1 if $column eq "";
      $unique->{has_prefix} = 1 if $prefix;
      push @{$unique->{parts}}, { %{$table{column}{$column}}, prefix => $prefix } if $table{column}{$column};
    }
  }
  $table{uniques} = [@uniques{sort { ($b eq "PRIMARY") <=> ($a eq "PRIMARY") or $a cmp $b } keys %uniques}];
  ($table{key}) = grep { not $_->{has_expression} and not grep { $_->{nullable} eq "YES" } @{$_->{parts}} }
    @{$table{uniques}};
  return \%table;
}

# All foreign keys of the server, as { child, parent, columns, referenced, rules }.
sub foreign_keys {
  my (@keys, %by_name);
  for (rows("SELECT table_schema, table_name, constraint_name, referenced_table_schema, referenced_table_name, "
    . "column_name, referenced_column_name FROM information_schema.key_column_usage "
    . "WHERE referenced_table_name IS NOT NULL ORDER BY 1, 2, 3, ordinal_position")) {
    my $key = $by_name{name(@$_[0 .. 2])} //= { child => name(@$_[0, 1]), parent => name(@$_[3, 4]),
      child_title => one_line("$_->[0].$_->[1]"), parent_title => one_line("$_->[3].$_->[4]"), rules => "" };
    push @keys, $key unless $key->{columns};
    push @{$key->{columns}}, $_->[5];
    push @{$key->{referenced}}, $_->[6];
  }
  for (rows("SELECT constraint_schema, table_name, constraint_name, CONCAT(delete_rule, ' ', update_rule) "
    . "FROM information_schema.referential_constraints")) {
    $by_name{name(@$_[0 .. 2])}{rules} = $_->[3];
  }
  return @keys;
}

sub field { "$_[0]." . name($_[1]{name}) }
sub is_numbered { $_[0]{type} =~ /^(bit|enum|set|year)$/ }
sub is_float { $_[0]{type} =~ /^(float|double)$/ }
sub has_exact_text { $_[0]{type} =~ /^((tiny|small|medium|big)?int|decimal|date.*|time.*)$/ }
# The columns that have the bytes of a row, and those that a statement can set.
sub stored { grep { $_->{generated} ne "virtual" } @_ }
sub writable { grep { not $_->{generated} } @_ }

# An expression whose bytes differ whenever the column's values do.
sub exact {
  my ($alias, $column) = @_;
  my $field = field($alias, $column);
  return "CAST($field AS UNSIGNED)" if is_numbered($column);
  # The text of a FLOAT has only six digits.
  return "$field * 1e0" if is_float($column);
  # MySQL's JSON can hold types that its text does not show.
  return "CONCAT($field = CAST(CAST($field AS CHAR) AS JSON), CAST($field AS CHAR))" if $column->{type} eq "json";
  return $field;
}

sub same_values {
  my ($one, $other, @columns) = @_;
  my @tests = map { "CAST(" . exact($one, $_) . " AS BINARY) <=> CAST(" . exact($other, $_) . " AS BINARY)" } @columns;
  return "(" . join(" AND ", @tests ? @tests : "TRUE") . ")";
}
sub same_bytes { same_values(@_[0, 1], stored(@_[2 .. $#_])) }

# A hash of the bytes of a row. It is the same on each server.
sub hash_of {
  my ($alias, @columns) = @_;
  my @values = map {
    my $is_short = is_numbered($_) || is_float($_) || has_exact_text($_);
    sprintf $is_short ? "COALESCE(CONCAT(%s), 'null')" : "COALESCE(SHA2(%s, 256), 'null')", exact($alias, $_);
  } stored(@columns);
  return "UNHEX(SHA2(CONCAT_WS(','" . join("", map { ", $_" } @values) . "), 256))";
}

# Equality as a key has it: by the collation, and never for NULL.
sub same_key {
  my ($one, $other, @columns) = @_;
  return join " AND ", map { field($one, $_) . " = " . field($other, $_) } @columns;
}

# For an outer join. IS NULL of the column itself is also true for the date 0000-00-00.
sub is_absent { "LENGTH(" . field(@_) . ") IS NULL" }
