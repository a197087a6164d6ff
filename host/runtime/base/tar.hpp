#pragma once
// Reads and writes the headers of tar archives, for Docker's file transfers, converted zip archives and tests. It
// writes GNU's format, and also reads ustar and pax.
// Not libarchive: loading it with its dependencies adds a sixth to the instructions of every start.
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace opshost {

struct TarEntry {
  std::string name{};
  char type = '0';  ///< '0' file, '5' directory, '2' link
  std::uint32_t mode = 0644;
  std::uint64_t uid = 0;
  std::uint64_t gid = 0;
  std::uint64_t size = 0;
  std::int64_t mtime = 0;  ///< seconds since 1970
  std::string target{};    ///< only for a link
};

/// The header of an entry. Its content follows, padded to tar_padded(size) bytes.
std::string tar_header(const TarEntry& entry);
std::uint64_t tar_padded(std::uint64_t size);
/// The two empty blocks at the end of an archive.
std::string tar_end();

/// Reads the first entry, including its extension headers, from the front of `archive`. Returns the length of the
/// headers; nullopt: more bytes are needed, or the archive ends here. Throws std::invalid_argument for an invalid
/// archive.
std::optional<std::size_t> read_tar_entry(std::string_view archive, TarEntry& entry);

}  // namespace opshost
