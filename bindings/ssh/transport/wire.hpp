#pragma once
// Reads and writes the encodings of RFC 4251, used by keys, signatures, the agent and SFTP.
#include <cstdint>
#include <string>
#include <string_view>

namespace opshost::ssh {

class WireWriter {
 public:
  WireWriter& byte(std::uint8_t value);
  WireWriter& uint32(std::uint32_t value);
  WireWriter& uint64(std::uint64_t value);
  /// A length and the bytes.
  WireWriter& string(std::string_view bytes);
  /// A non-negative number: leading zeros removed, one zero byte added if the first bit is set.
  WireWriter& mpint(std::string_view big_endian);
  [[nodiscard]] const std::string& bytes() const { return bytes_; }
  [[nodiscard]] std::string take() { return std::move(bytes_); }

 private:
  std::string bytes_;
};

/// Reading past the end returns zeros and empty strings; `good()` is false afterwards.
class WireReader {
 public:
  explicit WireReader(std::string_view bytes) : rest_(bytes) {}

  std::uint8_t byte();
  std::uint32_t uint32();
  std::uint64_t uint64();
  std::string_view string();
  std::string_view raw(std::size_t size);
  [[nodiscard]] std::string_view rest() const { return rest_; }
  [[nodiscard]] bool good() const { return good_; }

 private:
  std::string_view rest_;
  bool good_ = true;
};

/// "SHA256:...", the format of ssh-keygen -l.
std::string fingerprint(std::string_view public_key);
/// The type in a public key: "ssh-ed25519"; empty: invalid.
std::string key_type(std::string_view public_key);

/// True if a comma-separated list has the name.
bool has_name(std::string_view list, std::string_view name);

}  // namespace opshost::ssh
