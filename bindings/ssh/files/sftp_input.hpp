#pragma once
// Splits what an SFTP server sends into packets. The content of files goes straight to the buffers of its readers.
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace opshost::ssh {

class SftpInput {
 public:
  /// Shared, because bytes may still arrive after the call that wanted them was stopped.
  using Buffer = std::shared_ptr<char[]>;

  struct Packet {
    std::uint8_t type = 0;
    std::uint32_t id = 0;
    std::string_view body;     ///< the bytes after the id; valid until the next `filled`
    std::size_t buffered = 0;  ///< instead of `body`: number of bytes in the buffer of `expect`
  };

  /// The content in the answer to request `id` goes to `buffer`.
  void expect(std::uint32_t id, Buffer buffer, std::size_t size) { places_[id] = {std::move(buffer), size}; }
  void forget(std::uint32_t id) { places_.erase(id); }

  /// Where the next bytes have to be written. Never empty.
  [[nodiscard]] std::span<char> room();
  /// Call after `size` bytes were written there.
  void filled(std::size_t size);
  /// The next complete packet.
  std::optional<Packet> next();
  /// True if the server sent something else than SFTP.
  [[nodiscard]] bool is_invalid() const { return invalid_; }

 private:
  struct Place {
    Buffer buffer;
    std::size_t size = 0;
  };
  /// Content on its way into a buffer.
  struct Arriving {
    std::uint32_t id = 0;
    Place place;  ///< `size`: of the content
    std::size_t used = 0;
  };

  [[nodiscard]] std::string_view rest() const { return std::string_view(input_).substr(taken_); }
  bool begin_content(std::string_view packets);
  std::optional<Packet> arrived();

  std::string input_;
  std::size_t taken_ = 0;  ///< number of bytes at the start of input_ that `next` has returned
  std::map<std::uint32_t, Place> places_;
  std::optional<Arriving> arriving_;
  bool invalid_ = false;
};

}  // namespace opshost::ssh
