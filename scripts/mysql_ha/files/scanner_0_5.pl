use strict;
my ($mode, @arguments) = @ARGV;
binmode STDOUT;
my %verbs = (map({ $_ => "insert into" } 23, 30, 166, 169), map({ $_ => "update" } 24, 31, 39, 167, 170),
  map({ $_ => "delete from" } 25, 32, 168, 171));
my $has_zlib = eval { require Compress::Raw::Zlib };
my (@is_gtid, @is_control, %uuids);
$is_gtid[$_] = 1 for 33, 42, 162;
$is_control[$_] = 1 for 3, 4, 15, 26, 34, 35, 161, 163, 164;
sub uuid { $uuids{$_[0]} ||= join "-", unpack "H8H4H4H4H12", $_[0] }
sub gtid {
  my ($kind, $id, $time, $body) = @_;
  if ($kind == 162) { my ($number, $domain) = unpack "Q<V", $body; return "$domain-$id", $number, $time }
  if ($kind == 33) {
    # MySQL 8 has the time of the commit here, and on a replica also that of the original commit.
    my ($uuid, $number, @commit) = unpack "xa16Q<" . (length $body >= 53 ? "x17a7a7" : ""), $body;
    $time = unpack "Q<", $commit[ord(substr $commit[0], 6) >> 7] . "\0" if @commit;
    return uuid($uuid), $number, @commit ? int($time / 1e6) : $time;
  }
  my ($at, @values) = (0);
  my $read = sub {
    my $more = 0;
    $more++ while ord(substr $body, $at) >> $more & 1;
    push @values, unpack("Q<", substr($body, $at, $more + 1) . "\0" x 7) >> $more + 1;
    $at += $more + 1;
  };
  $read->() for 0 .. 25;
  my $tag = substr $body, $at, $values[25];
  $at += $values[25];
  $read->() for 1 .. 8;
  return uuid(pack "C16", @values[6 .. 21]) . ":$tag", $values[23] / 2, int($values[$values[32] == 7 ? 33 : 31] / 1e6);
}
# Calls $each with every transaction until it returns true. Returns what is known about the file.
sub walk {
  my ($path, $reads_text, $each) = @_;
  open my $file, "<:raw", $path or die "$path: $!\n";
  my ($bytes, $at, $offset, $checksum, $open, $verifies, %log, %tables) = ("", 4, 4, 0);
  my $fill = sub {
    ($bytes, $at) = (substr($bytes, $at), 0);
    while (length $bytes < $_[0]) { sysread $file, $bytes, 1 << 20, length $bytes or return 0 }
    return 1;
  };
  sysread $file, $bytes, 4;
  $bytes eq "\xfebin" or die "$path is no binary log\n";
  while ($at + 19 <= length $bytes or $fill->(19)) {
    my ($time, $kind, $id, $size) = unpack "VCVV", substr $bytes, $at, 13;
    last if $size < 19 or $at + $size > length $bytes and not $fill->($size);
    if ($verifies and Compress::Raw::Zlib::crc32(substr $bytes, $at, $size) != 0x2144DF1C) {
      undef $open unless $is_gtid[$kind];
      last;
    }
    if ($is_gtid[$kind] or $is_control[$kind]) {
      if ($open) { $open->{to} = $offset; return \%log if $each->($open); undef $open }
      if ($is_gtid[$kind]) {
        $open = { from => $offset };
        @$open{qw(origin number time)} = gtid($kind, $id, $time, substr $bytes, $at + 19, $size - 19);
      }
      # Also a rotation has the time of a session, which may have begun long ago, or have set its own.
      my $seen = $open ? $open->{time} : $time;
      $log{closed} = $seen if $mode eq "index" and $seen > $log{closed} and $seen <= $arguments[0];
      $log{flaw} = $kind == 26 ? "its server has noted that changes are missing" : "it has changes without a GTID"
        if $kind == 26 or $kind == 34;
      if ($kind == 15) {
        $checksum = ord(substr $bytes, $at + $size - 5, 1) == 1 ? 4 : 0;
        $verifies = $checksum && $has_zlib && $mode eq "index";
        ($log{version}) = substr($bytes, $at + 21, 50) =~ /^([\d.]*)/;
      }
    } elsif ($open) {
      $open->{began} //= $time;
      if ($reads_text and $verbs{$kind}) {
        $open->{rows}{$verbs{$kind} . " " . $tables{substr $bytes, $at + 19, 6}} = 1;
      } elsif ($reads_text) {
        my $body = substr $bytes, $at + 19, $size - 19 - $checksum;
        if ($kind == 19) {
          $tables{substr $body, 0, 6} = join ".", unpack "x8C/axC/a", $body;
        } elsif ($kind == 2 or $kind == 18) {
          my ($length, $variables) = unpack "x8Cx2v", $body;
          my ($database, $text) = unpack "a${length}xa*", substr $body, ($kind == 2 ? 13 : 26) + $variables;
          push @{$open->{statements}}, [$database, $text] unless $text =~ /^(BEGIN|COMMIT)$/;
        }
        $open->{note} //= substr $body, $kind == 29, 300 if $kind == 29 or $kind == 160;
        $open->{is_compressed} = 1 if $kind == 40 or $kind == 165;
      }
    }
    ($at, $offset) = ($at + $size, $offset + $size);
  }
  if ($open) { $open->{to} = $offset; $each->($open) }
  return \%log;
}
my (@runs, %last_runs);
sub note {
  my ($one) = @_;
  my $key = $one->{origin} =~ /^(\d+)-\d+$/ ? $1 : $one->{origin};
  my ($run, $began) = ($last_runs{$key}, $one->{began} // $one->{time});
  if (not $run or $run->[0] ne $one->{origin} or $run->[2] + 1 != $one->{number}) {
    push @runs, $run = $last_runs{$key} = [$one->{origin}, $one->{number}, 0, $began, $began];
  }
  $run->[2] = $one->{number};
  $run->[4] = $one->{time} if $one->{time} > $run->[4];
  return 0;
}
sub line {
  my ($one, $statements, $rows) = @_;
  my @parts = (map({ substr $_->[1], 0, 300 } @{$statements // $one->{statements} // []}),
    map({ "rows: $_" } sort @{$rows // [keys %{$one->{rows} // {}}]}), $one->{note} ? "($one->{note})" : ());
  my $text = join("; ", @parts[0 .. ($#parts < 3 ? $#parts : 3)]) || ($one->{is_compressed} ? "compressed" : "empty");
  $text =~ s/[\0- \x7f]+/ /g;
  return "$one->{origin} $one->{number} $one->{time} @{[$one->{to} - $one->{from}]} $text\n";
}
my @pieces = map {
  my ($path, $closed, @words, %wanted) = split;
  push @{$wanted{$words[0]}}, [@words[1, 2]] and splice @words, 0, 3 while @words;
  my $wants = sub { grep { $_[0]{number} >= $_->[0] and $_[0]{number} <= $_->[1] } @{$wanted{$_[0]{origin}} // []} };
  +{ path => $path, closed => $closed, wants => $wants };
} <STDIN>;

if ($mode eq "index") {
  # Argument: the highest time that can be true.
  my $log = walk($pieces[0]{path}, 0, \&note);
  print "log $log->{version} ", $log->{closed} // 0, " $log->{flaw}\n", map { "run @$_\n" } @runs;
} elsif ($mode eq "stop") {
  # Arguments: a time, or an origin and a number. Prints the runs before it in its file, and its neighbours.
  my ($stop, @around);
  for my $piece (@pieces) {
    @runs = %last_runs = ();
    walk($piece->{path}, 1, sub {
      my ($one) = @_;
      if (not $stop and $piece->{wants}->($one) and (@arguments == 1
        ? $one->{time} >= $arguments[0] && $one->{time} <= $piece->{closed}
        : $one->{origin} eq $arguments[0] && $one->{number} == $arguments[1])) {
        $stop = $one;
        print "file $piece->{path}\n", map({ "run @$_\n" } @runs), map({ "before " . line($_) } splice @around),
          "stop " . line($one);
        print "table $_\n" for map { /^\w+ (?:into |from )?(.*)/ } sort keys %{$one->{rows} // {}};
        print "database $_->[0]\n" for grep { $_->[0] =~ /^[^\n]+$/ } @{$one->{statements} // []};
      } elsif ($stop) {
        print "after " . line($one);
        return push(@around, $one) == 2;
      } else {
        shift @around if push(@around, $one) > 3;
        note($one);
      }
      return 0;
    });
    last if $stop;
  }
} elsif ($mode eq "find") {
  # Arguments: DATABASE TABLE SINCE UNTIL TEXT. Prints the last schema changes, the largest, and the last of all.
  my ($database, $table, $since, $until, $text) = @arguments;
  my ($count, $compressed, @schema, @largest, @last) = (0, 0);
  my ($own, $names) = map { qr/(?<![\w\$])\Q$_\E(?![\w\$])/i } $database, $table;
  for my $piece (@pieces) {
    walk($piece->{path}, 1, sub {
      my ($one) = @_;
      return 0 unless $one->{time} >= $since and $one->{time} < $until and $piece->{wants}->($one);
      $compressed++ if $one->{is_compressed};
      my @rows = grep { / \Q$database.$table\E$/i } keys %{$one->{rows} // {}};
      my @statements = grep {
        $_->[1] =~ $names && (lc $_->[0] eq lc $database || $_->[1] =~ $own)
          or $_->[1] =~ /\b(DROP|REPLACE)\s+(DATABASE|SCHEMA)\b/i && $_->[1] =~ $own
      } @{$one->{statements} // []};
      return 0 unless @rows or @statements;
      return 0 unless $text eq "" or grep { /\Q$text\E/i } @rows, $one->{note} // "", map { $_->[1] } @statements;
      my $found = [++$count, $one->{to} - $one->{from}, line($one, \@statements, \@rows)];
      my $is_schema = grep { $_->[1] =~ /^(\s|\/\*.*?\*\/)*(DROP|TRUNCATE|ALTER|RENAME|CREATE)\b/is } @statements;
      shift @schema if $is_schema and push(@schema, $found) > 20;
      shift @last if push(@last, $found) > 15;
      @largest = grep { $_ } (sort { $b->[1] <=> $a->[1] } @largest, $found)[0 .. 4]
        if @largest < 5 or $found->[1] > $largest[4][1];
      return 0;
    });
  }
  my %lines = map { $_->[0] => $_->[2] } @schema, @largest, @last;
  print "count $count $compressed\n", map { "found $lines{$_}" } sort { $a <=> $b } keys %lines;
} else {
  # Prints one relay log with exactly the wanted transactions. Argument: how many these are.
  my $count = 0;
  print "\xfebin";
  for my $piece (@pieces) {
    open my $file, "<:raw", $piece->{path} or die "$piece->{path}: $!\n";
    my $bytes = sub { sysseek $file, $_[0], 0; sysread($file, my $read, $_[1]) == $_[1] or die "short read\n"; $read };
    my $end = 4 + unpack "V", $bytes->(13, 4);
    # MySQL needs Previous_gtids at the start of a relay log.
    $end += unpack "V", $bytes->($end + 9, 4) if $piece == $pieces[0] and ord $bytes->($end + 4, 1) == 35;
    my @spans = ([4, $end]);
    walk($piece->{path}, 0, sub {
      my ($one) = @_;
      return 0 unless $piece->{wants}->($one);
      $count++;
      if ($spans[-1][1] == $one->{from}) { $spans[-1][1] = $one->{to} } else { push @spans, [@$one{qw(from to)}] }
      return 0;
    });
    for my $span (@spans) {
      for (my $from = $span->[0]; $from < $span->[1]; $from += 1 << 20) {
        print $bytes->($from, $span->[1] - $from < 1 << 20 ? $span->[1] - $from : 1 << 20) or die "$!\n";
      }
    }
  }
  $count == $arguments[0] or die "the logs have $count of the $arguments[0] planned transactions\n";
}
close STDOUT or die "$!\n";
