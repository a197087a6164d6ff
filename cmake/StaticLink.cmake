# opshost_order_start(<target>): puts the functions in start_order.txt side by side. Linux maps 64 KiB of a file around
# each page that a program touches, and in the order of the sources these functions touch a third of all code.
function(opshost_order_start target)
  set(list "${CMAKE_SOURCE_DIR}/cmake/start_order.txt")
  set(script "${CMAKE_BINARY_DIR}/start_order.ld")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${list}")
  file(STRINGS "${list}" names REGEX "^[^#]")
  list(JOIN names "\n.text." sections)
  file(CONFIGURE OUTPUT "${script}" @ONLY CONTENT
    "SECTIONS { .text.start : { *(\n.text.@sections@\n) } } INSERT BEFORE .text;\n")
  target_link_options(${target} PRIVATE "-Wl,-T,${script}")
  set_property(TARGET ${target} APPEND PROPERTY LINK_DEPENDS "${script}")
endfunction()

# opshost_link_static(<target>): links a static, position independent file that loads no libraries at run time. OpenSSL
# (providers), LuaJIT (package.loadlib) and the C++ library call dlopen, which host/cli/static_runtime.cpp replaces. It
# also replaces getpwnam and similar functions, about which the linker warns ("requires at runtime the shared
# libraries").
function(opshost_link_static target)
  opshost_order_start(${target})
  target_link_options(${target} PRIVATE
    -static-pie -Wl,--wrap=dlopen -Wl,--wrap=dlerror -Wl,--wrap=getentropy
    -Wl,--gc-sections -Wl,-s
    -Wl,-z,pack-relative-relocs  # 5 % smaller
    # Names the archives that are in the file; tools/sbom.lua reads it.
    "-Wl,-Map=${CMAKE_BINARY_DIR}/opshost.map")
endfunction()
