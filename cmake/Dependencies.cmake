# Third-party libraries of the host, as targets `opshost::<name>`. Bindings add theirs in dependencies.cmake.
# packages.txt lists the Debian packages, NOTICE the licences.
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
if(OPSHOST_STATIC)
  set(CMAKE_FIND_LIBRARY_SUFFIXES .a)
endif()

# opshost_package(<name> <pkg-config module>): adds a library. A static link also adds the library's own dependencies.
function(opshost_package name module)
  pkg_check_modules(${name} REQUIRED IMPORTED_TARGET ${module})
  add_library(opshost_${name} INTERFACE)
  target_include_directories(opshost_${name} SYSTEM INTERFACE ${${name}_INCLUDE_DIRS})
  target_link_libraries(opshost_${name} INTERFACE PkgConfig::${name})
  if(OPSHOST_STATIC)
    target_link_libraries(opshost_${name} INTERFACE ${${name}_STATIC_LIBRARIES})
  endif()
  add_library(opshost::${name} ALIAS opshost_${name})
endfunction()

function(opshost_headers name header)
  find_path(${name}_INCLUDE_DIR ${header} REQUIRED)
  add_library(opshost_${name} INTERFACE)
  target_include_directories(opshost_${name} SYSTEM INTERFACE ${${name}_INCLUDE_DIR})
  add_library(opshost::${name} ALIAS opshost_${name})
endfunction()

opshost_package(luajit luajit)
opshost_package(openssl libcrypto)
opshost_package(libedit libedit)
opshost_package(utf8proc libutf8proc)
opshost_package(zlib zlib)
opshost_headers(boost boost/asio.hpp)
opshost_headers(cli11 CLI/CLI.hpp)
opshost_headers(rapidjson rapidjson/reader.h)
if(OPSHOST_TESTS)
  opshost_headers(doctest doctest/doctest.h)
  # Under clang, Debian's doctest includes <ciso646> and uses __COUNTER__.
  target_compile_options(opshost_doctest INTERFACE "$<$<CXX_COMPILER_ID:Clang>:-Wno-#warnings;-Wno-c2y-extensions>")
endif()
target_link_libraries(opshost_boost INTERFACE Threads::Threads)
# Otherwise each file compiles the scheduler and the reactor again. host/runtime/fiber/asio.cpp has them.
target_compile_definitions(opshost_boost INTERFACE BOOST_ASIO_SEPARATE_COMPILATION)

# Debian has no static spdlog, and from 13 on no static libfmt, so compile their headers for static builds.
add_library(opshost_spdlog INTERFACE)
if(OPSHOST_STATIC)
  target_compile_definitions(opshost_spdlog INTERFACE SPDLOG_FMT_EXTERNAL FMT_HEADER_ONLY)
else()
  find_package(spdlog REQUIRED)
  target_link_libraries(opshost_spdlog INTERFACE spdlog::spdlog)
endif()
add_library(opshost::spdlog ALIAS opshost_spdlog)
