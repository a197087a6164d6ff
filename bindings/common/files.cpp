#include "bindings/common/files.hpp"

#include <fnmatch.h>
#include <sys/stat.h>

#include <algorithm>
#include <charconv>

#include "host/runtime/base/error.hpp"

namespace opshost::place {

std::uint32_t parse_mode(const std::string& text) {
  std::uint32_t mode = 0;
  const char* end = text.data() + text.size();
  const auto [stop, problem] = std::from_chars(text.data(), end, mode, 8);
  if (text.empty() || problem != std::errc() || stop != end || mode > kPermissions) {
    throw Error("usage.argument",
                "mode is " + describe(Value(text)) + "; write it in octal, as chmod takes it: \"0644\"");
  }
  return mode;
}

std::string mode_text(std::uint32_t mode) {
  std::string digits(4, '0');
  for (std::size_t i = digits.size(); i-- > 0; mode >>= 3U) digits[i] = static_cast<char>('0' + (mode & 7U));
  return digits;
}

FileType file_type(std::uint32_t mode) {
  switch (mode & S_IFMT) {
    case S_IFREG:
      return FileType::file;
    case S_IFDIR:
      return FileType::directory;
    case S_IFLNK:
      return FileType::link;
    case S_IFIFO:
      return FileType::fifo;
    case S_IFSOCK:
      return FileType::socket;
    case S_IFBLK:
      return FileType::block_device;
    case S_IFCHR:
      return FileType::char_device;
    default:
      return FileType::other;
  }
}

std::string name_of(ChecksumAlgorithm algorithm) {
  std::string name;
  opshost_enum_choices(&algorithm, [&](ChecksumAlgorithm choice, const char* text) {
    if (choice == algorithm) name = text;
  });
  return name;
}

bool is_listed(const ListOptions& options, const std::string& name) {
  // A name with brackets matches itself.
  return !options.match || *options.match == name || fnmatch(options.match->c_str(), name.c_str(), 0) == 0;
}

std::string checksum_in(std::string_view output) {
  if (output.starts_with('\\')) output.remove_prefix(1);
  return std::string(output.substr(0, output.find(' ')));
}

}  // namespace opshost::place
