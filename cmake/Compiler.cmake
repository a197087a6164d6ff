# Compiler options for all our targets.
set(oldest_GNU 16)
set(oldest_Clang 22)
if(CMAKE_CROSSCOMPILING)
  set(oldest_GNU 14)  # Debian 13's cross compiler, which builds the release for arm64
endif()
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${oldest_${CMAKE_CXX_COMPILER_ID}}")
  message(FATAL_ERROR "opshost needs GCC ${oldest_GNU} or clang ${oldest_Clang}, and ${CMAKE_CXX_COMPILER} has version "
    "${CMAKE_CXX_COMPILER_VERSION}. Put a newer one first in PATH, and delete ${CMAKE_BINARY_DIR}.")
endif()

set(CMAKE_CXX_STANDARD 23)
# No source is a module, and the scan would run the preprocessor once more for each.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g")
set(CMAKE_CXX_FLAGS_RELEASE "-O1 -DNDEBUG -D_FORTIFY_SOURCE=2 -D_GLIBCXX_ASSERTIONS -fstack-protector-strong")
set(CMAKE_CXX_FLAGS_SANITIZE "-O1 -g1")

# Most of our code runs once or waits for a server, and compiles a third faster with -O1. These sources get -O2: they
# work on each byte, row or call, and `make bench` measures them.
set(OPSHOST_HOT_SOURCES "^host/runtime/(base|declare|fiber|json|lua)/")
function(opshost_optimise_fully source)
  if(CMAKE_BUILD_TYPE STREQUAL Release)
    # g++ accepts a precompiled header of a lower optimisation level, and can then crash.
    set_source_files_properties("${source}" PROPERTIES SKIP_PRECOMPILE_HEADERS ON
      COMPILE_OPTIONS "-O2;$<$<CXX_COMPILER_ID:GNU>:-finline-functions-called-once>")
  endif()
endfunction()

if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # Inlining every function that has one caller makes huge functions, which are slow to compile.
  add_compile_options($<$<CONFIG:Release,Sanitize>:-fno-inline-functions-called-once>)
  # g++ spends a tenth of its time in its garbage collector. With this it first collects at 1 GiB.
  cmake_host_system_information(RESULT memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
  cmake_host_system_information(RESULT cores QUERY NUMBER_OF_LOGICAL_CORES)
  foreach(limit IN ITEMS /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes)
    if(EXISTS ${limit})
      file(STRINGS ${limit} bytes REGEX "^[0-9]+$")
      math(EXPR limit_mib "0${bytes} >> 20")
      if(bytes AND limit_mib LESS memory_mib)
        set(memory_mib ${limit_mib})
      endif()
    endif()
  endforeach()
  math(EXPR ample_mib "${cores} * 3000")
  if(memory_mib GREATER ample_mib)
    add_compile_options(--param=ggc-min-heapsize=524288)
  endif()
endif()

find_program(CCACHE ccache)
if(CCACHE)
  # ccache needs the sloppiness options for precompiled headers. The others allow sharing results between checkouts in
  # different folders.
  set(CMAKE_CXX_COMPILER_LAUNCHER
      ${CMAKE_COMMAND} -E env CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime
      CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 ${CCACHE})
endif()

if(OPSHOST_SANITIZE)
  add_compile_options(-fsanitize=${OPSHOST_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${OPSHOST_SANITIZE})
  if(OPSHOST_SANITIZE MATCHES address)
    # No position independent executable: its tables have many addresses, and relocating them would take most of the
    # time of a short program.
    add_compile_options(-fno-pie)
    add_link_options(-no-pie)
    # UBSan checks each pointer before its use, which takes a third of the compiler's time. AddressSanitizer finds most of it
    # when the pointer is used.
    if(OPSHOST_SANITIZE MATCHES undefined AND NOT OPSHOST_CHECK_POINTERS)
      add_compile_options(-fno-sanitize=null,alignment,object-size,vptr)
    endif()
    # GCC also guards each of the million records that UBSan has for its messages: 90 MB that every start and every leak
    # check reads. Clang does not, so the fuzz targets guard global variables.
    if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
      add_compile_options(--param=asan-globals=0)
    endif()
  endif()
endif()

if(CMAKE_CXX_COMPILER_ID MATCHES Clang)
  # By itself, clang takes the standard library of Debian's GCC, which is too old.
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_folder)
  add_compile_options($<$<COMPILE_LANGUAGE:CXX>:--gcc-install-dir=${gcc_folder}>)
  add_link_options(--gcc-install-dir=${gcc_folder})
endif()

if(OPSHOST_STATIC)
  add_compile_definitions(OPSHOST_STATIC)
  add_compile_options(-ffunction-sections -fdata-sections)
  # Two builds of a commit are the same file: nothing in it tells where or when it was built.
  add_compile_options("-ffile-prefix-map=${CMAKE_SOURCE_DIR}/=" -Wdate-time)
endif()

# Linked by all our targets, but not by third-party code.
add_library(opshost_options INTERFACE)
target_include_directories(opshost_options INTERFACE "${CMAKE_SOURCE_DIR}")
target_compile_options(opshost_options INTERFACE
  -Wall -Wextra -Wpedantic -Wconversion -Wnon-virtual-dtor -Wold-style-cast -Woverloaded-virtual -Wcast-qual
  -Wformat=2 -Wimplicit-fallthrough
  $<$<BOOL:${OPSHOST_WERROR}>:-Werror>)
if(CMAKE_CXX_COMPILER_ID MATCHES Clang)
  # Boost 1.74 knows clang's coroutines only by their experimental name.
  target_compile_definitions(opshost_options INTERFACE BOOST_ASIO_HAS_CO_AWAIT BOOST_ASIO_HAS_STD_COROUTINE)
  if(NOT OPSHOST_UNITY)  # in a unity build a parameter may shadow another file's function
    target_compile_options(opshost_options INTERFACE -Wshadow)
  endif()
else()
  # g++ also warns about a constructor's parameter with the name of its member. clang finds the other shadowed members.
  target_compile_options(opshost_options INTERFACE -Wshadow=local)
  # False alarms in std::string, std::vector and coroutine frames after inlining with -O2 (GCC bugs 105329, 105651,
  # 105562, 109224). clang and AddressSanitizer check the same code.
  target_compile_options(opshost_options INTERFACE
    -Wno-array-bounds -Wno-maybe-uninitialized -Wno-mismatched-new-delete -Wno-restrict -Wno-stringop-overflow
    -Wno-stringop-overread)
  if(OPSHOST_UNITY)
    # It treats the anonymous namespace of an included source file as one in a header.
    target_compile_options(opshost_options INTERFACE -Wno-subobject-linkage)
  endif()
  if(OPSHOST_SANITIZE MATCHES thread)
    target_compile_options(opshost_options INTERFACE -Wno-tsan)  # std::atomic_thread_fence inside Asio
  endif()
endif()

# Only g++ uses the precompiled header: clang checks that each file includes what it uses (tools/each-file).
# An optional second argument names the target whose header is shared; both need the same compiler options.
function(opshost_precompile target)
  if(NOT OPSHOST_PCH OR CMAKE_CXX_COMPILER_ID MATCHES Clang)
    return()
  endif()
  target_compile_options(${target} PRIVATE -fpch-preprocess)
  set(owner opshost_host ${ARGN})
  list(GET owner -1 owner)
  if(target STREQUAL owner)
    target_precompile_headers(${target} PRIVATE "${CMAKE_SOURCE_DIR}/cmake/precompiled.hpp")
  else()
    target_precompile_headers(${target} REUSE_FROM ${owner})
  endif()
endfunction()

# Unity build: compiles several sources as one file, because most of g++'s work is the same for each. The sources of a
# group belong to one component: a binding, the command line, the hot part of the runtime, or its other part. So adding
# a file leaves the groups of other components unchanged.
set(OPSHOST_UNITY_FILES 45)
function(opshost_unite target)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${OPSHOST_UNITY} UNITY_BUILD_MODE GROUP)
  get_target_property(sources ${target} SOURCES)
  set(components "")
  foreach(source IN LISTS sources)
    file(RELATIVE_PATH path "${CMAKE_SOURCE_DIR}" "${source}")
    if(NOT OPSHOST_UNITY)
      if(path MATCHES "${OPSHOST_HOT_SOURCES}")
        opshost_optimise_fully("${source}")
      endif()
      continue()
    endif()
    string(REGEX MATCH "^(tests/)?(bindings/[^/]+/|host/[^/]+/|[^/]+/)" component "${path}")
    string(MAKE_C_IDENTIFIER "${component}" component)
    if(path MATCHES "${OPSHOST_HOT_SOURCES}")
      string(APPEND component hot_)
    endif()
    list(APPEND components ${component})
    list(APPEND in_${component} "${source}")
  endforeach()
  list(REMOVE_DUPLICATES components)
  foreach(component IN LISTS components)
    # Groups of equal size: a small last group would cost almost as much as a full one.
    list(LENGTH in_${component} count)
    math(EXPR groups "(${count} + ${OPSHOST_UNITY_FILES} - 1) / ${OPSHOST_UNITY_FILES}")
    set(index 0)
    foreach(source IN LISTS in_${component})
      math(EXPR group "${index} * ${groups} / ${count}")
      math(EXPR index "${index} + 1")
      set_source_files_properties("${source}" PROPERTIES UNITY_GROUP "${component}${group}")
      if(component MATCHES "_hot_$")
        # On the generated file, because CMake takes a source with options of its own out of its group.
        set(united "${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir/Unity/unity_${component}${group}_cxx.cxx")
        opshost_optimise_fully("${united}")
      endif()
    endforeach()
  endforeach()
endfunction()
