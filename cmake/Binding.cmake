# opshost_binding(<folder>): creates the static library binding_<folder> from bindings/<folder>/**.cpp. An optional file
# dependencies.cmake in the folder links libraries that only this binding needs:
#   opshost_package(ssh2 libssh2)
#   target_link_libraries(binding_ssh PRIVATE opshost::ssh2)
function(opshost_binding name)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/bindings/${name}/*.cpp")
  if(NOT sources)
    return()
  endif()
  add_library(binding_${name} STATIC ${sources})
  target_link_libraries(binding_${name} PUBLIC opshost_host)
  opshost_precompile(binding_${name})
  opshost_unite(binding_${name})
  if(EXISTS "${CMAKE_SOURCE_DIR}/bindings/${name}/dependencies.cmake")
    include("${CMAKE_SOURCE_DIR}/bindings/${name}/dependencies.cmake")
  endif()
  foreach(shared IN LISTS OPSHOST_SHARED_BINDINGS)
    if(TARGET binding_${shared} AND NOT name IN_LIST OPSHOST_SHARED_BINDINGS)
      target_link_libraries(binding_${name} PUBLIC binding_${shared})
    endif()
  endforeach()
  target_link_libraries(opshost_bindings PUBLIC binding_${name})
endfunction()

# opshost_list_bindings(<file> <folder>...): generates cli::all_bindings() for the folders with a module.cpp, which
# defines binding(). See host/cli/binding.hpp.
function(opshost_list_bindings file)
  set(declarations "")
  set(calls "")
  foreach(name IN LISTS ARGN)
    if(EXISTS "${CMAKE_SOURCE_DIR}/bindings/${name}/module.cpp")
      string(APPEND declarations "namespace opshost::${name} {\ncli::Binding binding();\n}\n")
      string(APPEND calls "${name}::binding(), ")
    endif()
  endforeach()
  file(CONFIGURE OUTPUT "${file}" @ONLY CONTENT [[
#include "host/cli/binding.hpp"

@declarations@
std::vector<opshost::cli::Binding> opshost::cli::all_bindings() { return {@calls@}; }
]])
endfunction()
