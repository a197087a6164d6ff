#pragma once
// Searches a text for the secrets that are too short for a SecretIndex. Only whole words count.
#include <bitset>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "host/runtime/base/secrets/unescape.hpp"

namespace opshost {

/// Not thread-safe: the registry in secret.cpp has the lock.
class ShortSecrets {
 public:
  /// Ignores a long one.
  void add(std::string_view secret);
  [[nodiscard]] bool empty() const { return words_.empty(); }
  [[nodiscard]] std::vector<TextRange> find(std::string_view text) const;

 private:
  std::set<std::string, std::less<>> words_;
  std::bitset<256> first_bytes_;
};

}  // namespace opshost
