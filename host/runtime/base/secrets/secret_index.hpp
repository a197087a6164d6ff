#pragma once
// Searches a text for all registered secrets at once; fast also with many secrets.
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "host/runtime/base/secrets/unescape.hpp"

namespace opshost {

/// Not thread-safe: the registry in secret.cpp has the lock.
class SecretIndex {
 public:
  /// Shorter values would blank parts of ordinary words, so they are left to ShortSecrets.
  static constexpr std::size_t kMinLength = 6;

  void add(const std::string& secret);
  [[nodiscard]] bool empty() const { return needles_.empty(); }

  /// Replaces secrets in the text by "***".
  [[nodiscard]] std::string redact(std::string_view text) const;
  /// The number of bytes at the end of the text that may be the start of a secret or of its base64; 0 if fewer than
  /// kMinBegun.
  [[nodiscard]] std::size_t begun_at_end(std::string_view text) const;
  static constexpr std::size_t kMinBegun = 3;
  /// Appends the places of secrets in the text to `found`.
  void find(std::string_view text, std::vector<TextRange>& found) const;

 private:
  enum class Form : std::uint8_t { raw, base64 };
  enum class Search : std::uint8_t { everything, base64_only };
  using Needles = std::map<std::string, Form, std::less<>>;

  void add_needle(std::string_view needle, Form form);
  void add_lines(std::string_view secret);
  void add_base64(std::string_view secret);

  void rebuild_filter();
  void add_to_filter(std::uint64_t prefix);
  [[nodiscard]] bool may_start(std::uint64_t prefix) const;

  [[nodiscard]] Needles::const_iterator longest_at_front(std::string_view text) const;
  void find(const TextView& view, Search search, std::vector<TextRange>& found) const;
  void find_unescaped(const TextView& view, int escapings_left, std::vector<TextRange>& found) const;

  Needles needles_;
  /// Bloom filter over the first kMinLength bytes of each needle: rules out most positions with one lookup.
  std::vector<std::uint64_t> filter_;
  bool some_have_spaces_ = false;
  bool some_have_quotes_ = false;
};

/// Replaces each range by "***"; overlapping or adjacent ranges become one.
std::string blank(std::string_view text, std::vector<TextRange> ranges);

}  // namespace opshost
