# Prints `parent TABLE` for each table from which foreign keys cascade to a table, directly or not. It only reads.
#
#   CLIENT DATABASE.TABLE
use strict;
use warnings;

my @keys = grep { $_->{rules} =~ /CASCADE|SET / } foreign_keys();
my @children = ($ARGV[1]);
my %is_seen = (lc $ARGV[1] => 1);
while (defined(my $child = shift @children)) {
  my @own = grep { lc $_->{child_title} eq lc $child } @keys;
  my @parents = grep { not $is_seen{lc $_}++ } map { $_->{parent_title} } @own;
  print "parent $_\n" for @parents;
  push @children, @parents;
}
close STDOUT or die "$!\n";
