# shellcheck shell=bash
# What the test commands ask about a selection of tests. Source it in the project's root.
# The arguments of each function are a test preset and options of ctest, as for tools/run-tests. The build must be configured.

# Without the tests that start and stop labs.
test_names() {
  ctest --preset "$@" -R "${ONLY_TESTS:-.}" --show-only --fixture-exclude-any '.*' | sed -nE 's/^ *Test +#[0-9]+: //p'
}

count_tests() { test_names "$@" | wc -l; }

# The groups of tests/lab, one a line.
lab_groups() {
  ctest --preset "$@" -R "${ONLY_TESTS:-.}" --show-only --verbose |
    sed -n 's/.*"--begin" //p' | tr -d '"' | tr ' ' '\n' | sed '/^[0-9]*$/d' | sort -u
}

# Kubernetes may have to compile for minutes, and tests that waited for it would reach their time limits. If this fails,
# the tests that need it are skipped and say why.
prepare_labs() {
  local groups
  groups=$(lab_groups "$@")
  [[ $groups != *k8s20* ]] || tests/lab/prepare suite-bookworm-kubernetes || true
  [[ ! $groups =~ k8s|tianqing ]] || tests/lab/prepare "$(tests/lab/k8s/default-artefact)" || true
}

has_found_tests=

# With LIST=yes it only prints the names of the tests. A selection may be empty, but not all of them: see require_tests.
run_selection() {
  (($(count_tests "$@") > 0)) || return 0
  has_found_tests=yes
  if [[ ${LIST:-} == yes ]]; then
    test_names "$@"
  else
    prepare_labs "$@"
    tools/run-tests "$@"
  fi
}

# Call it after the last run_selection.
require_tests() {
  [[ -n $has_found_tests ]] || { echo "$0: no test is selected${ONLY_TESTS:+ by ONLY_TESTS=$ONLY_TESTS}" >&2 && exit 2; }
}

# build_tests PRESET: builds what its tests run. With LIST=yes it only configures the build.
build_tests() {
  if [[ ${LIST:-} == yes ]]; then
    tools/build "$1" build.ninja >/dev/null
  else
    tools/build "$1" opshost host_tests bindings_tests
  fi
}

# build_areas AREA...: before the first test, so that all results are those of one commit.
build_areas() {
  [[ $* == sanitizer ]] || build_tests release
  [[ " $* " != *" sanitizer "* ]] || build_tests asan
}

# run_areas AREA...: their long tests, one area after the other. Continues after a failure.
run_areas() {
  local area selection failed=
  for area in "$@"; do
    selection=(test-long -L "^area-$area\$")
    [[ $area != sanitizer ]] || selection=(test-sanitizer)
    run_selection "${selection[@]}" || failed+=" $area"
  done
  require_tests
  [[ -z $failed ]] || { echo "$0: FAILED:$failed" && return 1; }
}
