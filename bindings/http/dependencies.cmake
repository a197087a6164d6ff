opshost_package(http_zlib zlib)
target_link_libraries(binding_http PRIVATE opshost::http_zlib)
