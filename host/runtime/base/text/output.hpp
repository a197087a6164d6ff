#pragma once
// Buffers for the output of programs: the last bytes of it, or its lines.
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

namespace opshost {

/// Keeps the last `limit` bytes.
class TailBuffer {
 public:
  explicit TailBuffer(std::size_t limit) : limit_(limit) {}

  void feed(std::string_view bytes);
  /// Returns the kept bytes and empties the buffer.
  [[nodiscard]] std::string take();
  [[nodiscard]] std::string_view view() const;
  /// Number of bytes dropped from the front.
  [[nodiscard]] std::uint64_t dropped() const;

 private:
  void cut_to(std::size_t size);

  std::size_t limit_;
  std::string bytes_;
  std::uint64_t cut_ = 0;
};

/// Splits output into lines, without their "\n". A line longer than kMaxLine is returned in pieces.
class LineSplitter {
 public:
  static constexpr std::size_t kMaxLine = 1U << 20U;

  void feed(std::string_view bytes);
  /// End of the output: text after the last "\n" becomes a line, too.
  void finish();
  [[nodiscard]] bool has_line() const { return !lines_.empty(); }
  std::optional<std::string> next();

 private:
  std::string partial_;
  std::deque<std::string> lines_;
};

}  // namespace opshost
