#include "host/cli/check/source/check.hpp"

#include <algorithm>

#include "host/cli/check/source/parser.hpp"
#include "host/runtime/base/text/text_encoding.hpp"

namespace opshost {
namespace {

/// Converts ascending offsets to lines and columns.
class Position {
 public:
  explicit Position(std::string_view source) : source_(source) {
    if (source.starts_with(kUtf8Mark)) at_ = kUtf8Mark.size();  // the mark does not count as a character
  }

  void move_to(std::size_t offset) {
    for (; at_ < offset && at_ < source_.size(); ++at_) {
      const char byte = source_[at_];
      const bool continues_character = (static_cast<unsigned char>(byte) & 0xC0U) == 0x80U;
      if (byte == '\n') {
        ++line_;
        column_ = 1;
      } else if (!continues_character) {
        ++column_;
      }
    }
  }
  [[nodiscard]] std::size_t line() const { return line_; }
  [[nodiscard]] std::size_t column() const { return column_; }

 private:
  std::string_view source_;
  std::size_t at_ = 0;
  std::size_t line_ = 1;
  std::size_t column_ = 1;
};

}  // namespace

std::string SourceFinding::located(std::string_view file) const {
  return std::string(file) + ":" + std::to_string(line) + ":" + std::to_string(column) +
         (is_mistake || is_old_name ? ": " : ": perhaps a mistake: ") + text +
         (suggestion.empty() ? "" : "; " + suggestion);
}

std::vector<std::string> required_modules(std::string_view source) {
  std::vector<std::string> names;
  SourceLexer lexer(source);
  bool is_wanted = false;
  for (Token token = lexer.next(); token.kind != Token::Kind::end && token.kind != Token::Kind::broken;
       token = lexer.next()) {
    if (token.is("(")) continue;
    if (is_wanted && token.kind == Token::Kind::string) names.emplace_back(token.text);
    is_wanted = token.kind == Token::Kind::name && token.text == "require";
  }
  return names;
}

std::vector<SourceFinding> check_source(std::string_view source, const KnownNames& known) {
  const SourceNames names(known);
  SourceScope scope(names);
  // Report nothing after a syntax error: names defined behind it would look unknown.
  if (!SourceParser(source, names, scope).read()) return {};
  std::vector<SourceFinding> findings;
  Position position(source);
  for (Suspicion& suspicion : scope.verdict()) {
    position.move_to(suspicion.offset);
    findings.push_back({.line = position.line(),
                        .column = position.column(),
                        .text = std::move(suspicion.text),
                        .suggestion = std::move(suspicion.suggestion),
                        .is_mistake = suspicion.is_mistake,
                        .is_old_name = suspicion.is_old_name,
                        .may_be_caught = suspicion.may_be_caught,
                        .is_missing = suspicion.is_missing});
  }
  return findings;
}

}  // namespace opshost
