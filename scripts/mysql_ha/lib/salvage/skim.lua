-- Passes over the unwanted part of a log on its own host. Lua without the JIT compiler would need minutes for a
-- gigabyte, and the bytes would have to cross the network.
local NOT_FOUND = 127

-- Gets the file, the offset of a GTID event, the file's size, the size of checksums, and whether events have their own
-- positions. Reads the wanted ranges from stdin. It stops at the GTID event of the last transaction, of a wanted one,
-- or of one with anything unusual, so that the reader judges all of these. Prints that offset and the ranges before it.
-- Checksums need Compress::Raw::Zlib, which a minimal Perl lacks.
local SCRIPT = [=[
use strict;
my ($path, $offset, $end, $checksum, $has_positions) = @ARGV;
my (%wanted, %passed, %uuids, @unusual, $origin, $number);
for (<STDIN>) { my ($name, @range) = split; push @{$wanted{$name}}, \@range }
$unusual[$_] = 1 for 3, 4, 15, 26, 34, 35, 42, 163, 164;
$checksum &&= eval { require Compress::Raw::Zlib };
open my $file, "<:raw", $path or die "$path: $!\n";
sysseek $file, $offset, 0 or die "$path: $!\n";
my ($bytes, $at, $stop, $kind, $id, $size, $position) = ("", 0, $offset);
sub fill {
  ($bytes, $at) = (substr($bytes, $at), 0);
  while (length $bytes < $_[0]) { sysread $file, $bytes, 1 << 20, length $bytes or return 0 }
  return 1;
}
EVENT: while ($at + 19 <= length $bytes or fill(19)) {
  ($kind, $id, $size, $position) = unpack "CVVV", substr $bytes, $at + 4, 13;
  $offset += $size;
  last if $size < 19 or $offset > $end or $unusual[$kind]
    or $position != ($offset & 0xFFFFFFFF) and $position and $has_positions
    or $at + $size > length $bytes and not fill($size)
    or $checksum and Compress::Raw::Zlib::crc32(substr $bytes, $at, $size) != 0x2144DF1C;
  if ($kind == 33 or $kind == 162) {
    if (defined $origin) {
      my $ranges = $passed{$origin} ||= [];
      if (@$ranges and $ranges->[-1] + 1 == $number) { $ranges->[-1]++ } else { push @$ranges, $number, $number }
    }
    $stop = $offset - $size;
    if ($kind == 33) {
      ($origin, $number) = unpack "a16Q<", substr $bytes, $at + 20, 24;
      $origin = $uuids{$origin} ||= join "-", unpack "H8H4H4H4H12", $origin;
    } else {
      ($number, $origin) = unpack "Q<V", substr $bytes, $at + 19, 12;
      $origin .= "-$id";
    }
    $number >= $_->[0] and $number <= $_->[1] and last EVENT for @{$wanted{$origin}};
  }
  $at += $size;
}
print "$stop\n";
for my $name (keys %passed) { print "$name @{[splice @{$passed{$name}}, 0, 2]}\n" while @{$passed{$name}} }]=]

--- Calls state.each with the ranges of transactions that it has passed.
---@param state mysql_ha.LogReader
---@param file mysql_ha.LogFile
---@param offset integer  of a GTID event
---@return integer?  the offset of the GTID event at which to continue; nil: the machine has no Perl
return function(state, file, offset)
  local lines = {}
  for origin, ranges in pairs(state.wanted or {}) do
    for _, range in ipairs(ranges) do lines[#lines + 1] = ("%s %d %d\n"):format(origin, range.first, range.last) end
  end
  local result = file.machine:read({ "sh", "-c", 'LC_ALL=C exec perl "$@"', "sh", "-e", SCRIPT, "--", file.path,
    ("%d"):format(offset), ("%d"):format(file.size), tostring(state.description.checksum),
    state.kind == "binary" and "1" or "0" },
    { stdin = table.concat(lines), accept = { 0, NOT_FOUND }, max_output = "256MiB", timeout = "1h" })
  if result.exit_code == NOT_FOUND or result.stdout_dropped > 0 then return nil end
  for origin, first, last in result.stdout:gmatch("\n(%S+) (%d+) (%d+)") do
    state.each { origin = origin, number = tonumber(first) or 0, last = tonumber(last),
      description = state.description }
  end
  return tonumber(result.stdout:match("^%d+"))
end
