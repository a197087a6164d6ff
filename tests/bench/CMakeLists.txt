# tests/bench/<name>_bench.cpp: a program each in <build>/bench, run by tests/bench/run with the opshost to measure.
add_library(bench_report STATIC report.cpp child.cpp)
target_link_libraries(bench_report PUBLIC opshost_options)

add_library(bench_support STATIC script.cpp)
target_link_libraries(bench_support PUBLIC bench_report opshost_bindings opshost_host)

add_library(bench_raw_ssh STATIC raw_ssh.cpp)
target_link_libraries(bench_raw_ssh PUBLIC bench_report opshost::ssh2)

add_library(bench_many_hosts STATIC many_hosts.cpp)
target_link_libraries(bench_many_hosts PUBLIC bench_report)
target_compile_definitions(bench_many_hosts PRIVATE OPSHOST_BENCH_SCRIPTS="${CMAKE_CURRENT_SOURCE_DIR}/scripts"
  OPSHOST_IN_LAB="${CMAKE_SOURCE_DIR}/tests/support/in_lab")

file(GLOB benches CONFIGURE_DEPENDS *_bench.cpp)
foreach(file IN LISTS benches)
  get_filename_component(name "${file}" NAME_WE)
  add_executable(${name} "${file}")
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bench")
  target_compile_definitions(${name} PRIVATE OPSHOST_BENCH_SCRIPTS="${CMAKE_CURRENT_SOURCE_DIR}/scripts")
  if(name STREQUAL "process_bench")
    # A process's memory counts from what its parent held when it began: this one has to be small.
    target_link_libraries(${name} PRIVATE bench_report)
    target_link_options(${name} PRIVATE -static-libstdc++ -static-libgcc)
  elseif(name MATCHES "^(ark|docker|dump|image|k8s)_bench$")
    target_link_libraries(${name} PRIVATE bench_report)
  elseif(name MATCHES "^(scale|slow_disk)_bench$")
    target_link_libraries(${name} PRIVATE bench_many_hosts)
  elseif(name STREQUAL "ssh_bench")
    target_link_libraries(${name} PRIVATE bench_raw_ssh)
  else()
    target_link_libraries(${name} PRIVATE bench_support)
  endif()
endforeach()

target_compile_definitions(slow_disk_bench PRIVATE
  OPSHOST_SLOW_DISK="${CMAKE_CURRENT_SOURCE_DIR}/slow_disk/file_system.py")

# What zk_bench compares with: the same requests from a plain program around the library.
add_executable(zk_raw zk/raw.cpp)
target_link_libraries(zk_raw PRIVATE opshost_options opshost::zookeeper)
set_target_properties(zk_raw PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bench")
target_compile_definitions(docker_bench PRIVATE OPSHOST_IN_LAB="${CMAKE_SOURCE_DIR}/tests/support/in_lab")
target_compile_definitions(zk_bench PRIVATE OPSHOST_ZK_RAW="$<TARGET_FILE:zk_raw>"
  OPSHOST_ZK_KAZOO="${CMAKE_CURRENT_SOURCE_DIR}/zk/kazoo_client.py" OPSHOST_IN_LAB="${CMAKE_SOURCE_DIR}/tests/support/in_lab")
add_dependencies(zk_bench zk_raw)

# What mysql_bench compares with.
add_executable(mysql_raw mysql/raw.cpp)
target_include_directories(mysql_raw SYSTEM PRIVATE ${mysqlcppconn_INCLUDE_DIR})
target_link_libraries(mysql_raw PRIVATE opshost_options ${mysqlcppconn_LIBRARY})
set_target_properties(mysql_raw PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bench")
target_compile_definitions(mysql_bench PRIVATE OPSHOST_MYSQL_RAW="$<TARGET_FILE:mysql_raw>"
  OPSHOST_MYSQL_PYTHON="${CMAKE_CURRENT_SOURCE_DIR}/mysql/mysqlclient.py"
  OPSHOST_IN_LAB="${CMAKE_SOURCE_DIR}/tests/support/in_lab")
add_dependencies(mysql_bench mysql_raw)
target_compile_definitions(dump_bench PRIVATE OPSHOST_IN_LAB="${CMAKE_SOURCE_DIR}/tests/support/in_lab")
