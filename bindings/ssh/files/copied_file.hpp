#pragma once
// The file on this machine that `put` reads or `get` writes. Everything here blocks: it runs on the file thread.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bindings/ssh/files/remote_stream.hpp"
#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/os/descriptor.hpp"

namespace opshost::ssh {

/// Permission bits that are copied. Without setuid, setgid and sticky: those have to be requested explicitly.
inline constexpr std::uint32_t kCopiedMode = 0777;

/// Error("ssh.local_file") for an errno.
Error local_error(const std::string& path, const char* doing, int number);

/// The mode of a copy that replaces a file, if the script gives none. Nobody gains read access to the file or to the
/// original's content. Warns if someone loses access; `file` is for that message. Does not block.
std::uint32_t mode_over_existing(std::uint32_t original, std::uint32_t existing, const std::string& file);

/// Throws Error("ssh.local_file"). Used by one thread at a time.
class CopiedFile {
 public:
  /// `checksum`: compute the SHA-256 of what is read, or written.
  static std::shared_ptr<CopiedFile> to_read(const std::string& path, bool checksum);
  /// Writes a temporary file beside `path`. `mode`: the script's. Without `follows_link` a link is refused.
  static std::shared_ptr<CopiedFile> to_write(const std::string& path, std::optional<std::uint32_t> mode,
                                              std::uint32_t original_mode, bool checksum, bool follows_link);
  ~CopiedFile();
  CopiedFile(const CopiedFile&) = delete;
  CopiedFile& operator=(const CopiedFile&) = delete;

  [[nodiscard]] std::uint64_t size() const { return size_; }
  [[nodiscard]] std::uint32_t mode() const { return mode_; }
  /// In lower-case digits; nullopt: no checksum was asked for. Call it once, at the end.
  [[nodiscard]] std::optional<std::string> sha256() const;

  /// Requests that write the next bytes on the host; none at the end of the file.
  WriteRequests read(const WriteTarget& target);
  void write(const std::vector<Piece>& pieces);
  /// Replaces the target with the temporary file, once that is on disk.
  void put_in_place();

 private:
  explicit CopiedFile(bool checksum);
  void add_to_checksum(std::string_view bytes);

  std::string path_;
  std::string temporary_;  ///< empty: there is none, or it has replaced the target
  Descriptor descriptor_;
  std::uint64_t size_ = 0;
  std::uint64_t at_ = 0;
  std::uint32_t mode_ = 0644;
  std::optional<Sha256> sha_;
};

}  // namespace opshost::ssh
