#pragma once
// What a bundle needs to know of tar and of programs.
#include <filesystem>
#include <string>

namespace opshost::cli {

/// True for the name of an archive: site.tar, site.tar.gz.
bool is_archive(const std::filesystem::path& name);

/// Packs the folder `name` of `parent` with tar, as files of root. Throws Error("bundle.failed").
void pack(const std::filesystem::path& parent, const std::string& name, const std::filesystem::path& archive);

/// True for a program that needs shared libraries. Throws Error("bundle.failed") for what is no program of Linux.
bool needs_libraries(const std::filesystem::path& program);

}  // namespace opshost::cli
