-- Functions for awk that read the time of a log line. They need the variables `now` and `this_year`, and `zone`: the
-- seconds that the host's time zone is ahead of UTC. The prompt's :logs uses them too.
return [=[
 function seconds(year, month, day, time,   part) {
  split(time, part, ":")
  if (month < 3) { year--; month += 12 }
  day += 365 * year + int(year / 4) - int(year / 100) + int(year / 400) + int((153 * (month - 3) + 2) / 5) - 719469
  return day * 86400 + part[1] * 3600 + part[2] * 60 + part[3]
}
 function month_of(name) { return (index("JanFebMarAprMayJunJulAugSepOctNovDec", name) + 2) / 3 }
 function offset_of(zone) {
  gsub(/[: ]/, "", zone)
  return (zone ~ /^-/ ? -60 : 60) * (substr(zone, 2, 2) * 60 + substr(zone, 4, 2))
}
# The time of a line in seconds since 1970, or 0. A time without a zone is in `zone`, and one without a year is recent.
 function time_of(line,   head, time, rest, n, f, year, month, day) {
  if (line ~ /^[{]/) {
    if (!match(line, /"(@?timestamp|time|ts|t|date|datetime|asctime)": ?/)) return 0
    line = substr(line, RSTART + RLENGTH)
    if (line ~ /^1[0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9]/) return substr(line, 1, 10) + 0
  }
  line = substr(line, 1, 120)
  if (!match(line, /[-\/ ]?[0-9]+[T :_] ?[0-9]?[0-9]:[0-5][0-9]:[0-6][0-9]/)) return 0
  head = substr(line, 1, RSTART + RLENGTH - 1); rest = substr(line, RSTART + RLENGTH)
  match(head, /[0-9]+:..:..$/); time = substr(head, RSTART); head = substr(head, 1, RSTART - 2)
  n = split(head, f, /[^A-Za-z0-9]+/)
  if (f[n] == "") n--
  if (n > 2 && f[n - 2] ~ /^20[0-9][0-9]$/) { year = f[n - 2]; month = f[n - 1]; day = f[n] }
  else if (n > 2 && f[n] ~ /^20[0-9][0-9]$/) { year = f[n]; month = month_of(f[n - 1]); day = f[n - 2] }
  else if (n > 1 && f[n - 1] ~ /^[A-Z][a-z][a-z]$/) { month = month_of(f[n - 1]); day = f[n] }
  else if (f[n] ~ /^[IWEF][01][0-9][0-3][0-9]$/) { month = substr(f[n], 2, 2); day = substr(f[n], 4) }
  else if (f[n] ~ /^[0-9][0-9][01][0-9][0-3][0-9]$/) {
    year = "20" substr(f[n], 1, 2); month = substr(f[n], 3, 2); day = substr(f[n], 5)
  }
  if (month + 0 < 1 || month + 0 > 12 || day + 0 < 1 || day + 0 > 31) return 0
  sub(/^[.,][0-9]+/, "", rest)
  if (!year && rest ~ /^ 20[0-9][0-9]\]/) year = substr(rest, 2, 4)
  n = seconds(year ? year + 0 : this_year, month + 0, day + 0, time)
  if (!year && n > now + 172800) n = seconds(this_year - 1, month + 0, day + 0, time)
  if (match(rest, /^ ?[-+][01][0-9]:?[0-5][05]/)) return n - offset_of(substr(rest, 1, RLENGTH))
  return rest ~ /^(Z| UTC| GMT)/ ? n : n - zone
}
# A program may write UTC or its own zone. Corrects `zone` by the last dated line of a file and the file's last change.
# A line that seems older than that may really be so, unless it names a zone.
 function adopt_zone(line, changed,   skew, rounded) {
  skew = time_of(line) - changed
  rounded = int((skew + 93600 + 450) / 900) * 900 - 93600
  if (skew < -93600 || skew > 93600 || skew - rounded >= 60 || rounded - skew >= 60) return
  if (rounded > 0 || rounded == -zone ||
      substr(line, 1, 60) ~ /:[0-9][0-9]([.][0-9]+)? ([A-Z][a-z]+\/[A-Z]|[A-Z][A-Z]?[DES]T[^A-Za-z])/) zone += rounded
}
]=]
