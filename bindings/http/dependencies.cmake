target_link_libraries(binding_http PRIVATE opshost::zlib)
