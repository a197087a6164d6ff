// The part of SourceParser that reads expressions and their meanings.
#include <algorithm>
#include <array>

#include "host/cli/check/source/parser.hpp"

namespace opshost {
namespace {

constexpr std::array<std::string_view, 15> kBinaryOperators{
    "+", "-", "*", "/", "%", "^", "..", "==", "~=", "<=", ">=", "<", ">", "and", "or"};

bool is_binary_operator(const Token& token) {
  return std::any_of(kBinaryOperators.begin(), kBinaryOperators.end(),
                     [&](std::string_view text) { return token.is(text); });
}

const Type* element_of(const Type* type, Kind kind) {
  return type != nullptr && type->kind == kind ? type->element : nullptr;
}

}  // namespace

std::vector<Meaning> SourceParser::expression_list() {
  std::vector<Meaning> meanings;
  do {
    meanings.push_back(expression().meaning);
  } while (skip(","));
  return meanings;
}

SourceParser::Expression SourceParser::expression(const Expected& expected) {
  const Nesting nesting(depth_);
  bool hands_over = true;
  for (bool is_first = true;; is_first = false) {
    const std::size_t before = scope_.suspicions();
    const bool is_table = is("{");
    Expression found = operand(hands_over ? expected : Expected());
    const bool is_last = !is_binary_operator(token_);
    if (is_last && !is_first) return {};
    if (is_last) {
      check_literal(found, expected);
      return found;
    }
    // `and` and `or` return one of their operands, as in "given or {timeout = 5}"; other operators create new values.
    hands_over = is("and") || is("or");
    if (is_table && !hands_over) scope_.withdraw(before);
    advance();
  }
}

SourceParser::Expression SourceParser::operand(const Expected& expected) {
  bool is_unary = false;
  while (is("not") || is("-") || is("#")) {
    advance();
    is_unary = true;
  }
  const Expression found = simple(is_unary ? Expected() : expected);
  return is_unary ? Expression() : found;
}

SourceParser::Expression SourceParser::simple(const Expected& expected) {
  const std::size_t offset = token_.offset;
  if (token_.kind == Token::Kind::string) {
    const Token text = token_;
    advance();
    return {.meaning = {},
            .literal = text.is_plain ? std::optional(text) : std::nullopt,
            .shape = Expression::Shape::scalar,
            .first = text,
            .offset = offset};
  }
  if (token_.kind == Token::Kind::number || is("true") || is("false")) {
    const Token value = token_;
    advance();
    return {.shape = Expression::Shape::scalar, .first = value, .offset = offset};
  }
  if (is("nil") || is("...")) {
    const bool is_open = is("...");
    advance();
    return {.is_open = is_open};
  }
  if (is("{")) return {.shape = Expression::Shape::table, .table = table(expected), .offset = offset};
  if (skip("function")) {
    function_body(false, expected);
    return {.shape = Expression::Shape::function, .offset = offset};
  }
  Meaning meaning = suffixed(nullptr);
  return {.meaning = std::move(meaning), .is_open = ended_in_call_};
}

Meaning SourceParser::primary(Target* target) {
  if (skip("(")) {
    Meaning inner = expression().meaning;
    expect(")");
    ended_in_call_ = false;
    return inner;
  }
  const Token found = name();
  ended_in_call_ = false;
  if (target != nullptr && !begins_suffix()) {
    target->name = found;
    return {};
  }
  return scope_.read(found);
}

Meaning SourceParser::suffixed(Target* target) {
  Meaning meaning = primary(target);
  while (begins_suffix()) {
    const bool is_call = is(":") || begins_arguments();
    if (target != nullptr) target->is_call = is_call;
    if (skip(".")) {
      const Token field = name();
      if (target != nullptr && !begins_suffix()) {
        target->owner = std::move(meaning);
        target->field = field;
        return {};
      }
      meaning = member(meaning, field);
    } else if (is("[")) {
      meaning = index(meaning, target != nullptr);
    } else if (is(":")) {
      meaning = method_call(meaning);
    } else {
      meaning = call(meaning);
    }
    ended_in_call_ = is_call;
  }
  return meaning;
}

Meaning SourceParser::member(const Meaning& owner, const Token& field) {
  if (owner.library != nullptr) scope_.read_member(*owner.library, field, begins_arguments(), owner.through);
  if (owner.parameters != nullptr) owner.parameters->read_parameter(field, owner.through, scope_.may_be_caught());
  if (owner.value != nullptr && owner.value->kind == Kind::record) {
    scope_.suspect(names_.result_problem(*owner.value, field.text), field.offset, owner.through);
    Meaning inner = meaning_of(field_type(*owner.value, field.text));
    inner.through = owner.through;
    return inner;
  }
  if (owner.module == nullptr) return {};
  scope_.suspect(names_.member_problem(*owner.module, field.text), field.offset, owner.through);
  Meaning found = names_.member(*owner.module, field.text);
  found.through = owner.through;
  return found;
}

void SourceParser::assign_key(const Expression& key) {
  const bool is_number = key.first.kind == Token::Kind::number;
  if (key.literal || is_number) return scope_.assign_field(key.first.text);
  scope_.assign_field("0");  // t[i] = x: i may be 0
}

Meaning SourceParser::index(const Meaning& owner, bool is_target) {
  expect("[");
  const std::size_t offset = token_.offset;
  const Expression key = expression();
  expect("]");
  if (is_target && !begins_suffix()) {
    assign_key(key);
  } else if (key.is_zero()) {
    // Not certain: another file may have made a table with this field.
    scope_.suspect(Suspicion{.text = "lists begin at [1], and [0] is nil", .is_mistake = false, .field = "0"}, offset,
                   {});
  }
  return element_of(owner.value, Kind::list) == nullptr ? Meaning() : meaning_of_element(owner);
}

Meaning SourceParser::method_call(const Meaning& owner) {
  expect(":");
  const Token method = name();
  if (!begins_arguments()) throw SyntaxStop("expected arguments");
  const FunctionInfo* function = nullptr;
  if (owner.value != nullptr && owner.value->kind == Kind::handle) {
    suspect(names_.method_problem(*owner.value, method.text), method.offset, owner.through, owner.is_guess);
    function = names_.method(*owner.value, method.text);
  }
  if (owner.value != nullptr && owner.value->kind == Kind::record && field_type(*owner.value, method.text) == nullptr)
    scope_.suspect(names_.data_method_problem(*owner.value, method.text), method.offset, owner.through);
  call_in_procedure(function, method.offset, owner.through);
  const std::vector<Expression> given = arguments(function, owner, owner.value == nullptr);
  if (function == nullptr) return {};
  check_count(*function, given, method.offset, owner);
  Meaning result = meaning_of(function->result);
  result.through = owner.through;
  return result;
}

Meaning SourceParser::call(const Meaning& callee) {
  const std::size_t offset = token_.offset;
  const bool is_catcher = callee.library != nullptr && callee.library->name.ends_with("pcall");
  call_in_procedure(callee.function, offset, callee.through);
  const bool is_own = callee.function == nullptr && callee.library == nullptr;
  const std::vector<Expression> given = arguments(callee.function, callee, is_catcher || is_own);
  Meaning result;
  if (callee.function != nullptr) {
    check_count(*callee.function, given, offset, callee);
    result = meaning_of(callee.function->result);
  } else if (callee.library != nullptr && callee.library->name == "require") {
    result = require_call(given);
  } else if (callee.library != nullptr && callee.library->name == "ipairs" && given.size() == 1 &&
             element_of(given.front().meaning.value, Kind::list) != nullptr) {
    result = given.front().meaning;
    result.is_counted = true;
  }
  result.through.insert(result.through.end(), callee.through.begin(), callee.through.end());
  return result;
}

void SourceParser::call_in_procedure(const FunctionInfo* function, std::size_t offset,
                                     const std::vector<VariableId>& through) {
  if (function != nullptr && procedure_ != nullptr)
    procedure_->call(*function, offset, through, scope_.may_be_caught());
}

Meaning SourceParser::require_call(const std::vector<Expression>& given) {
  if (given.size() != 1 || !given.front().literal) return {};
  const Token& wanted = *given.front().literal;
  scope_.suspect(names_.module_problem(wanted.text), wanted.offset, {});
  Meaning found;
  found.module = names_.module(wanted.text);
  return found;
}

}  // namespace opshost
