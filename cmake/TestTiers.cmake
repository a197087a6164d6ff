# Gives each test its tier and its area, as the labels "tier-NAME" and "area-NAME". The test presets select by them.
#
#   the file's name ends with   without servers   in a lab
#   _test                       quick             release
#   _slow_test                  slow              release
#   _main_test                  quick             lab
#   _main_long_test             release           release
#   _long_test                  long              long
#   _full_test                  full              full
#
# tools/test-portable has the rule for "quick" too, because it runs without CMake.

# The tier of a file's test. `groups`: those of its lab; empty: it needs no servers.
function(opshost_tier out file groups)
  file(RELATIVE_PATH path "${CMAKE_SOURCE_DIR}" "${file}")
  if(path MATCHES "_main_long_test\\.")
    set(tier release)
  elseif(path MATCHES "_(long|full)_test\\.")
    set(tier ${CMAKE_MATCH_1})
  elseif(groups AND path MATCHES "_main_test\\.")
    set(tier lab)
  elseif(groups)
    set(tier release)
  # `make test` does not wait until bindings_tests is compiled. The names of the examples are those of the manual.
  elseif(path MATCHES "_slow_test\\.|^tests/bindings/.*\\.cpp$|^examples/(etcd|procedures|runbooks)/")
    set(tier slow)
  else()
    set(tier quick)
  endif()
  set(${out} ${tier} PARENT_SCOPE)
endfunction()

# Call this and the next one after the last add_test.
function(opshost_assign_areas)
  set(table "${CMAKE_SOURCE_DIR}/tests/areas")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${table}")
  file(STRINGS "${table}" rows REGEX "^[^#]")
  get_property(remaining GLOBAL PROPERTY opshost_tests_with_tiers)
  foreach(row IN LISTS rows)
    string(REGEX MATCH "^([^ ]+) +([^ ]+)" _ "${row}")
    set(area ${CMAKE_MATCH_1})
    set(pattern "^(${CMAKE_MATCH_2})")
    set(names ${remaining})
    list(FILTER names INCLUDE REGEX "${pattern}")
    list(FILTER remaining EXCLUDE REGEX "${pattern}")
    set_property(TEST ${names} APPEND PROPERTY LABELS area-${area})
  endforeach()
  if(remaining)
    message(FATAL_ERROR "These tests are in no area, so make test-long would not run them. Add one to tests/areas: ${remaining}")
  endif()
endfunction()

function(opshost_order_tests)
  get_property(names GLOBAL PROPERTY opshost_tests_with_tiers)
  set(before_sites "")
  foreach(name IN LISTS names)
    get_test_property(${name} LABELS labels)
    # ctest starts expensive tests first. Tests in labs take turns and mostly wait, so they would be left over in the end,
    # with idle cores.
    set(cost 1)
    if("servers" IN_LIST labels)
      math(EXPR cost "${cost} + 100")
    endif()
    if(name MATCHES "_(slow|long|full)($|\\.)")
      math(EXPR cost "${cost} + 10")
    endif()
    set_tests_properties(${name} PROPERTIES COST ${cost})
    if(NOT "site" IN_LIST labels)
      list(APPEND before_sites ${name})
    endif()
  endforeach()
  # A whole site needs the machine, so it starts when the other tests and labs have ended.
  get_property(site_starts GLOBAL PROPERTY opshost_starts_of_sites)
  get_property(other_ends GLOBAL PROPERTY opshost_ends_of_other_labs)
  set_property(TEST ${site_starts} APPEND PROPERTY DEPENDS ${before_sites} ${other_ends})
endfunction()
