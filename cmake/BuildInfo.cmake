# The library opshost_build_info for host/runtime/base/build_info.hpp. Each build also runs this file as a script to read the
# commit. The generated source is rewritten only if its content changes.
if(CMAKE_SCRIPT_MODE_FILE)
  # As many digits as that, however much of the history is here; and also where root builds what is another user's.
  # With --git-dir, a source archive inside another repository gets no commit.
  execute_process(COMMAND git --git-dir=.git -c safe.directory=* describe --always --dirty --exclude=* --abbrev=10
    WORKING_DIRECTORY "${SOURCE}"
    OUTPUT_VARIABLE COMMIT OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  file(CONFIGURE OUTPUT "${OUTPUT}" @ONLY CONTENT [[
#include "host/runtime/base/build_info.hpp"

namespace opshost {
const BuildInfo& build_info() {
  static constexpr BuildInfo info{"@VERSION@", "@COMMIT@", "@COMPILER@", "@LINKAGE@", "@LIBRARIES@"};
  return info;
}
}  // namespace opshost
]])
  return()
endif()

# "libssh2-1-dev 1.10.0-3+b1;...": the libraries in packages.txt with their installed versions.
function(opshost_library_versions result)
  file(STRINGS "${CMAKE_SOURCE_DIR}/packages.txt" lines REGEX "^[a-z0-9.+-]+-dev( |$)")
  list(TRANSFORM lines REPLACE " .*" "")
  list(REMOVE_ITEM lines doctest-dev libclang-rt-22-dev libgpg-error-dev)  # not linked into opshost
  execute_process(COMMAND dpkg-query -W -f "\${Package} \${Version};" ${lines} OUTPUT_VARIABLE found ERROR_QUIET)
  string(REGEX REPLACE ";$" "" found "${found}")
  set(${result} "${found}" PARENT_SCOPE)
endfunction()
opshost_library_versions(library_versions)
string(REPLACE ";" ", " library_versions "${library_versions}")

set(build_info "${CMAKE_CURRENT_BINARY_DIR}/build_info.cpp")
add_custom_target(opshost_look_at_commit BYPRODUCTS "${build_info}" COMMENT "Looking at the commit" COMMAND ${CMAKE_COMMAND}
  -D "SOURCE=${CMAKE_SOURCE_DIR}" -D "OUTPUT=${build_info}" -D "VERSION=${PROJECT_VERSION}"
  -D "COMPILER=${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}"
  -D "LIBRARIES=${library_versions}"
  -D "LINKAGE=$<IF:$<BOOL:${OPSHOST_STATIC}>,static,shared>"
  -P "${CMAKE_CURRENT_LIST_FILE}" VERBATIM)
add_library(opshost_build_info STATIC "${build_info}")
add_dependencies(opshost_build_info opshost_look_at_commit)
target_link_libraries(opshost_build_info PUBLIC opshost_options)
