#include "host/runtime/plan/text_parts.hpp"

#include <numeric>

#include "host/runtime/base/digest.hpp"

namespace opshost::gate {

namespace {

/// Only 16 bits, which tell nothing about a text.
std::uint16_t sum_of_bytes(std::string_view text) {
  return std::accumulate(text.begin(), text.end(), std::uint16_t{0}, [](std::uint16_t sum, char c) {
    return static_cast<std::uint16_t>(sum + static_cast<unsigned char>(c));
  });
}

std::int64_t number_field(const Value& value, std::string_view name) {
  const auto* field = value.field(name);
  const auto* number = field == nullptr ? nullptr : field->get_if<std::int64_t>();
  return number == nullptr ? -1 : *number;
}

/// One part as the file has it.
class PartOfText {
 public:
  explicit PartOfText(const Value& form)
      : text_(form.get_if<std::string>()),
        sha256_(text_field(form, "sha256")),
        sum_(static_cast<std::uint16_t>(number_field(form, "sum"))) {
    const auto bytes = number_field(form, "bytes");
    size_ = text_ != nullptr ? text_->size() : bytes < 0 ? std::string_view::npos : static_cast<std::size_t>(bytes);
  }

  [[nodiscard]] std::size_t size() const { return size_; }

  /// `text` has the size of the part.
  [[nodiscard]] bool is(std::string_view text) const {
    return text_ != nullptr ? text == *text_ : sha256_hex(text) == sha256_;
  }

  /// Where the text has it first; npos: nowhere.
  [[nodiscard]] std::size_t find_in(std::string_view text) const {
    if (text_ != nullptr) return text.find(*text_);
    if (size_ > text.size()) return std::string_view::npos;
    auto sum = sum_of_bytes(text.substr(0, size_));
    for (std::size_t at = 0;; ++at) {
      if (sum == sum_ && is(text.substr(at, size_))) return at;
      if (at + size_ == text.size()) return std::string_view::npos;
      sum = static_cast<std::uint16_t>(sum + static_cast<unsigned char>(text[at + size_]) -
                                       static_cast<unsigned char>(text[at]));
    }
  }

 private:
  const std::string* text_;  ///< nullptr: only its SHA-256 is known
  std::string sha256_;
  std::uint16_t sum_;
  std::size_t size_ = 0;
};

}  // namespace

Value text_digest(std::string_view text) {
  return ValueMap{{"bytes", static_cast<std::int64_t>(text.size())}, {"sha256", sha256_hex(text)}};
}

Value part_digest(std::string_view part) {
  return ValueMap{{"bytes", static_cast<std::int64_t>(part.size())},
                  {"sum", static_cast<std::int64_t>(sum_of_bytes(part))},
                  {"sha256", sha256_hex(part)}};
}

const Value* content_of_mark(const Value& value, std::string_view mark) {
  const auto* map = value.get_if<ValueMap>();
  return map != nullptr && map->size() == 1 && map->front().first == mark ? &map->front().second : nullptr;
}

bool is_text_of(const Value& digest, std::string_view text) {
  const auto sha256 = text_field(digest, "sha256");
  return !sha256.empty() && sha256 == sha256_hex(text);
}

std::optional<std::size_t> size_of_part_at_start(std::string_view text, const Value& part) {
  const PartOfText known(part);
  if (known.size() > text.size() || !known.is(text.substr(0, known.size()))) return std::nullopt;
  return known.size();
}

bool has_parts(std::string_view text, const ValueList& parts) {
  if (parts.size() < 2) return false;
  const PartOfText first(parts.front());
  const PartOfText last(parts.back());
  if (first.size() > text.size() || !first.is(text.substr(0, first.size()))) return false;
  text.remove_prefix(first.size());
  for (std::size_t i = 1; i + 1 < parts.size(); ++i) {
    const PartOfText part(parts[i]);
    const auto at = part.find_in(text);
    if (at == std::string_view::npos) return false;
    text.remove_prefix(at + part.size());
  }
  return last.size() <= text.size() && last.is(text.substr(text.size() - last.size()));
}

}  // namespace opshost::gate
