# Reads archived binary logs of MySQL and MariaDB. lib/salvage/format.lua describes the events.
#
#   index LATEST                          what one log contains; LATEST is the highest time that can be true
#   stop TIME | stop ORIGIN NUMBER        the first transaction from that point on, and its neighbours
#   find TABLE PARENTS SINCE UNTIL TEXT   the transactions that change a table, or update or delete in its parents
#   choose TABLES ITEM...                 the transactions of `ORIGIN NUMBER`, and of `ORIGIN NUMBER ORIGIN NUMBER`
#   cut COUNT                             one relay log with exactly the wanted transactions, which are COUNT
#
# A table is DATABASE.TABLE, and a list has one on each line.
# Standard input has a line for each log: PATH CLOSED, and ORIGIN FIRST LAST for each run of wanted GTIDs.
use strict;

use constant {
  QUERY => 2, STOP => 3, ROTATE => 4, FORMAT_DESCRIPTION => 15, EXECUTE_LOAD_QUERY => 18, TABLE_MAP => 19,
  WRITE_ROWS_V1 => 23, UPDATE_ROWS_V1 => 24, DELETE_ROWS_V1 => 25, INCIDENT => 26, ROWS_QUERY => 29,
  WRITE_ROWS => 30, UPDATE_ROWS => 31, DELETE_ROWS => 32, GTID => 33, ANONYMOUS_GTID => 34, PREVIOUS_GTIDS => 35,
  PARTIAL_UPDATE_ROWS => 39, TRANSACTION_PAYLOAD => 40, TAGGED_GTID => 42,
  # Only MariaDB writes these.
  ANNOTATE_ROWS => 160, BINLOG_CHECKPOINT => 161, MARIADB_GTID => 162, GTID_LIST => 163, START_ENCRYPTION => 164,
  QUERY_COMPRESSED => 165, WRITE_COMPRESSED_V1 => 166, UPDATE_COMPRESSED_V1 => 167, DELETE_COMPRESSED_V1 => 168,
  WRITE_COMPRESSED => 169, UPDATE_COMPRESSED => 170, DELETE_COMPRESSED => 171,
};
use constant {
  MAGIC => "\xfebin",
  # Of each event: its time, type, server id and size; then its end position and flags.
  HEADER => "VCVV", HEADER_BYTES => 19,
  TABLE_ID_BYTES => 6, QUERY_FIXED_BYTES => 13, LOAD_QUERY_FIXED_BYTES => 26,
  # A GTID event of MySQL 5.7 is shorter, because it lacks the times of the commit.
  TIMED_GTID_BYTES => 53,
  CHECKSUM_BYTES => 4, ALGORITHM_CRC32 => 1,
  # The CRC-32 of any bytes that end with their own CRC-32.
  INTACT_CRC32 => 0x2144DF1C,
  UUID_BYTES => 16, ORIGINAL_COMMIT_FIELD => 7, MICROSECONDS => 1e6,
  BLOCK_BYTES => 1 << 20,
};
# How much is printed.
use constant {
  STATEMENT_BYTES => 300, PARTS_IN_LINE => 4, BEFORE_STOP => 3, AFTER_STOP => 2,
  SCHEMA_CHANGES => 20, LARGEST => 5, NEWEST => 15, RAREST => 10, KINDS => 20,
  # Limits the memory where hardly two statements are alike.
  KNOWN_SHAPES => 10_000,
};

my %verbs = (
  map({ $_ => "insert into" } WRITE_ROWS_V1, WRITE_ROWS, WRITE_COMPRESSED_V1, WRITE_COMPRESSED),
  map({ $_ => "update" } UPDATE_ROWS_V1, UPDATE_ROWS, PARTIAL_UPDATE_ROWS, UPDATE_COMPRESSED_V1, UPDATE_COMPRESSED),
  map({ $_ => "delete from" } DELETE_ROWS_V1, DELETE_ROWS, DELETE_COMPRESSED_V1, DELETE_COMPRESSED),
);
my (@gtid_readers, @ends_transaction, @flaws, %uuids);
@gtid_readers[GTID, TAGGED_GTID, MARIADB_GTID] = (\&mysql_gtid, \&tagged_gtid, \&mariadb_gtid);
$ends_transaction[$_] = 1 for GTID, TAGGED_GTID, MARIADB_GTID, STOP, ROTATE, FORMAT_DESCRIPTION, INCIDENT,
  ANONYMOUS_GTID, PREVIOUS_GTIDS, BINLOG_CHECKPOINT, GTID_LIST, START_ENCRYPTION;
$flaws[INCIDENT] = "its server has noted that changes are missing";
$flaws[ANONYMOUS_GTID] = "it has changes without a GTID";
my $has_zlib = eval { require Compress::Raw::Zlib };

sub uuid { $uuids{$_[0]} ||= join "-", unpack "H8H4H4H4H12", $_[0] }

# Each of the three readers returns the origin, the number and the time of a transaction.
sub mariadb_gtid {
  my ($body, $time, $server_id) = @_;
  my ($number, $domain) = unpack "Q<V", $body;
  return "$domain-$server_id", $number, $time;
}

sub mysql_gtid {
  my ($body, $time) = @_;
  my ($flags, $uuid, $number, $logical_clock, $commit, $original_commit) = unpack "C a16 Q< a17 a7 a7", $body;
  return uuid($uuid), $number, $time if length $body < TIMED_GTID_BYTES;
  # On a replica, the highest bit says that the time of the original commit follows.
  $commit = $original_commit if ord(substr $commit, -1) & 0x80;
  return uuid($uuid), $number, int(unpack("Q<", "$commit\0") / MICROSECONDS);
}

# The body is a list of integers. The low one-bits of an integer's first byte count its further bytes.
sub tagged_gtid {
  my ($body) = @_;
  my $integer = sub {
    my $length = 1;
    $length++ while ord($body) >> ($length - 1) & 1;
    return unpack("Q<", substr($body, 0, $length, "") . "\0" x 7) >> $length;
  };
  my $field = sub { my $id = $integer->(); return $integer->() };
  $integer->() for qw(version size last_required_field);
  my $flags = $field->();
  my $uuid = pack "C*", $field->(), map { $integer->() } 2 .. UUID_BYTES;
  # The lowest bit is the sign.
  my $number = $field->() >> 1;
  my $tag_length = $field->();
  my $tag = substr $body, 0, $tag_length, "";
  $field->() for qw(last_committed sequence_number);
  my $commit = $field->();
  $commit = $integer->() if $integer->() == ORIGINAL_COMMIT_FIELD;
  return uuid($uuid) . ":$tag", $number, int($commit / MICROSECONDS);
}

# Adds the text of an event to its transaction, or the name of a table to %$tables.
sub read_text {
  my ($transaction, $tables, $type, $body) = @_;
  if ($type == TABLE_MAP) {
    my ($id, $flags, $database, $table) = unpack "a6 v C/a x C/a", $body;
    $tables->{$id} = "$database.$table";
  } elsif ($type == QUERY or $type == EXECUTE_LOAD_QUERY) {
    my ($thread, $seconds, $name_bytes, $error, $variable_bytes) = unpack "V V C v v", $body;
    my $start = ($type == QUERY ? QUERY_FIXED_BYTES : LOAD_QUERY_FIXED_BYTES) + $variable_bytes;
    $transaction->{session} //= $thread;
    my ($database, $text) = unpack "a$name_bytes x a*", substr $body, $start;
    push @{$transaction->{statements}}, { database => $database, text => $text } unless $text =~ /^(BEGIN|COMMIT)$/;
  } elsif ($type == ROWS_QUERY or $type == ANNOTATE_ROWS) {
    my $length_bytes = $type == ROWS_QUERY ? 1 : 0;
    $transaction->{note} //= substr $body, $length_bytes, STATEMENT_BYTES;
  } elsif ($type == TRANSACTION_PAYLOAD or $type == QUERY_COMPRESSED) {
    $transaction->{is_compressed} = 1;
  }
}

# Calls $each with every transaction until it returns true. Returns what is known about the file.
# Options: `text` reads statements and tables. `latest` verifies the checksums, and finds the last time up to it.
sub walk {
  my ($path, $options, $each) = @_;
  my ($reads_text, $latest) = @$options{qw(text latest)};
  open my $file, "<:raw", $path or die "$path: $!\n";
  sysread $file, my $buffer, length MAGIC;
  $buffer eq MAGIC or die "$path is no binary log\n";
  # Of the next event: $at in the buffer, and $offset in the file.
  my $at = my $offset = length MAGIC;
  my ($checksum_bytes, $verifies, $open, %log, %tables) = (0);
  my $fill = sub {
    $buffer = substr $buffer, $at;
    $at = 0;
    while (length $buffer < $_[0]) { sysread($file, $buffer, BLOCK_BYTES, length $buffer) // die "$path: $!\n" or last }
    return length $buffer >= $_[0];
  };
  while ($at + HEADER_BYTES <= length $buffer or $fill->(HEADER_BYTES)) {
    my ($time, $type, $server_id, $size) = unpack HEADER, substr $buffer, $at, HEADER_BYTES;
    last if $size < HEADER_BYTES;
    last if $at + $size > length $buffer and not $fill->($size);
    if ($verifies and Compress::Raw::Zlib::crc32(substr $buffer, $at, $size) != INTACT_CRC32) {
      undef $open unless $gtid_readers[$type];
      last;
    }
    if ($ends_transaction[$type]) {
      if ($open) {
        $open->{to} = $offset;
        return \%log if $each->($open);
        undef $open;
      }
      my $body = substr $buffer, $at + HEADER_BYTES, $size - HEADER_BYTES;
      if ($gtid_readers[$type]) {
        $open = { from => $offset };
        @$open{qw(origin number time)} = $gtid_readers[$type]->($body, $time, $server_id);
        $time = $open->{time};
      } elsif ($type == FORMAT_DESCRIPTION) {
        $checksum_bytes = ord(substr $body, -1 - CHECKSUM_BYTES) == ALGORITHM_CRC32 ? CHECKSUM_BYTES : 0;
        $verifies = $latest && $checksum_bytes && $has_zlib;
        my ($format, $version) = unpack "v a50", $body;
        ($log{version}) = $version =~ /^([\d.]*)/;
      } elsif ($flaws[$type]) {
        $log{flaw} = $flaws[$type];
      }
      # Also a rotation has the time of a session, which may have begun long ago, or have set its own.
      $log{closed} = $time if $time > $log{closed} and $time <= $latest;
    } elsif ($open) {
      $open->{began} //= $time;
      if ($reads_text and $verbs{$type}) {
        $open->{rows}{"$verbs{$type} " . $tables{substr $buffer, $at + HEADER_BYTES, TABLE_ID_BYTES}} = 1;
      } elsif ($reads_text) {
        read_text($open, \%tables, $type, substr $buffer, $at + HEADER_BYTES, $size - HEADER_BYTES - $checksum_bytes);
      }
    }
    $at += $size;
    $offset += $size;
  }
  $each->({ %$open, to => $offset }) if $open;
  return \%log;
}

# A run has consecutive GTIDs of one origin. MariaDB counts within a domain, across its servers.
sub add_to_runs {
  my ($runs, $one) = @_;
  my $counter = $one->{origin} =~ /^(\d+)-\d+$/ ? $1 : $one->{origin};
  my $run = $runs->{newest}{$counter};
  unless ($run and $run->{origin} eq $one->{origin} and $run->{last} + 1 == $one->{number}) {
    my $began = $one->{began} // $one->{time};
    $run = { origin => $one->{origin}, first => $one->{number}, began => $began, latest => $began };
    push @{$runs->{all}}, $runs->{newest}{$counter} = $run;
  }
  $run->{last} = $one->{number};
  $run->{latest} = $one->{time} if $one->{time} > $run->{latest};
}

sub print_runs { print $_[1] // "run", " @$_{qw(origin first last began latest)}\n" for @{$_[0]{all}} }
sub statements_of { @{$_[0]{statements} // []} }
sub rows_of { sort keys %{$_[0]{rows} // {}} }
sub size_of { $_[0]{to} - $_[0]{from} }

sub is_wanted {
  my ($piece, $one) = @_;
  return grep { $one->{number} >= $_->{first} and $one->{number} <= $_->{last} } @{$piece->{runs}{$one->{origin}}};
}

sub text_of {
  my ($one) = @_;
  my @parts = map { substr $_->{text}, 0, STATEMENT_BYTES } statements_of($one);
  push @parts, map { "rows: $_" } rows_of($one);
  push @parts, "($one->{note})" if $one->{note};
  splice @parts, PARTS_IN_LINE if @parts > PARTS_IN_LINE;
  my $text = join("; ", @parts) || ($one->{is_compressed} ? "compressed" : "empty");
  $text =~ s/[\0- \x7f]+/ /g;
  return $text;
}

sub line_of {
  my ($label, $one) = @_;
  return join(" ", $label, @$one{qw(origin number time)}, size_of($one), text_of($one)) . "\n";
}

sub print_index {
  my ($pieces, $latest) = @_;
  my %runs;
  my $log = walk($pieces->[0]{path}, { latest => $latest }, sub { add_to_runs(\%runs, @_); return 0 });
  print "log $log->{version} ", $log->{closed} // 0, " $log->{flaw}\n";
  print_runs(\%runs);
}

# Also prints the runs before the stop in its file.
sub print_stop {
  my ($pieces, @point) = @_;
  my ($stop, @before, $after);
  for my $piece (@$pieces) {
    my %runs;
    walk($piece->{path}, { text => 1 }, sub {
      my ($one) = @_;
      if ($stop) {
        print line_of("after", $one);
        return ++$after == AFTER_STOP;
      }
      my $is_point = @point == 1
        ? $one->{time} >= $point[0] && $one->{time} <= $piece->{closed}
        : $one->{origin} eq $point[0] && $one->{number} == $point[1];
      unless ($is_point and is_wanted($piece, $one)) {
        shift @before if push(@before, $one) > BEFORE_STOP;
        add_to_runs(\%runs, $one);
        return 0;
      }
      $stop = $one;
      print "file $piece->{path}\n";
      print_runs(\%runs);
      print map({ line_of("before", $_) } @before), line_of("stop", $one);
      print "table $_\n" for map { /^\w+ (?:into |from )?(.*)/ } rows_of($one);
      print "database $_\n" for grep { /^[^\n]+$/ } map { $_->{database} } statements_of($one);
      return 0;
    });
    last if $stop;
  }
}

# A line without its values. An application repeats a few shapes, so a statement typed by hand stands out.
sub shape_of {
  my ($shape) = lc $_[0];
  $shape =~ s{/\*.*?\*/|'(?:[^'\\]|\\.)*'?|"(?:[^"\\]|\\.)*"?|\bnull\b|\b\d[\w.]*|[-\s,()]}{}g;
  return $shape;
}

# Returns a function that says whether a statement, or a text of `rows_of`, concerns one of some tables.
sub concern_for {
  my @tests = map {
    my ($database, $table) = split /\./, $_, 2;
    my ($names_database, $names_table) = map { qr/(?<![\w\$])\Q$_\E(?![\w\$])/i } $database, $table;
    sub {
      return $_[0] =~ / \Q$database.$table\E$/i unless ref $_[0];
      my ($default, $sql) = @{$_[0]}{qw(database text)};
      return 1 if $sql =~ $names_table and lc $default eq lc $database;
      return $sql =~ $names_database && $sql =~ /$names_table|\b(DROP|REPLACE)\s+(DATABASE|SCHEMA)\b/i;
    };
  } split /\n/, $_[0];
  return sub { my ($change) = @_; grep { $_->($change) } @tests };
}

# Of many transactions, it prints the last schema changes, the largest, the rarest and the newest.
sub print_changes {
  my ($pieces, $table, $parents, $since, $until, $text) = @_;
  my ($count, $compressed, @schema, @largest, @newest, %shapes) = (0, 0);
  my ($concerns_table, $concerns_parent) = map { concern_for($_) } $table, $parents;
  my $may_change = sub {
    return 1 if $concerns_table->($_[0]);
    my $can_cascade = ref $_[0] ? $_[0]{text} =~ /\b(UPDATE|DELETE|REPLACE)\b/i : $_[0] !~ /^insert/;
    return $can_cascade && $concerns_parent->($_[0]);
  };
  for my $piece (@$pieces) {
    walk($piece->{path}, { text => 1 }, sub {
      my ($one) = @_;
      return 0 unless $one->{time} >= $since and $one->{time} < $until and is_wanted($piece, $one);
      $compressed++ if $one->{is_compressed};
      my @rows = grep { $may_change->($_) } rows_of($one);
      my @statements = grep { $may_change->($_) } statements_of($one);
      return 0 unless @rows or @statements;
      my @texts = map { $_->{text} } @statements;
      return 0 unless $text eq "" or grep { /\Q$text\E/i } @rows, $one->{note} // "", @texts;
      $one->{statements} = \@statements;
      $one->{rows} = { map { $_ => 1 } @rows };
      my $found = { position => ++$count, size => size_of($one), line => line_of("found", $one) };
      my $is_schema = grep { /^(\s|\/\*.*?\*\/)*(DROP|TRUNCATE|ALTER|RENAME|CREATE)\b/is } @texts;
      shift @schema if $is_schema and push(@schema, $found) > SCHEMA_CHANGES;
      shift @newest if push(@newest, $found) > NEWEST;
      if (@largest < LARGEST or $found->{size} > $largest[-1]{size}) {
        @largest = sort { $b->{size} <=> $a->{size} } @largest, $found;
        pop @largest if @largest > LARGEST;
      }
      return 0 if $is_schema;
      # The first one of a shape is kept, because a recovery has to stop before it.
      %shapes = () if keys %shapes == KNOWN_SHAPES;
      ($shapes{shape_of(text_of($one))} ||= $found)->{alike}++;
      return 0;
    });
  }
  my @rarest = sort { $a->{alike} <=> $b->{alike} or $b->{position} <=> $a->{position} } values %shapes;
  splice @rarest, RAREST if @rarest > RAREST;
  my %lines = map { $_->{position} => $_->{line} } @schema, @largest, @rarest, @newest;
  print "count $count $compressed\n", @lines{sort { $a <=> $b } keys %lines};
}

# Of a range, it chooses the transactions that change one of the tables, or all. Those of one session and shape are a
# kind. The runs `alike` have only the first kind, and the GTIDs that are named alone.
sub print_choice {
  my ($pieces, $tables, @items) = @_;
  my ($concerns, $compressed, %alone, %ends_of, %open, %kinds, %all, %alike) = (concern_for($tables), 0);
  /^(\S+ \S+) (.*)/ ? push @{$ends_of{$1}}, $2 : ($alone{$_} = 1) for @items;
  for my $piece (@$pieces) {
    walk($piece->{path}, { text => 1 }, sub {
      my ($one) = @_;
      return 0 unless is_wanted($piece, $one);
      my $gtid = "$one->{origin} $one->{number}";
      $open{$_} = 1 for @{delete $ends_of{$gtid} // []};
      my $is_in_range = %open;
      delete $open{$gtid};
      if (delete $alone{$gtid}) {
        add_to_runs($_, $one) for \%all, \%alike;
        return 0;
      }
      return 0 unless $is_in_range;
      $compressed++ if $one->{is_compressed};
      return 0 unless $tables eq "" or grep { $concerns->($_) } rows_of($one), statements_of($one);
      my ($session, $number) = ($one->{session} // "unknown", scalar keys %kinds);
      my $kind = $kinds{"$session " . shape_of(text_of($one))}
        //= { number => $number, session => $session, line => line_of("example", $one) };
      $kind->{count}++;
      add_to_runs($_, $one) for \%all, $kind->{number} == 0 ? \%alike : ();
      return 0;
    });
  }
  print "missing $_\n" for sort map { keys %$_ } \%alone, \%ends_of, \%open;
  print "count ", scalar keys %kinds, " $compressed\n";
  print "kind $_->{count} $_->{session}\n$_->{line}"
    for sort { $a->{number} <=> $b->{number} } grep { $_->{number} < KINDS } values %kinds;
  print_runs(\%all);
  print_runs(\%alike, "alike");
}

sub print_relay_log {
  my ($pieces, $planned) = @_;
  my $count = 0;
  print MAGIC;
  for my $piece (@$pieces) {
    open my $file, "<:raw", $piece->{path} or die "$piece->{path}: $!\n";
    my $read = sub {
      my ($offset, $length) = @_;
      sysseek $file, $offset, 0;
      sysread($file, my $bytes, $length) == $length or die "$piece->{path} ends too early, after byte $offset\n";
      return $bytes;
    };
    # The format description comes first. MySQL also needs Previous_gtids at the start of a relay log.
    my @spans = ({ from => length MAGIC, to => length MAGIC });
    for my $needed (FORMAT_DESCRIPTION, $piece == $pieces->[0] ? PREVIOUS_GTIDS : ()) {
      my ($time, $type, $server_id, $size) = unpack HEADER, $read->($spans[0]{to}, HEADER_BYTES);
      $spans[0]{to} += $size if $type == $needed;
    }
    walk($piece->{path}, {}, sub {
      my ($one) = @_;
      return 0 unless is_wanted($piece, $one);
      $count++;
      push @spans, $one unless $spans[-1]{to} == $one->{from};
      $spans[-1]{to} = $one->{to};
      return 0;
    });
    for my $span (@spans) {
      for (my $from = $span->{from}; $from < $span->{to}; $from += BLOCK_BYTES) {
        my $left = $span->{to} - $from;
        print $read->($from, $left > BLOCK_BYTES ? BLOCK_BYTES : $left) or die "$!\n";
      }
    }
  }
  $count == $planned or die "the logs have $count of the $planned planned transactions\n";
}

sub piece_of {
  my ($path, $closed, @words) = split " ", $_[0];
  my %runs;
  while (my ($origin, $first, $last) = splice @words, 0, 3) {
    push @{$runs{$origin}}, { first => $first, last => $last };
  }
  return { path => $path, closed => $closed, runs => \%runs };
}

my ($mode, @arguments) = @ARGV;
my %modes = (index => \&print_index, stop => \&print_stop, find => \&print_changes, choose => \&print_choice,
  cut => \&print_relay_log);
binmode STDOUT;
$modes{$mode}->([map { piece_of($_) } <STDIN>], @arguments);
close STDOUT or die "$!\n";
