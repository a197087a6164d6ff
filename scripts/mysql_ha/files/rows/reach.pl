# Which tables a statement can change. A log names neither the tables of a cascade nor, for a logged statement, those of
# triggers, views and functions. So every table counts whose name occurs in the statement, or in the text of an object
# that counts. A table too many only costs time.
use strict;
use warnings;

sub is_user_schema { "$_[0] NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')" }

# The tables that have rows of users, by their quoted names.
sub user_tables {
  return { map { name(@$_[0, 1]) => { schema => $_->[0], table => $_->[1], engine => $_->[2], updated => $_->[3] } }
    rows("SELECT table_schema, table_name, engine, COALESCE(update_time, '') FROM information_schema.tables "
      . "WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') AND " . is_user_schema("table_schema")) };
}

# Each trigger as its schema, its table, its text and its event.
sub triggers {
  return rows("SELECT event_object_schema, event_object_table, action_statement, LOWER(event_manipulation) "
    . "FROM information_schema.triggers");
}

sub words_in { lc($_[0]) =~ /[a-z0-9_\$]+/g }
# A statement has the character set of its client, and MySQL garbles a name with a quote in the text of a trigger.
# So such a name, or one that is not ASCII, counts as being everywhere.
sub words_of_name { $_[0] =~ /[^\0-\x7f]|[`"]/ ? () : words_in($_[0]) }

# Returns a function that takes texts, and returns the objects that they reach, as { name, schema, texts }.
# A reference to DATABASE.TABLE stands for exactly that table.
sub reacher {
  my ($tables, $triggers, @foreign_keys) = @_;
  my (%objects, %by_word, %by_title);
  my $object = sub {
    my ($schema, $name) = @_;
    return $objects{name($schema, $name)} //= do {
      my $new = { name => name($schema, $name), schema => $schema, texts => [], children => [],
        words => [words_of_name($name), words_of_name($schema)] };
      push @{$by_word{$new->{words}[0] // ""}}, $new;
      push @{$by_title{"$schema.$name"}}, $new;
      $new;
    };
  };
  $object->(@$_{qw(schema table)}) for values %$tables;
  push @{$object->(@$_[0, 1])->{texts}}, $_->[2] for @$triggers, rows(
    "SELECT table_schema, table_name, view_definition FROM information_schema.views WHERE "
      . is_user_schema("table_schema"),
    "SELECT routine_schema, routine_name, routine_definition FROM information_schema.routines");
  for (grep { $_->{rules} =~ /CASCADE|SET / and $objects{$_->{parent}} and $objects{$_->{child}} } @foreign_keys) {
    push @{$objects{$_->{parent}}{children}}, $objects{$_->{child}};
  }
  my $named_in = sub {
    # A name can follow the version of an executable comment without a space.
    my %has = map { ($_ => 1, s/^\d+//r => 1) } words_in($_[0]), "";
    return grep { not grep { not $has{$_} } @{$_->{words}} } map { @{$by_word{$_} // []} } keys %has;
  };
  return sub {
    my %reached;
    my @queue = map { !ref ? $named_in->($_) : @{$by_title{$$_} // [$named_in->($$_)]} } @_;
    while (my $one = shift @queue) {
      next if $reached{$one->{name}};
      $reached{$one->{name}} = $one;
      $one->{next} //= [@{$one->{children}}, map { $named_in->("$one->{schema} $_") } @{$one->{texts}}];
      push @queue, @{$one->{next}};
    }
    return values %reached;
  };
}

# The tables that the text of a trigger writes, also through routines and views, but not through other triggers.
# The result has their quoted names. A value is true if rows that exist may change, and false for plain inserts.
sub written_by {
  my ($reach, $tables, $schema, $text) = @_;
  my @texts = ([$schema, $text], map { my $one = $_; map { [$one->{schema}, $_] } @{$one->{texts}} }
    $reach->("$schema $text"));
  my $unquoted = sub { lc $_[0] =~ tr/`"\\//dr };
  my $all = $unquoted->(join " ", map { @$_ } @texts);
  my $up_to = sub { qr/(?:`[^`]*`|(?!$_[0]).)*/si };
  my $adding = qr/\b(?:INSERT|REPLACE)\b(?!\s*\()${\ $up_to->('\(|\b(?:VALUES|SELECT|SET)\b')}/i;
  my $changing = qr/\bUPDATE\b${\ $up_to->('\bSET\b')}|\bDELETE\b${\ $up_to->('\bWHERE\b')}/i;
  my %written;
  for (@texts) {
    # An audit trigger has literals such as 'UPDATE'.
    my ($default, $code) = ($_->[0], $_->[1] =~ s/'\w+'//gr);
    while ($code =~ /(?=($adding|$changing))/g) {
      my $target = $1;
      my $is_insert = $target =~ /^INSERT/i && $code !~ /\bDUPLICATE\s+KEY\b/i;
      for my $name (grep { $tables->{$_} } map { $_->{name} } $reach->("$default $target")) {
        next if grep { index($all, $unquoted->($_)) < 0 } @{$tables->{$name}}{qw(schema table)};
        $written{$name} ||= !$is_insert;
      }
    }
  }
  return %written;
}
