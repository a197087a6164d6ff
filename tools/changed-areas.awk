# Chooses the areas for tools/test-changed. Reads three files: tests/areas, the paths of all tests, and the changed paths.
# Prints each chosen area with a path that chose it. Warns of the paths that no area has.

function area_of_test(path,   i) {
  sub(/^tests\//, "", path)
  gsub(/\//, ".", path)
  for (i = 1; i <= areas; i++) if (path ~ tests[i]) return i
}

# The empty string for a path at the top.
function parent(path) { return sub(/\/[^\/]*$/, "", path) ? path : "" }

function choose(i) {
  if (!changes[i]++) first_change[i] = $0
  is_chosen = 1
}

FILENAME == ARGV[1] && !/^#/ {
  name[++areas] = $1
  tests[areas] = "^(" $2 ")"
  sources[areas] = "^(" $3 ")"
}

FILENAME == ARGV[2] {
  area = area_of_test($0)
  for (path = $0; path != ""; path = parent(path)) has_tests[path] = has_tests[path, area] = 1
}

FILENAME == ARGV[3] {
  is_chosen = 0
  for (i = 1; i <= areas; i++) if ($0 ~ sources[i]) choose(i)
  if (is_chosen) next
  # A helper, or the data of a test, belongs to the nearest folder that has tests.
  path = $0
  while (path != "" && !(path in has_tests)) path = parent(path)
  for (i = 1; i <= areas; i++) if ((path, i) in has_tests) choose(i)
  if (!is_chosen) unknown = unknown " " $0
}

END {
  for (i = 1; i <= areas; i++) {
    if (changes[i]) printf "%-22s%s%s\n", name[i], first_change[i], (changes[i] > 1 ? " and " (changes[i] - 1) " more" : "")
  }
  if (unknown != "") print "make test-changed: tests/areas has no area for these files, so no test runs for them:" unknown >"/dev/stderr"
}
