#include "host/cli/history/report/html.hpp"

#include <openssl/evp.h>

#include <algorithm>
#include <vector>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/text/utf8.hpp"

namespace opshost::cli {

namespace {

/// The entity for a character with a meaning in HTML; empty: it has none.
std::string_view entity_for(char letter) {
  switch (letter) {
    case '&':
      return "&amp;";
    case '<':
      return "&lt;";
    case '>':
      return "&gt;";
    case '"':
      return "&quot;";
    case '\'':
      return "&#39;";
    default:
      return {};
  }
}

bool is_plain(char letter) { return letter >= ' ' && letter <= '~' && entity_for(letter).empty(); }

std::string base64(const std::string& bytes) {
  std::vector<unsigned char> text((bytes.size() + 2) / 3 * 4 + 1);
  const std::vector<unsigned char> source(bytes.begin(), bytes.end());
  const int length = EVP_EncodeBlock(text.data(), source.data(), static_cast<int>(source.size()));
  return {text.begin(), text.begin() + length};
}

}  // namespace

Html& Html::markup(Markup literal) {
  html_ += literal.text();
  return *this;
}

Html& Html::text(std::string_view text, Lines lines) {
  const auto safe = redact(text);
  for (std::string_view rest = safe; !rest.empty();) {
    const auto plain = static_cast<std::size_t>(std::find_if_not(rest.begin(), rest.end(), is_plain) - rest.begin());
    html_ += rest.substr(0, plain);
    rest.remove_prefix(plain);
    if (rest.empty()) break;
    const char letter = rest.front();
    const auto entity = entity_for(letter);
    if (!entity.empty() || (lines == Lines::kept && (letter == '\n' || letter == '\t'))) {
      html_ += entity.empty() ? rest.substr(0, 1) : entity;
      rest.remove_prefix(1);
    } else {
      rest.remove_prefix(append_printable(html_, rest));
    }
  }
  return *this;
}

Html& Html::number(std::size_t value) {
  html_ += std::to_string(value);
  return *this;
}

Html& Html::put(Markup open, std::string_view text, Markup close) { return markup(open).text(text).markup(close); }

std::string policy_for(Markup style) {
  return "default-src 'none'; style-src 'sha256-" + base64(from_hex(sha256_hex(style.text()))) +
         "'; base-uri 'none'; form-action 'none'";
}

}  // namespace opshost::cli
