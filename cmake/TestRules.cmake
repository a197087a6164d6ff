# Creates ctest tests from the files below tests/. A test's name is the path of its file: stdlib.ops.text. Its labels are its
# top folder, its tier and area (TestTiers.cmake), and these:
# "sanitized": the preset test-sanitizer runs it with AddressSanitizer.
# "long": it is in no preset of a whole build, such as tsan. Only the release build runs it.
# Labels by lab: "servers": runs in a lab. "site" and the site's name: the lab has a whole site; never under ThreadSanitizer.
# "version": repeated with another version of the servers.
# Words in the file's name: "spin": spins in Lua on purpose; not under ThreadSanitizer, which delays the interrupting
# signal. "descriptors": uses up all file descriptors; not under UBSan, which needs one for its checks.
# "stored" or "released": the label "stored", for what users have from earlier releases; `make test-release` runs it.
# "alone": takes the whole machine, so nothing runs beside it.
set(OPSHOST_IN_TEMP_DIR "${CMAKE_SOURCE_DIR}/tests/support/in_temp_dir")

# The label "root": the test has cases that only root can run, so CI repeats it as root. Such a test checks who runs it, or
# sources a file that gives its files to other users.
set(OPSHOST_CHECK_FOR_ROOT "EUID|is_root\\(\\)|ensure/(files|tree)\\.sh")

# Timeouts for hanging tests. The longest test that is not "long" takes 140 s on an idle machine with 2 cores (it stops
# and starts a host with 16 containers). Sanitizers, slower machines and other load multiply that.
set(OPSHOST_TEST_TIMEOUT 600)
set(OPSHOST_LONG_TEST_TIMEOUT 1200)
set(OPSHOST_LONG_FILE "_(long|full)_test\\.[a-z]+$")

if(OPSHOST_TEST_BINARY)
  set(OPSHOST_TESTED "${OPSHOST_TEST_BINARY}")
elseif(TARGET opshost)
  set(OPSHOST_TESTED "$<TARGET_FILE:opshost>")
endif()

function(opshost_set_tier names tier)
  set_property(TEST ${names} APPEND PROPERTY LABELS tier-${tier})
  set_property(GLOBAL APPEND PROPERTY opshost_tests_with_tiers ${names})
endfunction()

# `names`: the file's test, and its repetitions with other versions of the servers.
function(opshost_label_tests names label file)
  set(labels ${label})
  set(timeout ${OPSHOST_TEST_TIMEOUT})
  get_filename_component(stem "${file}" NAME)
  if(stem MATCHES spin)
    list(APPEND labels spin)
  endif()
  if(stem MATCHES descriptors)
    list(APPEND labels descriptors)
  endif()
  if(stem MATCHES "^(stored|released)_")
    list(APPEND labels stored)
  endif()
  # The tests of make try check for root only to become an ordinary user.
  if(IS_ABSOLUTE "${file}" AND NOT stem MATCHES "^try_")
    file(STRINGS "${file}" checks_for_root LIMIT_COUNT 1 REGEX "${OPSHOST_CHECK_FOR_ROOT}")
    if(NOT checks_for_root STREQUAL "")
      list(APPEND labels root)
    endif()
  endif()
  if(stem MATCHES "${OPSHOST_LONG_FILE}")
    list(APPEND labels long)
    set(timeout ${OPSHOST_LONG_TEST_TIMEOUT})
  endif()
  set_property(TEST ${names} APPEND PROPERTY LABELS ${labels})
  set_tests_properties(${names} PROPERTIES TIMEOUT ${timeout} SKIP_RETURN_CODE 77)
  if(stem MATCHES alone)
    set_tests_properties(${names} PROPERTIES RUN_SERIAL TRUE)
  endif()
endfunction()

# tests/stdlib/ops/text_test.lua -> stdlib.ops.text
function(opshost_test_name out file)
  file(RELATIVE_PATH name "${CMAKE_SOURCE_DIR}/tests" "${file}")
  string(REGEX REPLACE "(_test)?\\.[a-z]+$" "" name "${name}")
  string(REPLACE "/" "." name "${name}")
  set(${out} "${name}" PARENT_SCOPE)
endfunction()

# Tests with real servers: a file "lab_groups" in the test's folder, or in one above it, lists the groups of tests/lab
# that it needs. Tests with the same groups share one lab for the whole run and take turns in it. See
# tests/support/in_lab. Groups with the longest queues have two labs, because ctest would wait for that one queue in the end.
#
# Each further line defines a lab with another version of the same servers, in which the tests run again as NAME.GROUP:
# "mysql9". These have the tier "long"; a tier after the groups ("mysql84  # release") is that of the main tests there.
# A test with "opshost: any version" in its first lines does not depend on the version, so only `make ci-full` repeats it.
# A test with "opshost: one version" runs only in the first lab.
set(OPSHOST_IN_LAB "${CMAKE_SOURCE_DIR}/tests/support/in_lab")
# The first use of a lab on a machine also creates its images.
set(OPSHOST_LAB_TIMEOUT 1800)
set(OPSHOST_GROUPS_WITH_TWO_LABS net-ssh docker-net-ssh hotdb)

# The lines of lab_groups for a test file, as a list; empty: none.
file(GLOB_RECURSE OPSHOST_LAB_GROUPS_FILES CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/tests/lab_groups")
function(opshost_lab_lines out file)
  set(folder "${file}")
  set(lines "")
  while(NOT folder STREQUAL "${CMAKE_SOURCE_DIR}/tests")
    get_filename_component(folder "${folder}" DIRECTORY)
    if("${folder}/lab_groups" IN_LIST OPSHOST_LAB_GROUPS_FILES)
      set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${folder}/lab_groups")
      file(STRINGS "${folder}/lab_groups" lines)
      break()
    endif()
  endwhile()
  set(${out} "${lines}" PARENT_SCOPE)
endfunction()

# The labels of tests and labs with these groups: ";site;NAME" for a whole site, else none.
function(opshost_site_label out groups)
  set(${out} "" PARENT_SCOPE)
  if(";${groups};" MATCHES ";(ark|bare|hotdb|tianqing);")
    set(${out} ";site;${CMAKE_MATCH_1}" PARENT_SCOPE)
  endif()
endfunction()

# Adds the tests that start and stop a lab, once for each lab. `which`: its number, if there are two, and its groups. ctest
# adds them to the tests that need the lab, whatever their labels are.
function(opshost_lab_fixture lab which kind)
  if(TEST ${lab}.up)
    return()
  endif()
  add_test(NAME ${lab}.up COMMAND "${OPSHOST_IN_LAB}" --begin ${which})
  add_test(NAME ${lab}.down COMMAND "${OPSHOST_IN_LAB}" --end ${which})
  set_tests_properties(${lab}.up PROPERTIES FIXTURES_SETUP ${lab})
  set_tests_properties(${lab}.down PROPERTIES FIXTURES_CLEANUP ${lab})
  set_tests_properties(${lab}.up ${lab}.down PROPERTIES LABELS fixture TIMEOUT ${OPSHOST_LAB_TIMEOUT}
    SKIP_RETURN_CODE 77)
  # One after the other: machines that all boot at once with two cores reach the lab's limit for a start.
  if("site" IN_LIST kind)
    set_tests_properties(${lab}.up PROPERTIES RESOURCE_LOCK site.up)
    set_property(GLOBAL APPEND PROPERTY opshost_starts_of_sites ${lab}.up)
  else()
    set_property(GLOBAL APPEND PROPERTY opshost_ends_of_other_labs ${lab}.down)
  endif()
  # ctest starts all labs before their tests and ends them last, and these servers compute even while nobody uses them. So of
  # the labs with the same kind of server, one ends before the next one starts. Two labs with the same groups run together.
  string(REGEX REPLACE "shop|website" nodes servers ${lab})
  foreach(server IN ITEMS k8s nodes "docker[0-9]*" "zk[0-9]*")
    if(servers MATCHES "${server}")
      set(queue opshost_ends_of_${CMAKE_MATCH_0})
      if(lab MATCHES "\\.2$")
        string(APPEND queue .2)
      endif()
      get_property(earlier GLOBAL PROPERTY ${queue})
      set_property(TEST ${lab}.up APPEND PROPERTY DEPENDS ${earlier})
      set_property(GLOBAL APPEND PROPERTY ${queue} ${lab}.down)
      break()
    endif()
  endforeach()
endfunction()

# Adds a test in a lab with these groups. `kind`: its further labels.
function(opshost_add_lab_test name groups kind)
  string(REPLACE ";" "-" joined "${groups}")
  set(lab lab.${joined})
  if(joined IN_LIST OPSHOST_GROUPS_WITH_TWO_LABS)
    # By its name, so that a new test moves no other one to the other lab.
    string(MD5 hash "${name}")
    string(SUBSTRING "${hash}" 0 1 digit)
    math(EXPR number "0x${digit} % 2 + 1")
    string(APPEND lab .${number})
    list(PREPEND groups ${number})
  endif()
  opshost_lab_fixture(${lab} "${groups}" "${kind}")
  add_test(NAME ${name} COMMAND "${OPSHOST_IN_LAB}" --within ${groups} -- "${OPSHOST_IN_TEMP_DIR}" ${ARGN})
  set_tests_properties(${name} PROPERTIES FIXTURES_REQUIRED ${lab} RESOURCE_LOCK ${lab} LABELS "servers${kind}")
  # tools/run-tests has two slots for each core. A long test of a site keeps a whole core busy, so sharing that core would
  # only bring the test closer to its time limit.
  if("site" IN_LIST kind AND name MATCHES "_long")
    set_tests_properties(${name} PROPERTIES PROCESSORS 2)
  endif()
endfunction()

# Adds one test, in a lab if there are `groups`. The rest is its command.
function(opshost_add_single_test name groups)
  if(groups)
    opshost_site_label(kind "${groups}")
    opshost_add_lab_test(${name} "${groups}" "${kind}" ${ARGN})
  else()
    add_test(NAME ${name} COMMAND "${OPSHOST_IN_TEMP_DIR}" ${ARGN})
  endif()
endfunction()

# A long test whose cases do not fit in its time limit has the comment "opshost: N parts". It becomes NAME.part1 and so on,
# which get TEST_PART and TEST_PARTS, and together try all cases. `out` receives the names.
function(opshost_add_parts out name file groups)
  file(STRINGS "${file}" line LIMIT_COUNT 1 REGEX "^(#|--) opshost: [1-9][0-9]? parts$")
  string(REGEX MATCH "[0-9]+" parts "${line}")
  set(names "")
  if(parts)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${file}")
    foreach(part RANGE 1 ${parts})
      opshost_add_single_test(${name}.part${part} "${groups}" env TEST_PART=${part} TEST_PARTS=${parts} ${ARGN})
      list(APPEND names ${name}.part${part})
    endforeach()
  else()
    opshost_add_single_test(${name} "${groups}" ${ARGN})
    set(names ${name})
  endif()
  set(${out} "${names}" PARENT_SCOPE)
endfunction()

# Adds the test of a file: a command that runs in an empty folder, and in a lab if needed. `out` receives the names of
# the created tests.
function(opshost_add_test out file)
  opshost_test_name(name "${file}")
  opshost_lab_lines(lines "${file}")
  list(POP_FRONT lines first)
  separate_arguments(groups UNIX_COMMAND "${first}")
  opshost_add_parts(names ${name} "${file}" "${groups}" ${ARGN})
  opshost_tier(tier "${file}" "${groups}")
  opshost_set_tier("${names}" ${tier})
  # AddressSanitizer finds errors of C++ code. So it runs the tests of the host and the bindings that are written in C++ or Lua.
  if(file MATCHES "${OPSHOST_LONG_FILE}|descriptors[^/]*$")
    set(lines "")
  elseif(name MATCHES "^(host|bindings)\\." AND file MATCHES "\\.(cpp|lua)$")
    set_property(TEST ${names} APPEND PROPERTY LABELS sanitized)
  endif()
  file(STRINGS "${file}" versions LIMIT_COUNT 1 REGEX "opshost: (one|any) version")
  if(versions MATCHES "one version")
    set(lines "")
  endif()
  foreach(line IN LISTS lines)
    if(NOT line MATCHES "^([^#]+)(# (lab|release))?$")
      message(FATAL_ERROR "lab_groups of ${file}: expected groups, and at most \"# lab\" or \"# release\"; found: ${line}")
    endif()
    set(tier_of_version ${CMAKE_MATCH_3})
    separate_arguments(groups UNIX_COMMAND "${CMAKE_MATCH_1}")
    if(versions)
      set(tier_of_version full)
    elseif(NOT tier_of_version OR NOT tier STREQUAL lab)
      set(tier_of_version long)
    endif()
    string(REPLACE ";" "-" joined "${groups}")
    opshost_add_lab_test(${name}.${joined} "${groups}" ";version;long" ${ARGN})
    opshost_set_tier(${name}.${joined} ${tier_of_version})
    list(APPEND names ${name}.${joined})
  endforeach()
  string(REGEX MATCH "^[^.]+" top_folder "${name}")
  opshost_label_tests("${names}" ${top_folder} "${file}")
  set(${out} "${names}" PARENT_SCOPE)
endfunction()

# tests/<suite>/**/*_test.cpp with doctest: one executable, and one ctest test for each file.
function(opshost_cpp_tests suite)
  file(GLOB_RECURSE tests CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/tests/${suite}/*_test.cpp")
  file(GLOB_RECURSE helpers CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/tests/${suite}/*.cpp")
  set(target ${suite}_tests)
  if(OPSHOST_TEST_BINARY OR OPSHOST_STATIC)
    # In static builds they test nothing more.
    return()
  else()
    set(program "$<TARGET_FILE:${target}>")
    add_executable(${target} ${helpers} "${CMAKE_SOURCE_DIR}/tests/support/doctest_main.cpp")
    target_link_libraries(${target} PRIVATE opshost_bindings opshost_host opshost::doctest)
    # Optimising the code of tests takes longer than running it.
    target_compile_options(${target} PRIVATE -O0 -U_FORTIFY_SOURCE)
    opshost_precompile(${target} host_tests)
    opshost_unite(${target})
    set_target_properties(${target} PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}")
  endif()
  foreach(file IN LISTS tests)
    file(RELATIVE_PATH path "${CMAKE_SOURCE_DIR}" "${file}")
    opshost_add_test(names "${file}" "${program}" "--source-file=*${path}")
    set_property(TEST ${names} APPEND PROPERTY LABELS ${target})
    # doctest succeeds if a filter matches no test, so check for that.
    set_tests_properties(${names} PROPERTIES FAIL_REGULAR_EXPRESSION "test cases: +0 ")
  endforeach()
endfunction()

# Expensive tests that can try a sample of their cases. They do so with OPSHOST_TEST_SAMPLE=yes, as CI runs them.
# The long test NAME.exhaustive tries all cases. Crash and failure tests have a sample by themselves (test/points.lua):
# of 16 or more points, every fifth.
set(OPSHOST_SAMPLED_TESTS
  bindings.data.differential_slow cli.plan.page_order_slow cli.procedure.kill cli.test.upgrade_steps_slow
  examples.canary_test examples.compose_test examples.deploy_release_test examples.mysql_switchover_test
  examples.node_maintenance_test examples.password_test examples.patch_test examples.rolling_restart_test
  examples.tianqing_upgrade_test examples.upgrade_test examples.zookeeper_restart_test
  products.mysql_ha.maintenance_slow products.mysql_ha.roles_slow products.mysql_ha.states.all_states_slow
  products.zookeeper.upgrade_slow stdlib.ops.ensure.handler_slow stdlib.own_steps.sample_slow
  stdlib.property.incidents_slow stdlib.property.procedures stdlib.property.rollouts_slow)

# If the test `name` is one of those, this makes it a sample, and adds its exhaustive form. The rest is its command.
function(opshost_sample_test name)
  if(NOT name IN_LIST OPSHOST_SAMPLED_TESTS)
    return()
  endif()
  add_test(NAME ${name}.exhaustive COMMAND "${OPSHOST_IN_TEMP_DIR}" ${ARGN})
  get_test_property(${name} LABELS labels)
  list(FILTER labels EXCLUDE REGEX "^(tier-.*|sanitized)$")
  set_tests_properties(${name}.exhaustive PROPERTIES LABELS "${labels};long;exhaustive" TIMEOUT ${OPSHOST_LONG_TEST_TIMEOUT})
  opshost_set_tier(${name}.exhaustive long)
  get_test_property(${name} ENVIRONMENT environment)
  if(environment)
    set_tests_properties(${name}.exhaustive PROPERTIES ENVIRONMENT "${environment}")
  endif()
  set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT OPSHOST_TEST_SAMPLE=yes)
endfunction()

# tests/**/*_test.lua, each run by `opshost test --real`.
function(opshost_lua_tests)
  file(GLOB_RECURSE tests CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/tests/*_test.lua")
  if(NOT OPSHOST_TESTED)
    return()
  endif()
  foreach(file IN LISTS tests)
    # For what hangs, below ctest's own limits.
    set(timeout 5m)
    if(file MATCHES "${OPSHOST_LONG_FILE}")
      set(timeout 15m)
    endif()
    set(command "${OPSHOST_TESTED}" test --real --timeout ${timeout} --scripts "${CMAKE_SOURCE_DIR}/tests" "${file}")
    opshost_add_test(names "${file}" ${command})
    # Some tests measure memory, and by default AddressSanitizer keeps 256 MiB of freed memory.
    set(environment ASAN_OPTIONS=quarantine_size_mb=16 "OPSHOST_SOURCE=${CMAKE_SOURCE_DIR}")
    # Tests that start opshost thousands of times do fewer rounds in slow builds.
    if(OPSHOST_SANITIZE)
      list(APPEND environment OPSHOST_SANITIZED=yes)
    endif()
    # NAME_test.supp beside a test suppresses leaks of libraries.
    string(REGEX REPLACE "\\.lua$" ".supp" suppressions "${file}")
    if(EXISTS "${suppressions}")
      list(APPEND environment "LSAN_OPTIONS=suppressions=${suppressions}:print_suppressions=0")
    endif()
    set_tests_properties(${names} PROPERTIES ENVIRONMENT "${environment}")
    list(GET names 0 name)
    opshost_sample_test(${name} ${command})
  endforeach()
endfunction()

# tests/**/*_test.sh: tests that run opshost as a user does. OPSHOST is the binary, OPSHOST_SOURCE the project's root,
# and OPSHOST_CMAKE the CMake of this build.
# Those in tests/static try the static file in other root file systems, and its packages.
function(opshost_shell_tests)
  file(GLOB_RECURSE tests RELATIVE "${CMAKE_SOURCE_DIR}" CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/tests/*_test.sh")
  if(NOT OPSHOST_TESTED)
    return()
  endif()
  if(NOT OPSHOST_STATIC)
    list(FILTER tests EXCLUDE REGEX "^tests/static/")
  endif()
  list(TRANSFORM tests PREPEND "${CMAKE_SOURCE_DIR}/")
  foreach(file IN LISTS tests)
    opshost_add_test(names "${file}" bash "${file}")
    set_tests_properties(${names} PROPERTIES
      ENVIRONMENT "OPSHOST=${OPSHOST_TESTED};OPSHOST_SOURCE=${CMAKE_SOURCE_DIR};OPSHOST_CMAKE=${CMAKE_COMMAND}")
    # The exit code misses a check that has failed in a subshell, and all of them if `finish` was forgotten.
    set_tests_properties(${names} PROPERTIES FAIL_REGULAR_EXPRESSION "(^|\n)not ok  ")
    list(GET names 0 name)
    opshost_sample_test(${name} bash "${file}")
  endforeach()
endfunction()

# The tests of all examples must pass.
function(opshost_example_tests)
  if(NOT OPSHOST_TESTED)
    return()
  endif()
  file(GLOB_RECURSE tests CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/examples/*_test.lua")
  foreach(file IN LISTS tests)
    get_filename_component(stem "${file}" NAME_WE)
    add_test(NAME examples.${stem} COMMAND "${OPSHOST_IN_TEMP_DIR}" "${OPSHOST_TESTED}" test "${file}")
    opshost_label_tests(examples.${stem} examples "${file}")
    opshost_tier(tier "${file}" "")
    opshost_set_tier(examples.${stem} ${tier})
    opshost_sample_test(examples.${stem} "${OPSHOST_TESTED}" test "${file}")
  endforeach()
endfunction()

# The label "lint", for `make lint`. These checks do not depend on the compiler, so only the release build has them. Their
# timeout is long because CI runs them at the lowest priority, beside other tests.
function(opshost_source_checks)
  if(OPSHOST_SANITIZE OR OPSHOST_STATIC OR CMAKE_CXX_COMPILER_ID MATCHES Clang)
    return()
  endif()
  set(timeout 3600)
  foreach(check IN ITEMS check format lua python size layers cycles wording warnings)
    add_test(NAME lint.${check} COMMAND "${CMAKE_SOURCE_DIR}/tools/lint" ${check})
    set_tests_properties(lint.${check} PROPERTIES LABELS lint TIMEOUT ${timeout} ENVIRONMENT "OPSHOST=${OPSHOST_TESTED}")
  endforeach()
  # In parts, which can use several cores: shellcheck needs about 300 s of one for all scripts.
  set(parts 8)
  foreach(part RANGE 1 ${parts})
    add_test(NAME lint.shell.${part} COMMAND "${CMAKE_SOURCE_DIR}/tools/lint" shell)
    set_tests_properties(lint.shell.${part} PROPERTIES LABELS lint TIMEOUT ${timeout}
                         ENVIRONMENT "LINT_SHELL_PART=${part}/${parts}")
  endforeach()
  add_test(NAME lint.names COMMAND "${OPSHOST_TESTED}" types --lint)
  add_test(NAME lint.generated COMMAND "${CMAKE_SOURCE_DIR}/tools/generate" "${OPSHOST_TESTED}" --check)
  set_tests_properties(lint.names lint.generated PROPERTIES LABELS lint TIMEOUT ${timeout})
  opshost_lab_tests()
endfunction()

# tests/lab/tests/*.sh: tests of the lab, in separate labs. All are long tests: each starts labs of its own, one after the
# other, and the tests of the product fail anyway if a lab is broken. Those named "long" measure time, so they run alone.
function(opshost_lab_tests)
  file(GLOB tests CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/tests/lab/tests/*.sh")
  list(FILTER tests EXCLUDE REGEX "/lib\\.sh$")
  foreach(file IN LISTS tests)
    get_filename_component(stem "${file}" NAME_WE)
    get_filename_component(file "${file}" NAME)
    add_test(NAME lab.itself.${stem} COMMAND "${CMAKE_SOURCE_DIR}/tests/lab/tests/run" ${file})
    opshost_label_tests(lab.itself.${stem} itself "${file}")
    set_property(TEST lab.itself.${stem} APPEND PROPERTY LABELS long)
    opshost_set_tier(lab.itself.${stem} long)
    # Only one at a time, and not while a site starts: other labs start too slowly beside them.
    set_tests_properties(lab.itself.${stem} PROPERTIES TIMEOUT ${OPSHOST_LAB_TIMEOUT}
      RESOURCE_LOCK "lab.itself;site.up")
    if(stem MATCHES long)
      set_tests_properties(lab.itself.${stem} PROPERTIES RUN_SERIAL TRUE)
    endif()
  endforeach()
endfunction()
