# The name under which the runtime finds a source file. `require` reaches stdlib/ and scripts/, but never internal/.
#   bindings/zk/lua/init.lua     -> stdlib/zk.lua
#   bindings/zk/lua/locking.lua  -> internal/zk/locking.lua
#   stdlib/internal/diff.lua     -> internal/diff.lua
#   docs/guides/from-ansible.md  -> internal/docs/guides/from-ansible.md
function(opshost_embedded_name out file)
  string(REGEX REPLACE "^bindings/([^/]+)/lua/init\\.lua$" "stdlib/\\1.lua" file "${file}")
  string(REGEX REPLACE "^bindings/([^/]+)/lua/(.*)" "internal/\\1/\\2" file "${file}")
  string(REGEX REPLACE "^stdlib/internal/(.*)" "internal/\\1" file "${file}")
  string(REGEX REPLACE "^((docs|examples|tools)/.*)" "internal/\\1" file "${file}")
  set(${out} "${file}" PARENT_SCOPE)
endfunction()

# opshost_embed_lua(<target>): creates a library with the built-in Lua, its data files and the help topics;
# host/runtime/lua/source/embedded.hpp reads them. A changed Lua file needs only luajit, the assembler and a link.
# The bytecode is the same for x86-64 and arm64, so a cross build uses this machine's luajit.
function(opshost_embed_lua target)
  set(inputs "")
  set(names "")
  foreach(pattern IN ITEMS stdlib/*.lua stdlib/*.css stdlib/*.txt stdlib/*.sh scripts/*.lua bindings/*.lua
                           docs/reference/help/*.md docs/guides/from-ansible.md tools/declarations/*.lua
                           scripts/*/templates/* scripts/*/files/* examples/runbooks/*.lua)
    file(GLOB_RECURSE found RELATIVE "${CMAKE_SOURCE_DIR}" CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/${pattern}")
    foreach(file IN LISTS found)
      opshost_embedded_name(name "${file}")
      if(name IN_LIST names)
        message(FATAL_ERROR "${file} and ${source_of_${name}} would both be embedded as ${name}; rename one of them")
      endif()
      list(APPEND names "${name}")
      set(source_of_${name} "${CMAKE_SOURCE_DIR}/${file}")
      list(APPEND inputs "${CMAKE_SOURCE_DIR}/${file}")
    endforeach()
  endforeach()
  list(SORT names COMPARE STRING)

  set(lines "")
  foreach(name IN LISTS names)
    string(APPEND lines "${name}\t${source_of_${name}}\n")
  endforeach()
  set(folder "${CMAKE_CURRENT_BINARY_DIR}/${target}")
  file(CONFIGURE OUTPUT "${folder}/files.txt" CONTENT "@lines@" @ONLY)

  find_program(LUAJIT luajit HINTS "${luajit_PREFIX}/bin" REQUIRED)
  set(tool "${CMAKE_SOURCE_DIR}/tools/embed")
  add_custom_command(OUTPUT "${folder}/blob" COMMENT "Compiling the built-in Lua" VERBATIM
    COMMAND "${LUAJIT}" -E "${tool}/main.lua" "${folder}/files.txt" "${folder}/blob"
    DEPENDS "${LUAJIT}" "${tool}/main.lua" "${tool}/bytecode.lua" "${folder}/files.txt" ${inputs})

  file(CONFIGURE OUTPUT "${folder}/blob.S" @ONLY CONTENT [[
.section .rodata
.global opshost_embedded_blob
opshost_embedded_blob:
.incbin "@folder@/blob"
.section .note.GNU-stack,"",%progbits
]])
  set_source_files_properties("${folder}/blob.S" PROPERTIES OBJECT_DEPENDS "${folder}/blob")
  add_library(${target} STATIC "${folder}/blob.S")
endfunction()
