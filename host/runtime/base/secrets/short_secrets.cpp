#include "host/runtime/base/secrets/short_secrets.hpp"

#include "host/runtime/base/secrets/secret_index.hpp"
#include "host/runtime/base/text/text.hpp"

namespace opshost {

namespace {

bool continues_word(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

/// A word also begins after an escaped line break or tab, as in JSON and in quoted output.
bool may_begin_word(std::string_view text, std::size_t at) {
  const auto before = text.substr(0, at);
  return at == 0 || !continues_word(before.back()) || before.ends_with("\\n") || before.ends_with("\\t");
}

}  // namespace

void ShortSecrets::add(std::string_view secret) {
  const auto word = trimmed(secret);
  if (word.empty() || word.size() >= SecretIndex::kMinLength) return;
  words_.emplace(word);
  first_bytes_.set(static_cast<unsigned char>(word.front()));
}

std::vector<TextRange> ShortSecrets::find(std::string_view text) const {
  std::vector<TextRange> found;
  if (empty()) return found;
  for (std::size_t begin = 0; begin < text.size(); ++begin) {
    if (!first_bytes_[static_cast<unsigned char>(text[begin])] || !may_begin_word(text, begin)) continue;
    for (auto end = begin + 1; end <= text.size() && end - begin < SecretIndex::kMinLength; ++end) {
      const bool ends_word = end == text.size() || !continues_word(text[end]);
      if (ends_word && words_.contains(text.substr(begin, end - begin))) found.push_back({begin, end});
    }
  }
  return found;
}

}  // namespace opshost
