#pragma once
// A partial Lua parser: finds scopes, calls and the tables passed to them.
#include <deque>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "host/cli/check/source/procedure.hpp"
#include "host/cli/check/source/scope.hpp"
#include "host/runtime/lua/source/source_lexer.hpp"

namespace opshost {

class SourceParser {
 public:
  SourceParser(std::string_view source, const SourceNames& names, SourceScope& scope);

  /// False: a syntax error or too deep nesting ended the reading.
  bool read();

 private:
  /// LuaJIT's limit of nesting.
  static constexpr std::size_t kDeepest = 200;

  struct SyntaxStop : std::runtime_error {
    using std::runtime_error::runtime_error;
  };
  /// Counts one level of nesting while it lives.
  class Nesting {
   public:
    explicit Nesting(std::size_t& depth) : depth_(depth) {
      if (depth_ >= kDeepest) throw SyntaxStop("nested too deeply");
      ++depth_;
    }
    Nesting(const Nesting&) = delete;
    Nesting& operator=(const Nesting&) = delete;
    ~Nesting() { --depth_; }

   private:
    std::size_t& depth_;
  };

  /// The expected type at a place in the source.
  struct Expected {
    const Type* type = nullptr;
    std::vector<VariableId> through{};
    std::string path{};  ///< "options.mode", "argv[2]"
    std::string name{};  ///< the last name in it
    std::string call{};  ///< "local.write_file"
    bool is_guess = false;
    SourceProcedure* defines = nullptr;  ///< the procedure that this table defines

    [[nodiscard]] Expected field(const Type* of_type, std::string_view field_name) const;
    [[nodiscard]] Expected element(const Type* of_type, std::size_t position) const;
  };
  struct Expression {
    enum class Shape : unsigned char { other, scalar, table, function };
    Meaning meaning{};
    std::optional<Token> literal{};  ///< a string without escapes and nothing else
    Shape shape = Shape::other;      ///< of an expression that is only a literal
    Token first{};                   ///< the first token; for a scalar the only one
    WrittenTable table{};
    bool is_open = false;    ///< may give no value or several (a call, `...`)
    std::size_t offset = 0;  ///< of its first byte

    [[nodiscard]] bool is_zero() const { return first.kind == Token::Kind::number && first.text == "0"; }
  };
  /// The target of an assignment.
  struct Target {
    Token name{};     ///< `x`
    Meaning owner{};  ///< `owner.field`
    Token field{};
    bool is_call = false;
  };

  void advance();
  [[nodiscard]] bool is(std::string_view text) const { return token_.is(text); }
  bool skip(std::string_view text);
  void expect(std::string_view text);
  Token name();
  [[nodiscard]] bool ends_block() const;
  [[nodiscard]] bool begins_arguments() const;
  [[nodiscard]] bool begins_suffix() const;

  void block();
  void scoped_block();
  void statement();
  void if_statement();
  void for_statement();
  void repeat_statement();
  void function_statement();
  void local_function();
  void local_variables();
  void expression_statement();
  void assign(const Target& target);
  void function_body(bool has_self, const Expected& expected);
  void function_body(bool has_self) { function_body(has_self, Expected()); }

  /// The meaning of a parameter of a function written at that place.
  [[nodiscard]] Meaning parameter(const Expected& expected, std::size_t position, std::string_view name) const;

  std::vector<Meaning> expression_list();
  Expression expression() { return expression(Expected()); }
  Expression expression(const Expected& expected);
  Expression operand(const Expected& expected);
  Expression simple(const Expected& expected);
  /// With a `target`, a variable that may be assigned is stored there and does not count as read.
  Meaning suffixed(Target* target);
  Meaning primary(Target* target);
  Meaning member(const Meaning& owner, const Token& field);
  /// `t[key] = ...`, also in a table's constructor.
  void assign_key(const Expression& key);
  /// `is_target`: of an expression that may be assigned to.
  Meaning index(const Meaning& owner, bool is_target);
  Meaning method_call(const Meaning& owner);
  Meaning call(const Meaning& callee);
  Meaning require_call(const std::vector<Expression>& given);
  void call_in_procedure(const FunctionInfo* function, std::size_t offset, const std::vector<VariableId>& through);
  /// `may_catch`: the called function is not declared, so it may catch errors of functions passed to it.
  std::vector<Expression> arguments(const FunctionInfo* function, const Meaning& callee, bool may_catch);
  void check_count(const FunctionInfo& function, const std::vector<Expression>& given, std::size_t offset,
                   const Meaning& callee);
  void suspect(std::optional<Suspicion> suspicion, std::size_t offset, const std::vector<VariableId>& through,
               bool is_guess);
  void check_literal(const Expression& given, const Expected& expected);
  WrittenTable table(Expected expected);
  WrittenTable procedure_table(const Expected& expected);
  /// One table entry; nullopt: a computed key.
  std::optional<TableEntry> table_entry(const Expected& expected, std::size_t& position);
  Expression named_value(const Expected& expected, const Token& key);
  void check_field(const Expected& expected, const Token& key);

  SourceLexer lexer_;
  const SourceNames& names_;
  SourceScope& scope_;
  Token token_;
  Token ahead_;
  std::size_t depth_ = 0;
  bool ended_in_call_ = false;   ///< the last suffixed expression was a call
  bool is_for_catcher_ = false;  ///< functions written here are passed to a function that may catch their errors
  SourceProcedure* procedure_ = nullptr;      ///< the enclosing procedure
  std::deque<SourceProcedure> procedures_{};  ///< variables for their parameters point into it
};

}  // namespace opshost
