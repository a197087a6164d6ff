# Copies tables from the private server of a recovery to a new schema on the primary. A dump would round FLOAT values
# and convert character sets, so each value travels as its bytes or with all its digits.
#
#   export CLIENT FOLDER SCHEMA DATABASE [TABLE...]   beside the private server; without tables, the whole database
#   claim|load|compare|drop CLIENT FOLDER SCHEMA OWNER   on the primary, with the login of its host's root
#
# CLIENT has the client's program and options, one on each line.
use strict;
use warnings;
use Fcntl qw(LOCK_EX);

use constant { BATCH_BYTES => 1 << 19, LONG_VALUE => 1 << 15, EXIT_REFUSED => 3 };
use constant SESSION => "SET NAMES utf8mb4, time_zone = '+00:00', sql_quote_show_create = 1, sql_safe_updates = 0, "
  . "sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES,NO_ENGINE_SUBSTITUTION', autocommit = 1;\n";
# Other engines, such as FEDERATED and MERGE, would write the rows into tables that are in use.
use constant OWN_ROWS => qr/^(InnoDB|MyISAM|Aria|MEMORY|ARCHIVE|CSV|ROCKSDB)$/i;

my ($mode, $client, $folder, $schema, @rest) = @ARGV;
my @client = (split(/\n/, $client), qw(-NB --quick --binary-mode --skip-reconnect --skip-force --max-allowed-packet=1G
  --default-character-set=utf8mb4));
$ENV{PATH} .= ":/usr/local/bin";
umask 077;
# The exit code of `die` would be errno, which can equal EXIT_REFUSED.
$SIG{__DIE__} = sub { print STDERR $_[0]; exit 1 };

sub name { join ".", map { "`" . s/`/``/gr . "`" } @_ }
sub literal { "_utf8mb4 X'" . unpack("H*", $_[0]) . "'" }
sub comment { join "", map { "-- $_\n" } map { split /\n/ } @_ }
sub refuse { print STDERR "$_[0]\n"; exit EXIT_REFUSED }

sub write_file {
  my ($path, @texts) = @_;
  open my $file, ">", "$path.new" or die "$folder/$path: $!\n";
  print $file @texts and close $file and rename "$path.new", $path or die "$folder/$path: $!\n";
}

sub lines_of {
  open my $file, "<", $_[0] or die "$folder/$_[0]: $!\n";
  return map { s/\n\z//r } <$file>;
}

sub write_records { my $path = shift; write_file($path, map { join("\t", map { unpack "H*" } @$_) . "\n" } @_) }
sub records_of { map { [map { pack "H*", $_ } split /\t/, $_, -1] } lines_of($_[0]) }

# The statement for a wide table is too long for an argument.
sub each_line {
  my ($sql, $each) = @_;
  write_file("query.sql", SESSION, "$sql;\n");
  open my $output, "-|", "sh", "-c", 'exec "$@" <query.sql', "sh", @client or die "sh: $!\n";
  while (my $line = <$output>) { chomp $line; $each->($line) }
  close $output or die "the statement has failed: " . substr($sql, 0, 200) . "\n";
}

sub rows {
  my @rows;
  my %escaped = (n => "\n", t => "\t", 0 => "\0", "\\" => "\\");
  each_line($_[0], sub { push @rows, [map { s/\\(.)/$escaped{$1}/gr } split /\t/, $_[0], -1] });
  return @rows;
}
sub row { @{(rows($_[0]))[0] // []} }

# The first column of the result is a schema. It is compared again, because information_schema may ignore case.
sub rows_in {
  my ($database, $table, $key, $columns, $more) = @_;
  return map { [@$_[1 .. $#$_]] } grep { $_->[0] eq $database }
    rows("SELECT $key, $columns FROM information_schema.$table WHERE $key = " . literal($database) . ($more // ""));
}

# Each object as its kind and its name. Routines come before the views that may call them.
sub objects_of {
  my ($database) = @_;
  return rows_in($database, "routines", "routine_schema", "routine_type, routine_name", " ORDER BY 2, 3"),
    rows_in($database, "tables", "table_schema", "IF(table_type = 'VIEW', 'VIEW', 'TABLE'), table_name, table_type, "
      . "engine, COALESCE(data_length + index_length, 0)", " ORDER BY 3"),
    rows_in($database, "triggers", "trigger_schema", "'TRIGGER', trigger_name, event_object_table",
      " ORDER BY action_order"),
    rows_in($database, "events", "event_schema", "'EVENT', event_name");
}

# The expression that prints a column's value as an exact SQL literal.
sub exact_value {
  my ($column, $type) = @{$_[0]}{qw(name type)};
  return "CAST($column AS UNSIGNED)" if $type =~ /^(bit|enum|set|year)$/;
  return "CONCAT('''', $column + 0e0, '''')" if $type =~ /^(float|double)$/;
  return "CONCAT('''', $column, '''')" if $type =~ /^((tiny|small|medium|big)?int|decimal|date.*|time.*|inet.|uuid)$/;
  return "CONCAT('CONVERT(X''', HEX($column), ''' USING utf8mb4)')" if $type eq "json";
  return "CONCAT('X''', HEX($column), '''')";
}

# The select list of a checksum that does not depend on the order of the rows.
sub checksum {
  my @values = map {
    my $column = $_->{name};
    $_->{type} =~ /^(float|double)$/ ? "$column + 0e0"
      : $_->{type} =~ /^(enum|set)$/ ? ($column, "CAST($column AS UNSIGNED)")
      # MySQL's JSON can hold types that its text does not show.
      : $_->{type} eq "json" ? ($column, "$column = CAST(CAST($column AS CHAR) AS JSON)")
      : $column;
  } @_;
  my $row = join ", ", map { "COALESCE(SHA2(CAST(($_) AS BINARY), 256), '-')" } @values;
  return "COUNT(*), SUM(CAST(CONV(LEFT(SHA2(CONCAT($row), 256), 16), 16, 10) AS UNSIGNED))";
}

# In hex, a long value could exceed the primary's max_allowed_packet.
sub shortened {
  my %escaped = ("\0" => "0", "\n" => "n", "\r" => "r", "\\" => "\\", "'" => "'");
  return $_[0] =~ s{X'([0-9A-F]+)'}{"_binary'" . pack("H*", $1) =~ s/([\0\n\r\\'])/\\$escaped{$1}/gr . "'"}ger;
}

# Returns about the bytes of the rows.
sub export_rows {
  my ($load, $source, $copy, @columns) = @_;
  my $insert = "INSERT INTO $copy (" . join(", ", map { $_->{name} } @columns) . ") VALUES ";
  my ($batch, $size) = ("", 0);
  my $flush = sub { print $load $insert, $batch, ";\n" or die "$folder: $!\n" if $batch ne ""; $batch = "" };
  each_line("SELECT " . join(", ", map { exact_value($_) } @columns) . " FROM $source", sub {
    my $values = $_[0] =~ tr/\t/,/r;
    $size += length($values) / 2;
    $values = shortened($values) if length $values > LONG_VALUE;
    $flush->() if length($batch) + length($values) > BATCH_BYTES;
    $batch .= ($batch eq "" ? "" : ",") . "($values)";
  });
  $flush->();
  # SHOW CREATE TABLE rounds these defaults too. The server shows the exact one only with a row.
  for my $column (grep { $_->{type} eq "float" and $_->{default} =~ /^-?\d[\d.e-]*$/ } @columns) {
    my ($default) = row("SELECT DEFAULT($column->{name}) + 0e0 FROM $source LIMIT 1");
    print $load "ALTER TABLE $copy ALTER $column->{name} SET DEFAULT $default;\n" if defined $default;
  }
  return $size;
}

# The statements for a table that still exists. It may have later rows, so none is replaced or deleted.
sub merge {
  my ($live, $copy, @columns) = @_;
  my @names = map { $_->{name} } @columns;
  my $same = join " AND ", map { "live.$_->{name} = copy.$_->{name}" } grep { $_->{is_key} } @columns;
  return comment("$live exists, and has no primary key. Choose its rows from $copy by hand.") unless $same;
  my $list = join ", ", @names;
  return comment("$live exists. This adds the missing rows, also those deleted on purpose since. Triggers fire.")
    . "INSERT INTO $live ($list) SELECT $list FROM $copy copy\n"
    . "  WHERE NOT EXISTS (SELECT 1 FROM $live live WHERE $same);\n"
    . comment("To reset changed rows too, which discards their later changes:",
      "UPDATE $live live JOIN $copy copy ON $same SET " . join(", ", map { "live.$_ = copy.$_" } @names) . ";");
}

# The statements that create a view, routine, trigger or event, with the settings of its author.
sub definition {
  my ($database, $kind, $object) = @_;
  my (undef, @fields) = row("SET character_set_results = binary; SHOW CREATE $kind " . name($database, $object));
  my $sql_mode = $kind eq "VIEW" ? "" : shift @fields;
  my $zone = $kind eq "EVENT" ? shift @fields : "+00:00";
  my ($text, $character_set, $collation) = @fields;
  # The backup of a replica does not show which events were enabled on the primary.
  $text =~ s/(ON COMPLETION (?:NOT )?PRESERVE DISABLE) ON (?:SLAVE|REPLICA)/$1/ if $kind eq "EVENT";
  return "SET NAMES $character_set, collation_connection = $collation, sql_mode = '$sql_mode', time_zone = '$zone';\n"
    . "DELIMITER ;;\n$text\n;;\nDELIMITER ;\nSET NAMES utf8mb4;\n"
    . ($kind eq "EVENT" ? comment("To let it run: ALTER EVENT " . name($database, $object) . " ENABLE;") : "");
}

# Names the tables that a change of the copied ones reaches through foreign keys, directly or not.
sub print_children {
  my ($database, @tables) = @_;
  my @keys = rows("SELECT CONCAT(unique_constraint_schema, '.', referenced_table_name), CONCAT(constraint_schema, '.', "
    . "table_name) FROM information_schema.referential_constraints WHERE delete_rule IN ('CASCADE', 'SET NULL') "
    . "OR update_rule IN ('CASCADE', 'SET NULL')");
  my @parents = map { "$database.$_" } @tables;
  my %is_seen = map { $_ => 1 } @parents;
  while (defined(my $parent = shift @parents)) {
    my @children = grep { not $is_seen{$_}++ } map { $_->[1] } grep { $_->[0] eq $parent } @keys;
    print "child $_\n" for @children;
    push @parents, @children;
  }
}

# Definitions of the objects other than tables. A view follows the views that it reads.
sub other_parts {
  my ($database, @objects) = @_;
  my @parts = map { [@$_[0, 1], definition($database, @$_[0, 1]), ""] } @objects;
  my @views = grep { $_->[0] eq "VIEW" } @parts;
  my (@ordered, %is_placed, $place);
  $place = sub {
    my ($part) = @_;
    return if $is_placed{$part}++;
    $place->($_) for grep { $part->[0] eq "VIEW" and index($part->[2], name($database, $_->[1])) >= 0 } @views;
    push @ordered, $part;
  };
  $place->($_) for @parts;
  return @ordered;
}

# Writes load.sql.gz, checksums, and parts: for each object the statements if it is gone, and if it exists.
sub export {
  my ($database, @wanted) = @rest;
  # A login path of root would override the private server's socket.
  $ENV{MYSQL_TEST_LOGIN_FILE} = "/nonexistent";
  my ($found) = rows_in($database, "schemata", "schema_name", "default_collation_name");
  refuse("the recovered data has no database $database") unless $found;
  my @objects = objects_of($database);
  my %is_wanted = map { $_ => 1 } @wanted;
  my @tables = grep { $_->[0] eq "TABLE" and (not @wanted or $is_wanted{$_->[1]}) } @objects;
  my %columns = map { $_->[1] => [] } @tables;
  $columns{$_} or refuse("the recovered data has no table $database.$_") for @wanted;
  $_->[3] =~ OWN_ROWS or refuse("$database.$_->[1] has the engine $_->[3]; name the other tables") for @tables;
  push @{$columns{$_->[0]}}, { name => name($_->[1]), type => $_->[2], is_key => $_->[3] eq "PRI", default => $_->[4],
    is_generated => scalar($_->[5] =~ /(VIRTUAL|STORED) GENERATED/) }
    for rows_in($database, "columns", "table_schema", "table_name, column_name, data_type, column_key, column_default, "
      . "extra", " ORDER BY ordinal_position");

  open my $load, "|-", "gzip -1 >load.sql.gz" or die "gzip: $!\n";
  print $load SESSION, "CREATE DATABASE ", name($schema), " COLLATE $found->[0];\nUSE ", name($schema), ";\n";
  my ($size, @checksums, @parts, @keys) = (0);
  for (@tables) {
    my (undef, $table, $type, undef, $estimate) = @$_;
    my ($live, $copy) = (name($database, $table), name($schema, $table));
    my @stored = grep { not $_->{is_generated} } @{$columns{$table}};
    my (undef, $create) = row("SHOW CREATE TABLE $live");
    # With its foreign keys, the copy would restrict or follow changes of the live tables.
    while ($create =~ s/,\n  (CONSTRAINT `(?:[^`]|``)+` FOREIGN KEY .*?)(?=,?\n)//) {
      push @keys, ["TABLE", $table, "ALTER TABLE $live ADD $1;\n", ""];
    }
    print $load "$create;\n";
    my $bytes = export_rows($load, $live, $copy, @stored);
    $size += $bytes > $estimate ? $bytes : $estimate;
    my $checksum = checksum(@{$columns{$table}});
    push @checksums, [$table, $checksum, row("SELECT $checksum FROM $live")];
    push @parts, ["TABLE", $table, "RENAME TABLE $copy TO $live;\n", merge($live, $copy, @stored)];
    print "versioned $database.$table\n" if $type eq "SYSTEM VERSIONED";
  }
  close $load or die "$folder/load.sql.gz was not written\n";
  my @others = grep { @wanted ? $_->[0] eq "TRIGGER" && $is_wanted{$_->[2]} : $_->[0] ne "TABLE" } @objects;
  write_records("checksums", @checksums);
  write_records("parts", [$database, $found->[0]], @parts, @keys, other_parts($database, @others));
  system(qw(tar --remove-files -cf copy.tar load.sql.gz checksums parts)) == 0 or die "tar has failed in $folder\n";
  print_children($database, map { $_->[1] } @tables);
  printf "size %.0f\n", $size;
}

sub is_claimed { -e "owner" and (lines_of("owner"))[0] eq $rest[0] }

# Only the run that has found the name unused may drop the schema.
sub claim {
  return if is_claimed();
  die "the schema $schema has appeared meanwhile. Roll this run back, and begin a new one\n"
    if -e "owner" or rows_in($schema, "schemata", "schema_name", "1");
  write_file("owner", "$rest[0]\n");
  system("sync", "owner", ".") == 0 or die "sync has failed in $folder\n";
}

sub drop_schema {
  # read_only does not stop root, whose writes would be errant transactions.
  die "this server is no longer the primary. Roll this run back, and begin a new one\n" if is_read_only();
  rows("DROP DATABASE " . name($schema)) if rows_in($schema, "schemata", "schema_name", "1");
}
sub is_read_only { (row('SELECT @@read_only'))[0] !~ /^(0|OFF)$/ }

sub load {
  is_claimed() or die "$folder belongs to another run\n";
  drop_schema();
  my $script = 'tar -xf copy.tar checksums parts && tar -xOf copy.tar load.sql.gz | gzip -d | "$@"';
  system("bash", "-o", "pipefail", "-c", $script, "bash", @client) == 0 or die "the load into $schema has failed\n";
  unlink "copy.tar";
}

# Compares the copy, and writes the statements that put it in place.
sub compare {
  for (records_of("checksums")) {
    my ($table, $checksum, @expected) = @$_;
    my @seen = row("SELECT $checksum FROM " . name($schema, $table));
    print "@seen" eq "@expected" ? "equal $seen[0]\n" : "differs $table\n";
  }
  my ($head, @parts) = records_of("parts");
  my ($database, $collation) = @$head;
  my %exists = map { ("@$_[0, 1]" => 1) } objects_of($database);
  write_file("put-in-place.sql", SESSION,
    comment("Foreign keys are not checked, so a row also comes back if its parent is gone."),
    # A column of a live table may have become narrower.
    "SET foreign_key_checks = 0, sql_mode = CONCAT(\@\@sql_mode, ',STRICT_ALL_TABLES');\n",
    "CREATE DATABASE IF NOT EXISTS ", name($database), " COLLATE $collation;\nUSE ", name($database), ";\n",
    map { $exists{"@$_[0, 1]"} ? $_->[3] : $_->[2] } @parts);
}

sub drop {
  return unless is_claimed();
  if (is_read_only()) { print "kept\n" } else { drop_schema() }
  system("rm", "-r", $folder) == 0 or die "$folder was not deleted\n";
}

exit if $mode eq "drop" and not -d $folder;
-d $folder or mkdir $folder or die "$folder: $!\n";
chdir $folder or die "$folder: $!\n";
# The program of a killed run may still be at work.
open my $lock, ">>", "lock" or die "$folder/lock: $!\n";
flock $lock, LOCK_EX or die "$folder/lock: $!\n";
my %modes = (export => \&export, claim => \&claim, load => \&load, compare => \&compare, drop => \&drop);
$modes{$mode}->();
close STDOUT or die "$!\n";
