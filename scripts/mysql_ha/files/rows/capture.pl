# Finds the rows that some transactions change. It runs beside the private server, which has the state before them:
# it copies the tables that they can reach, applies them, and compares.
#
#   CLIENT WORK RESULT SCHEMA   WORK/accident is their relay log, and RESULT has the GTIDs after them
#
# The lines after __DATA__ have ORIGIN FIRST LAST of the transactions to take back. The others in that log are kept.
# Without such lines, none is kept.
#
# SCHEMA gets the result, which docs/internals/formats.md describes.
use strict;
use warnings;

my (undef, $work, $result, $schema) = @ARGV;
my %chosen;
for (map { [split] } readline "main::DATA") { push @{$chosen{$_->[0]}}, [@$_[1, 2]] }
# Creating the copies of a table at a stop of the applier takes about as long as copying so many rows.
my ($MOST_COPIED_ROWS, $ROWS_OF_STOP) = (100_000_000, 20_000);
# Other engines keep their rows elsewhere, or lose them at a restart.
my $OWN_ROWS = qr/^(InnoDB|MyISAM|Aria|ARCHIVE|CSV|ROCKSDB)$/i;
my $CHANNEL = "FOR CHANNEL 'accident'";
# A login path of root would override the private server's socket.
$ENV{MYSQL_TEST_LOGIN_FILE} = "/nonexistent";
$ARGV[0] .= "\n--init-command=SET sql_log_bin = 0";
my $lock = enter($work, "capture.lock");
my ($REPLICA, $SOURCE, $CHANGE) = is_mariadb() || value("SELECT VERSION()") =~ /^(5\.|8\.0\.)/
  ? ("SLAVE", "MASTER", "CHANGE MASTER") : ("REPLICA", "SOURCE", "CHANGE REPLICATION SOURCE");

# The server may have prepared XA transactions, whose locks would block a copy.
sub run { rows("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED, READ WRITE", "USE " . name($schema), @_) }

sub applier_status {
  my $client = join " ", map { quotemeta } split /\n/, $ARGV[0];
  my $all = is_mariadb() ? "ALL SLAVES" : "$REPLICA";
  my $status = qx($client --vertical -e 'SHOW $all STATUS');
  $? == 0 or die "the private server does not answer\n";
  return { $status =~ s/^ *Replica_/Slave_/mgr =~ /^ *(\w+): (.*)/mg };
}

sub detach { rows("STOP $REPLICA $CHANNEL", "RESET $REPLICA ALL $CHANNEL") if %{applier_status()} }

sub attach {
  detach();
  my $relay = "$work/relay-accident.000001";
  unlink glob "relay-accident.*";
  link "accident", $relay or die "$relay: $!\n";
  write_file("relay-accident.index", "$relay\n");
  chown((stat "new")[4, 5], $relay, "relay-accident.index") == 2 or die "$relay: $!\n";
  rows("$CHANGE TO ${SOURCE}_HOST = 'archive', RELAY_LOG_FILE = 'relay-accident.000001', RELAY_LOG_POS = 4"
    . (is_mariadb() ? ", MASTER_USE_GTID = no" : "") . " $CHANNEL");
}

# Applies the transactions before a position of the relay log, or all.
sub apply {
  my ($position) = @_;
  my $until = $position ? "UNTIL RELAY_LOG_FILE = 'relay-accident.000001', RELAY_LOG_POS = $position" : "";
  rows(is_mariadb() ? "START SLAVE 'accident' SQL_THREAD $until" : "START $REPLICA SQL_THREAD $until $CHANNEL");
  for (my $round = 0; ; $round++) {
    my $status = applier_status();
    if ($status->{Slave_SQL_Running} ne "Yes") {
      return if $position and $status->{Relay_Log_Pos} == $position;
      refuse("the private server cannot apply them: $status->{Last_SQL_Error}");
    }
    last if $status->{Slave_SQL_Running_State} =~ /has read all relay log/;
    select undef, undef, undef, $round < 10 ? 0.01 : 0.2;
  }
  die "the applier has not stopped at the byte $position\n" if $position;
  my $has = value(is_mariadb() ? 'SELECT @@GLOBAL.gtid_slave_pos' : 'SELECT @@GLOBAL.gtid_executed');
  my ($seen, $expected) = map { join ",", sort split /[,\s]+/ } $has, $result;
  $seen eq $expected or die "the copy has the GTIDs $seen instead of $expected\n";
  rows("FLUSH ENGINE LOGS");
}

sub with_definition {
  my ($id, $database, $table, $text) = @_;
  return { %{parsed($text)}, id => $id, schema => $database, table => $table, name => name($database, $table),
    text => $text };
}

sub is_chosen {
  my ($origin, $number) = @_;
  # The runs are in the order of the log.
  my $runs = $chosen{$origin} // return !%chosen;
  shift @$runs while @$runs and $runs->[0][1] < $number;
  return @$runs && $runs->[0][0] <= $number;
}

# Splits the relay log into stretches of chosen and of kept transactions, each with the names of what it reaches.
# Also returns what statements that change definitions or accounts reach, and how many of these are chosen.
sub read_stretches {
  my ($tables) = @_;
  my $reach = reacher($tables, [triggers()], foreign_keys());
  my ($definitions, @stretches, %altered, %prepared, @of_transaction) = (0);
  each_row("SHOW RELAYLOG EVENTS IN 'relay-accident.000001' $CHANNEL", sub {
    my ($position, $type, $text) = @_[1, 2, 5];
    if ($type =~ /^Gtid(?!_list)/) {
      my @gtid = $text =~ /GTID(?: |_NEXT= ')([\w:-]+)[-:](\d+)/ or die "no GTID in the event at the byte $position\n";
      my $is_chosen = is_chosen(@gtid) ? 1 : 0;
      @of_transaction = ();
      return if @stretches and $stretches[-1]{is_chosen} == $is_chosen;
      $stretches[-1]{to} = $position if @stretches;
      push @stretches, { from => $position, to => 0, is_chosen => $is_chosen, names => {} };
    }
    @prepared{@of_transaction} = () if $type eq "XA_prepare";
    return unless $type =~ /^(Table_map|Query|Execute_load_query)/;
    my @names = map { $_->{name} } $reach->($type eq "Table_map" && $text =~ /\((.*)\)\z/s ? \"$1" : $text);
    my $statement = $text =~ s{^(use `(?:[^`]|``)*`; )?(\s|/\*.*?\*/)*}{}sr;
    # Its changes are logged earlier, maybe before this log.
    push @names, $stretches[-1]{is_chosen} ? keys %prepared : keys %$tables if $statement =~ /^XA COMMIT/i;
    @{$stretches[-1]{names}}{@names} = ();
    push @of_transaction, @names;
    return unless $statement =~ /^(CREATE|ALTER|DROP|RENAME|GRANT|REVOKE|SET\s+PASSWORD)\b(?!.{0,20}\bTEMPORARY\b)/i;
    $altered{$_} = 1 for @names;
    $definitions += $stretches[-1]{is_chosen};
  });
  return \@stretches, \%altered, $definitions;
}

# Copies a table, and returns the number of its rows.
sub copy_exactly {
  my ($table) = @_;
  my $checksum = checksum_of("t", @{$table->{columns}});
  # The statistics of a backup may say that the table is empty. The server would then scan it for each changed row.
  rows("ANALYZE TABLE $table->{name}") if $table->{engine} eq "InnoDB";
  my ($source, $copy) = map { $_->[0] } run(copy($table, "before"),
    map { "SELECT $checksum FROM $_ t" } $table->{name}, copy_of($table, "before"));
  $copy eq $source or refuse("SQL cannot copy some values of " . title_of($table));
  return $source =~ s/ .*//r;
}

# Copies the tables, and notes what the comparison needs to know about the state before.
sub prepare {
  rows(map { "DROP DATABASE IF EXISTS " . name($_) } $schema, copies_schema());
  my $tables = user_tables();
  my ($stretches, $altered, $statements) = read_stretches($tables);
  for my $stretch (@$stretches) {
    $stretch->{tables} = [@$tables{grep { $tables->{$_} } sort keys %{$stretch->{names}}}];
    $_->{$stretch->{is_chosen} ? "is_reached" : "has_kept"} = 1 for @{$stretch->{tables}};
  }
  my @reached = grep { $_->{is_reached} } @$tables{sort keys %$tables};
  my @copied = grep { $_->{engine} =~ $OWN_ROWS } @reached;
  my $definitions = definitions_of(@copied);
  rows(map { "CREATE DATABASE " . name($_) . " CHARACTER SET utf8mb4" } $schema, copies_schema());
  my ($id, $copied_rows, @stops) = (0, 0);
  for my $table (@copied) {
    my $name = name(@$table{qw(schema table)});
    refuse("the definition of " . title_of($table) . " may change between them, and kept transactions write it too")
      if $table->{has_kept} and $altered->{$name};
    @$table{qw(id text)} = (++$id, $definitions->{$name});
    my $defined = with_definition(@$table{qw(id schema table text)});
    $table->{rows} = copy_exactly($defined);
    run(create(copy_of($table, "contested"), $defined)) if $table->{has_kept};
  }
  for my $stretch (grep { not $_->{is_chosen} } @$stretches) {
    my @shared = grep { $_->{id} } @{$stretch->{tables}} or next;
    push @stops, join(" ", @$stretch{qw(from to)}, map { $_->{id} } @shared) . "\n";
    $copied_rows += $ROWS_OF_STOP + $_->{rows} for @shared;
  }
  refuse("kept transactions write the same tables at " . @stops . " places between them. Telling them apart would copy "
    . "more than $MOST_COPIED_ROWS rows; take back a shorter range") if $copied_rows > $MOST_COPIED_ROWS;
  write_file("stops", @stops);
  write_file("notes", $statements ? "statements $statements\n" : (),
    map { "uncompared " . title_of($_) . "\n" } grep { not $_->{id} } @reached);
  write_file("tables",
    map { join(" ", map { unpack "H*", $_ // "" } @$_{qw(id schema table text updated has_kept)}) . "\n" }
    values %$tables);
}

# What `prepare` has noted. Only a copied table has an id and a definition.
sub noted_tables {
  return map {
    my ($id, $database, $table, $text, $updated, $has_kept) = map { pack "H*", $_ } split / /, $_, -1;
    +{ %{with_definition($id, $database, $table, $text)}, updated => $updated, has_kept => $has_kept };
  } split /\n/, read_file("tables");
}

# Stops around each stretch of kept transactions that write a copied table. Each step can be repeated after a kill.
sub apply_all {
  my %copied = map { $_->{id} => $_ } grep { $_->{id} } noted_tables();
  add_units([foreign_keys()], grep { $_->{has_kept} } values %copied);
  my @steps = map {
    my ($from, $to, @ids) = split;
    my @tables = @copied{@ids};
    sub { apply($from); run(map { copy($_, "start") } @tables) },
      sub { apply($to); run(map { differences($_, "start", copy_of($_, "was"), copy_of($_, "became")) } @tables) },
      sub { run(map { keep_changes($_) } @tables) };
  } split /\n/, -e "stops" ? read_file("stops") : "";
  for my $step ((-e "step" ? read_file("step") : 0) .. $#steps) {
    $steps[$step]->();
    write_file("step", $step + 1);
  }
  apply();
  my $definitions = definitions_of(values %copied);
  require_logged_rows(grep { ($definitions->{$_->{name}} // "") eq $_->{text} } @copied{sort keys %copied});
}

# A unique key is checked for each row, so an UPDATE cannot exchange values. A row whose value another one needs is
# deleted and inserted instead.
sub mark_replaced {
  my ($table, $before, $after, $unique) = @_;
  my @parts = @{$unique->{parts}};
  my $is_needed = $unique->{has_prefix} ? "TRUE" : "EXISTS (SELECT 1 FROM $before other STRAIGHT_JOIN $after kept ON "
    . row_id("kept") . " = " . row_id("other") . " WHERE " . same_key("other", "new", @parts) . ")";
  return "UPDATE changes c JOIN $before old ON " . row_id("old") . " = c.row_id JOIN $after new ON " . row_id("new")
    . " = c.row_id SET c.action = 'replace' WHERE c.table_id = $table->{id} "
    . "AND (" . same_key("old", "new", @parts) . ") IS NOT TRUE AND $is_needed";
}

sub compare {
  my ($table, @foreign_keys) = @_;
  my ($before, $after) = map { side_table($_, $table) } qw(before after);
  my @uniques = grep { not $_->{has_expression} } @{$table->{uniques}};
  my @referenced = map { $_->{referenced} } grep { $_->{parent} eq $table->{name} } @foreign_keys;
  my @indexes = (map({ $_->{parts} } @uniques), map { [map { $table->{column}{$_} // () } @$_] } @referenced);
  my ($old_id, $new_id) = (row_id("old"), row_id("new"));
  my ($old_hash, $new_hash) = map { hash_of($_, @{$table->{columns}}) } qw(old new);
  my $insert = "INSERT INTO changes (table_id, row_id, action, before_hash, after_hash) SELECT $table->{id},";
  my $changed = "changes c LEFT JOIN $before old ON $old_id = c.row_id LEFT JOIN $after new ON $new_id = c.row_id";
  my ($count) = run(differences($table, "before", $before, $after, @indexes),
    "$insert $old_id, IF($new_id IS NULL, 'insert', 'update'), $old_hash, IF($new_id IS NULL, NULL, $new_hash) "
      . "FROM $before old LEFT JOIN $after new ON $new_id = $old_id",
    "$insert $new_id, 'delete', NULL, $new_hash FROM $after new LEFT JOIN $before old ON $new_id = $old_id "
      . "WHERE $old_id IS NULL",
    map({ mark_replaced($table, $before, $after, $_) } grep { $table->{key} and $_ != $table->{key} } @uniques),
    $table->{has_kept} ? "INSERT INTO interleaved SELECT c.table_id, c.row_id, " . is_marked($table, "old") . " OR "
      . is_marked($table, "new") . " FROM $changed WHERE c.table_id = $table->{id}" : (),
    "SELECT COUNT(*) FROM changes WHERE table_id = $table->{id}");
  return "DROP TABLE $before, $after" unless $count->[0];
  return "INSERT INTO tables VALUES ($table->{id}, " . join(", ", map { literal($_) } @$table{qw(schema table)})
    . ", '$table->{text}')";
}

sub compare_all {
  rows("DROP DATABASE IF EXISTS " . name($schema), "CREATE DATABASE " . name($schema) . " COLLATE utf8mb4_bin");
  my ($now, @copied, @notes) = user_tables();
  for my $table (noted_tables()) {
    my $live = delete $now->{$table->{name}};
    next if $table->{has_kept} and not $table->{id};
    push @notes, "redefined " . title_of($table) . "\n" and next unless $live;
    push @copied, $table and next if $table->{id};
    refuse("they have changed " . title_of($table) . ", which none of their statements names")
      if $live->{engine} =~ $OWN_ROWS and $live->{updated} ne "" and $live->{updated} ne $table->{updated};
  }
  push @notes, map { "created " . title_of($_) . "\n" } grep { $_->{schema} ne copies_schema() } values %$now;
  run("CREATE TABLE tables (table_id INT PRIMARY KEY, table_schema VARCHAR(64), table_name VARCHAR(64), "
      . "definition LONGTEXT) ENGINE = InnoDB",
    "CREATE TABLE changes (table_id INT, row_id BIGINT, action ENUM('insert', 'update', 'replace', 'delete'), "
      . "before_hash BINARY(32), after_hash BINARY(32), PRIMARY KEY (table_id, row_id)) ENGINE = InnoDB",
    "CREATE TABLE interleaved (table_id INT, row_id BIGINT, is_contested BOOL, PRIMARY KEY (table_id, row_id)) "
      . "ENGINE = InnoDB");
  my ($definitions, @foreign_keys) = (definitions_of(@copied), foreign_keys());
  my @endings;
  for my $table (sort { $a->{id} <=> $b->{id} } @copied) {
    if ($definitions->{$table->{name}} eq $table->{text}) {
      push @endings, compare($table, @foreign_keys);
    } else {
      push @notes, "redefined " . title_of($table) . "\n";
    }
  }
  my ($count) = run(@endings, "FLUSH ENGINE LOGS", "SELECT COUNT(*) FROM changes");
  write_file("captured", read_file("notes"), sort(@notes), "rows $count->[0]\n");
}

unless (-e "applied") {
  # The applier continues if this program is killed. After a crash of the server, nobody knows how far it has come.
  my $server = read_file("pid") . (stat "pid")[9];
  unless (-e "applying") {
    attach();
    prepare();
    write_file("applying", $server);
  }
  read_file("applying") eq $server
    or die "the private server has restarted while it applied them. Roll this run back, and begin a new one\n";
  apply_all();
  write_file("applied");
}
compare_all() unless -e "captured";
print read_file("captured");
close STDOUT or die "$!\n";
