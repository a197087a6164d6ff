# Compares the backup with the log. An applier finds a row by its key, and overwrites it whatever its other values are.
# So the private server logs what it applies, and each old row of the archived log must also be in that log.
use strict;
use warnings;

# Calls $each with the table and the values, by the numbers of their columns, of each old row in some logs.
sub each_old_row {
  my ($files, $each) = @_;
  my $program = is_mariadb() ? "mariadb-binlog" : "mysqlbinlog";
  open my $decoded, "-|", $program, qw(--no-defaults --base64-output=decode-rows --verbose), @$files
    or die "$program: $!\n";
  my ($table, $values);
  while (my $line = <$decoded>) {
    if ($line =~ /^###   @(\d+)=(.*)/) {
      $values->{$1} = $2 if $values;
      next;
    }
    $each->($table, $values) if $values;
    $values = $line eq "### WHERE\n" ? {} : undef;
    $table = $1 if $line =~ /^### (?:UPDATE|DELETE FROM) (.*)/;
  }
  close $decoded or die "$program cannot read @$files\n";
}

# Refuses unless the private server had the old rows that the log shows. A log may have only some of the columns.
sub require_logged_rows {
  my %by_name = map { $_->{name} => $_ } @_;
  my (%column_sets, %file);
  open $file{$_}, "|-", qw(sort -u -T . -o), "$_.rows" or die "sort: $!\n" for qw(logged applied);
  my $print = sub {
    my ($name, $table, $values, $numbers) = @_;
    print { $file{$name} } join("\t", $table->{id}, map { "$_=" . ($values->{$_} // "") } @$numbers), "\n"
      or die "sort: $!\n";
  };
  each_old_row(["accident"], sub {
    my ($table, $values) = ($by_name{$_[0]} // return, $_[1]);
    my @columns = @{$table->{columns}};
    # MySQL's applier may compute a generated column again, in another time zone.
    my @numbers = grep { exists $values->{$_} and writable($columns[$_ - 1]) } 1 .. @columns;
    my @key = key_of($table);
    return if @numbers <= @key;
    $print->("logged", $table, $values, $column_sets{$table->{name}}{"@numbers"} //= \@numbers);
  });
  my @logs = glob "new/opshost-applied.[0-9]*";
  die "the private server has no binary log. Roll this run back, and begin a new one\n" if %column_sets and not @logs;
  each_old_row(\@logs, sub {
    my ($name, $values) = @_;
    $print->("applied", $by_name{$name}, $values, $_) for values %{$column_sets{$name} // {}};
  }) if %column_sets;
  close $_ or die "sort has failed\n" for values %file;
  my @ids = qx(bash -o pipefail -c 'comm -23 logged.rows applied.rows | cut -f 1 | uniq -c');
  $? == 0 or die "comm has failed\n";
  unlink "logged.rows", "applied.rows";
  my %count = map { reverse split " " } @ids;
  my @differing = map { title_of($_) . " ($count{$_->{id}})" } grep { $count{$_->{id}} } @_;
  refuse("the backup disagrees with the log about rows of " . join(", ", @differing) . ". It is of a replica that has "
    . "drifted, or changes were not logged. Name another one with --backup") if @differing;
}
