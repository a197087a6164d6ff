opshost_package(fyaml libfyaml)
opshost_package(expat expat)
opshost_package(pcre2 libpcre2-8)
# Header-only, because Debian has no static toml++.
opshost_headers(toml toml++/toml.h)
if(OPSHOST_STATIC)
  # libexpat calls arc4random_buf. The C library has it, and so has libbsd, which libedit brings along without its own libmd.
  # g++ would move "-lc" to the end.
  target_link_libraries(opshost_expat INTERFACE -l:libc.a)
endif()
# expat.h declares its limits for entities only with this macro.
target_compile_definitions(binding_data PRIVATE XML_DTD PCRE2_CODE_UNIT_WIDTH=8)
target_link_libraries(binding_data PRIVATE opshost::fyaml opshost::expat opshost::pcre2 opshost::toml opshost::openssl)
