#include "host/cli/scripts/new_file.hpp"

#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/utf8.hpp"

namespace opshost::cli {

void write_new_file(const std::string& path, std::string_view text) {
  namespace fs = std::filesystem;
  std::error_code problem;
  if (const auto folder = fs::path(path).parent_path(); !folder.empty()) fs::create_directories(folder, problem);
  // "x" (exclusive): a file that is there stays as it is.
  std::FILE* file = problem ? nullptr : std::fopen(path.c_str(), "wxe");
  if (file == nullptr && !problem && errno == EEXIST)
    throw Error("script.exists", printable(path) + " exists already; it was left as it is");
  const bool written = file != nullptr && std::fwrite(text.data(), 1, text.size(), file) == text.size();
  const bool closed = file != nullptr && std::fclose(file) == 0;
  if (written && closed) return;
  throw Error("script.not_writable",
              "cannot write " + printable(path) + ": " + (problem ? problem.message() : errno_text(errno)));
}

}  // namespace opshost::cli
