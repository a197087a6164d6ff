#include "host/cli/check/complete/expression_meaning.hpp"

#include <string>
#include <utility>

#include "host/runtime/lua/source/source_lexer.hpp"

namespace opshost {

namespace {

class MeaningReader {
 public:
  MeaningReader(std::string_view source, const SourceNames& names,
                const std::function<Meaning(std::string_view path)>& variable)
      : lexer_(source), names_(names), variable_(variable) {}

  Meaning read() {
    begin(lexer_.next());
    for (Token token = lexer_.next(); token.kind != Token::Kind::end; token = lexer_.next()) {
      if (token.is(".")) {
        go_to_field(lexer_.next().text);
      } else if (token.is(":")) {
        const auto name = lexer_.next().text;
        const Type* owner = meaning_.value;
        is_now({});
        if (owner != nullptr) meaning_.function = names_.method(*owner, name);
      } else if (token.is("[")) {
        skip_brackets();
        is_now(meaning_of_element(meaning_));
      } else if (token.is("(") || token.is("{") || token.kind == Token::Kind::string) {
        if (token.kind != Token::Kind::string) skip_brackets();
        is_now(meaning_.function == nullptr ? Meaning() : meaning_of(meaning_.function->result));
      } else {
        return {};
      }
    }
    return meaning_;
  }

 private:
  void begin(const Token& token) {
    if (token.text == "require") {
      Token name = lexer_.next();
      const bool has_bracket = name.is("(");
      if (has_bracket) name = lexer_.next();
      if (has_bracket) lexer_.next();
      meaning_.module = names_.module(name.text);
    } else if (token.kind == Token::Kind::name || token.is("local")) {
      path_ = token.text;
      meaning_ = variable_(path_);
      if (!meaning_.is_known()) meaning_.module = names_.module(path_);
    }
  }

  /// The meaning of a value that has no path.
  void is_now(Meaning meaning) {
    meaning_ = std::move(meaning);
    path_.clear();
  }

  void go_to_field(std::string_view name) {
    const Meaning owner = meaning_;
    meaning_ = {};
    if (!path_.empty()) path_.append(".").append(name);
    if (owner.module != nullptr) {
      meaning_ = names_.member(*owner.module, name);
      if (!meaning_.is_known()) meaning_.module = names_.module(owner.module->name + "." + std::string(name));
    } else if (owner.value != nullptr && owner.value->kind == Kind::record) {
      meaning_ = meaning_of(field_type(*owner.value, name));
    } else if (!path_.empty()) {
      meaning_ = variable_(path_);
    }
  }

  void skip_brackets() {
    for (std::size_t depth = 1; depth > 0;) {
      const Token token = lexer_.next();
      if (token.kind == Token::Kind::end || token.kind == Token::Kind::broken) return;
      if (token.is("(") || token.is("{") || token.is("[")) ++depth;
      if (token.is(")") || token.is("}") || token.is("]")) --depth;
    }
  }

  SourceLexer lexer_;
  const SourceNames& names_;
  const std::function<Meaning(std::string_view path)>& variable_;
  Meaning meaning_;
  std::string path_;  ///< of the value, from a variable on; empty: it is the result of a call
};

}  // namespace

Meaning expression_meaning(std::string_view source, const SourceNames& names,
                           const std::function<Meaning(std::string_view path)>& variable) {
  return MeaningReader(source, names, variable).read();
}

}  // namespace opshost
