opshost_embed_lua(opshost_embedded)

file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cpp)
list(REMOVE_ITEM sources "${CMAKE_CURRENT_SOURCE_DIR}/cli/main.cpp")
add_library(opshost_host STATIC ${sources})
target_link_libraries(opshost_host PUBLIC
  opshost_options opshost_embedded opshost_build_info
  opshost::luajit opshost::libedit opshost::boost opshost::cli11 opshost::rapidjson opshost::spdlog opshost::openssl
  opshost::utf8proc opshost::zlib)
opshost_precompile(opshost_host)
opshost_unite(opshost_host)
