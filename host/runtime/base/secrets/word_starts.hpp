#pragma once
// Finds where one of several words may begin, in one pass (the shift-and algorithm). All output passes through the
// patterns of secrets, and nearly all of it has none of their words.
#include <array>
#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <string_view>

namespace opshost {

/// Compares only the first four bytes of each word, in any letter case. The caller checks the rest.
class WordStarts {
 public:
  template <class Words>
  constexpr explicit WordStarts(const Words& words) {
    for (const std::string_view word : words) add(word);
  }

  constexpr void add(std::string_view word) {
    if (count_ == kMostWords) throw std::length_error("too many words");
    for (std::size_t offset = 0; offset < kCompared; ++offset) {
      for (std::size_t byte = 0; byte < fits_.size(); ++byte) {
        if (offset >= word.size() || folded(byte) == folded(static_cast<unsigned char>(word[offset])))
          fits_[byte] |= std::uint64_t{1} << (offset * kMostWords + count_);
      }
    }
    ++count_;
  }

  /// The first such position from `from` on; the size of the text: none.
  [[nodiscard]] std::size_t next(std::string_view text, std::size_t from) const {
    constexpr std::uint64_t kAllWords = (std::uint64_t{1} << kMostWords) - 1;
    std::uint64_t begun = 0;
    // A short word may begin in the last bytes, so zeros follow the text.
    for (std::size_t at = from; at < text.size() + kCompared - 1; ++at) {
      const auto byte = static_cast<unsigned char>(at < text.size() ? text[at] : '\0');
      begun = (begun << kMostWords | kAllWords) & fits_[byte];
      if (begun >> ((kCompared - 1) * kMostWords) != 0) return at - (kCompared - 1);
    }
    return text.size();
  }

 private:
  static constexpr std::size_t kCompared = 4;
  static constexpr std::size_t kMostWords = 64 / kCompared;

  static constexpr std::size_t folded(std::size_t byte) { return byte >= 'A' && byte <= 'Z' ? byte - 'A' + 'a' : byte; }

  /// For each byte, one bit for each offset of each word at which the byte fits.
  std::array<std::uint64_t, 256> fits_{};
  std::size_t count_ = 0;
};

}  // namespace opshost
