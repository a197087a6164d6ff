#include "host/cli/check/complete/call_place.hpp"

#include "host/runtime/lua/source/source_lexer.hpp"

namespace opshost {

namespace {

constexpr std::size_t kNone = std::string_view::npos;

class PlaceReader {
 public:
  explicit PlaceReader(std::string_view source) : source_(source), lexer_(source) {}

  CallPlace read() {
    Token token = lexer_.next();
    for (; token.kind != Token::Kind::end && token.kind != Token::Kind::broken; token = lexer_.next()) take(token);
    CallPlace place;
    if (token.kind == Token::Kind::broken) begun_text(token.offset, place);
    if (!place.text) begun_name(place);
    // Behind "f(" a new argument may be a string without brackets.
    if (place.callee.empty()) find_call(place);
    return place;
  }

 private:
  /// An open bracket.
  struct Level {
    enum class Kind : unsigned char { other, call, table };
    Kind kind = Kind::other;
    std::string_view callee{};  ///< of a call, or of a table that is its only argument
    std::size_t argument = 0;
    std::string_view field{};
    std::size_t tokens = 0;     ///< since the last separator
    std::size_t chain = kNone;  ///< where the expression in front of the bracket begins
  };

  [[nodiscard]] std::string_view chain_until(std::size_t end) const {
    if (chain_ == kNone) return {};
    const auto text = source_.substr(chain_, end - chain_);
    return text.substr(0, text.find_last_not_of(" \t\n") + 1);
  }

  void open(Level::Kind kind, std::size_t offset) {
    Level level{.kind = kind, .chain = ended_ ? chain_ : kNone};
    if (ended_ && kind != Level::Kind::other) level.callee = chain_until(offset);
    if (kind == Level::Kind::call && !ended_) level = {.kind = Level::Kind::other, .chain = offset};
    levels_.push_back(level);
    leave_chain();
  }
  void close() {
    if (levels_.empty()) return leave_chain();
    chain_ = levels_.back().chain;
    ended_ = chain_ != kNone;
    levels_.pop_back();
  }
  void leave_chain() {
    chain_ = kNone;
    ended_ = false;
    joint_ = '\0';
  }
  void separate() {
    if (!levels_.empty()) {
      Level& level = levels_.back();
      ++level.argument;
      level.field = {};
      level.tokens = 0;
    }
    leave_chain();
  }

  void take(const Token& token) {
    const bool is_name = token.kind == Token::Kind::name || (token.is("local") && follows(token, '.'));
    if (!levels_.empty()) ++levels_.back().tokens;
    if (is_name) {
      take_name(token);
    } else if (token.kind == Token::Kind::string) {
      if (!ended_) leave_chain();  // else it is the argument of a call, which the chain goes on with
    } else if (token.is("(")) {
      open(Level::Kind::call, token.offset);
    } else if (token.is("{")) {
      open(Level::Kind::table, token.offset);
    } else if (token.is("[")) {
      open(Level::Kind::other, token.offset);
    } else if (token.is(")") || token.is("}") || token.is("]")) {
      close();
    } else if (token.is(",") || token.is(";")) {
      separate();
    } else if ((token.is(".") || token.is(":")) && ended_) {
      joint_ = token.text.front();
      owner_end_ = token.offset;
      ended_ = false;
    } else {
      const bool names_field = token.is("=") && !levels_.empty() && levels_.back().kind == Level::Kind::table;
      if (names_field) levels_.back().field = last_name_;
      leave_chain();
    }
  }
  void take_name(const Token& token) {
    const bool goes_on = joint_ != '\0' && !ended_;
    if (!goes_on) {
      leave_chain();
      chain_ = token.offset;
    }
    ended_ = true;
    last_name_ = token.text;
    name_offset_ = token.offset;
    has_owner_ = goes_on;
  }
  [[nodiscard]] bool follows(const Token& token, char letter) const {
    const std::size_t next = token.offset + token.source.size();
    return next < source_.size() && source_[next] == letter;
  }

  void begun_text(std::size_t offset, CallPlace& place) const {
    const auto rest = source_.substr(offset);
    if (!rest.starts_with('"') && !rest.starts_with('\'')) return;
    place.text = rest.substr(1);
    if (ended_) place.callee = chain_until(offset);  // f"text
  }

  void begun_name(CallPlace& place) const {
    const bool is_behind_joint = joint_ != '\0' && !ended_ && owner_end_ + 1 == source_.size();
    const bool is_in_name = ended_ && name_offset_ + last_name_.size() == source_.size() && !last_name_.empty();
    if (is_in_name) place.name = last_name_;
    if (is_behind_joint || (is_in_name && has_owner_)) {
      place.owner = chain_until(owner_end_);
      place.joint = joint_;
    }
  }

  /// The innermost call around the cursor, and the way to it through tables.
  void find_call(CallPlace& place) const {
    const std::size_t typed = place.name.empty() ? 0 : 1;
    for (std::size_t i = levels_.size(); i > 0; --i) {
      const Level& level = levels_[i - 1];
      if (level.kind == Level::Kind::other) return;
      if (level.kind == Level::Kind::table && i == levels_.size()) {
        place.field = level.field;
        place.expects_field = level.tokens == typed && place.joint == '\0' && !place.text;
      }
      if (!level.callee.empty()) {
        place.callee = level.callee;
        // A table that is the only argument is the first one.
        place.argument = level.kind == Level::Kind::call ? level.argument : 0;
        return;
      }
      if (i >= 2 && levels_[i - 2].kind == Level::Kind::table)
        place.fields.insert(place.fields.begin(), levels_[i - 2].field);
    }
  }

  std::string_view source_;
  SourceLexer lexer_;
  std::vector<Level> levels_;
  std::size_t chain_ = kNone;  ///< where the expression that is being read begins
  bool ended_ = false;         ///< it could end here, and be called
  char joint_ = '\0';          ///< the last '.' or ':' in it
  std::size_t owner_end_ = 0;
  std::string_view last_name_;
  std::size_t name_offset_ = 0;
  bool has_owner_ = false;
};

}  // namespace

CallPlace call_place(std::string_view before_cursor) { return PlaceReader(before_cursor).read(); }

}  // namespace opshost
