// The part of SourceParser that checks arguments, tables and literals against the declarations.
#include <algorithm>
#include <utility>

#include "host/cli/check/source/parser.hpp"

namespace opshost {
namespace {

const Type* unwrapped(const Type* type) {
  while (type != nullptr && type->kind == Kind::optional) type = type->element;
  return type;
}

bool takes_table(const Type& type) {
  switch (type.kind) {
    case Kind::any:
    case Kind::list:
    case Kind::map:
    case Kind::record:
      return true;
    case Kind::optional:
      return takes_table(*type.element);
    case Kind::one_of:
      return std::any_of(type.alternatives.begin(), type.alternatives.end(),
                         [](const Type* one) { return takes_table(*one); });
    default:
      return false;
  }
}

/// The expected type of a table at this place. Of several alternatives the one that is a table; nullptr: any.
const Type* table_type(const Type* type) {
  type = unwrapped(type);
  if (type == nullptr || type->kind != Kind::one_of) return type;
  const Type* only = nullptr;
  for (const Type* alternative : type->alternatives) {
    if (!takes_table(*alternative)) continue;
    if (only != nullptr) return nullptr;
    only = unwrapped(alternative);
  }
  return only;
}

bool takes_nil(const Type& type) {
  switch (type.kind) {
    case Kind::any:
    case Kind::nothing:
    case Kind::optional:
      return true;
    case Kind::record:
      return std::none_of(type.fields.begin(), type.fields.end(), [](const Field& field) { return field.required; });
    case Kind::one_of:
      return std::any_of(type.alternatives.begin(), type.alternatives.end(),
                         [](const Type* one) { return takes_nil(*one); });
    default:
      return false;
  }
}

}  // namespace

SourceParser::Expected SourceParser::Expected::field(const Type* of_type, std::string_view field_name) const {
  const std::string full = (path.empty() ? "" : path + ".") + std::string(field_name);
  return {.type = of_type,
          .through = through,
          .path = full,
          .name = std::string(field_name),
          .call = call,
          .is_guess = is_guess};
}

SourceParser::Expected SourceParser::Expected::element(const Type* of_type, std::size_t position) const {
  const std::string full = path + "[" + std::to_string(position) + "]";
  return {.type = of_type, .through = through, .path = full, .name = name, .call = call, .is_guess = is_guess};
}

void SourceParser::suspect(std::optional<Suspicion> suspicion, std::size_t offset,
                           const std::vector<VariableId>& through, bool is_guess) {
  if (suspicion && is_guess) suspicion->is_mistake = false;
  scope_.suspect(std::move(suspicion), offset, through);
}

std::vector<SourceParser::Expression> SourceParser::arguments(const FunctionInfo* function, const Meaning& callee,
                                                              bool may_catch) {
  const auto expected = [&](std::size_t position) -> Expected {
    if (function == nullptr || function->params.empty()) return {};
    const bool is_listed = position < function->params.size();
    if (!is_listed && !function->variadic) return {};
    const ParamInfo& param = is_listed ? function->params[position] : function->params.back();
    return {.type = param.type,
            .through = callee.through,
            .path = param.name,
            .name = param.name,
            .call = function->qualified(),
            .is_guess = callee.is_guess};
  };
  const bool around = std::exchange(is_for_catcher_, may_catch);
  std::vector<Expression> given;
  if (!is("(")) {
    given.push_back(simple(expected(0)));
    check_literal(given.back(), expected(0));
  } else {
    advance();
    if (!is(")")) {
      do {
        given.push_back(expression(expected(given.size())));
      } while (skip(","));
    }
    expect(")");
  }
  is_for_catcher_ = around;
  return given;
}

void SourceParser::check_count(const FunctionInfo& function, const std::vector<Expression>& given, std::size_t offset,
                               const Meaning& callee) {
  const std::size_t most = function.params.size();
  if (function.variadic) return;
  if (given.size() > most) {
    const std::string noun = most == 1 ? " argument" : " arguments";
    suspect(Suspicion{.text = function.qualified() + " takes at most " + std::to_string(most) + noun + ", got " +
                              std::to_string(given.size())},
            offset, callee.through, callee.is_guess);
    return;
  }
  if (!given.empty() && given.back().is_open) return;
  for (std::size_t i = given.size(); i < most; ++i) {
    const ParamInfo& param = function.params[i];
    if (takes_nil(*param.type)) continue;
    suspect(Suspicion{.text = function.qualified() + " needs an argument " + std::to_string(i + 1) + ", \"" +
                              param.name + "\"" + (param.doc.empty() ? "" : " (" + param.doc + ")")},
            offset, callee.through, callee.is_guess);
    return;
  }
}

void SourceParser::check_literal(const Expression& given, const Expected& expected) {
  using Shape = Expression::Shape;
  if (expected.type == nullptr || given.shape == Shape::other) return;
  if (given.shape == Shape::table && takes_table(*expected.type)) return;  // table() has checked it
  const std::string_view literal = given.shape == Shape::table      ? "{}"
                                   : given.shape == Shape::function ? "function() end"
                                                                    : given.first.source;
  const std::string problem = names_.literal_problem(*expected.type, literal, expected.name);
  if (problem.empty()) return;
  Suspicion found{.text = "\"" + expected.path + "\" of " + expected.call + ": " + problem};
  // mode = 0755: Lua has no octal numbers.
  const bool wants_text = unwrapped(expected.type)->kind == Kind::string;
  if (wants_text && given.first.kind == Token::Kind::number && problem.find("***") == std::string::npos)
    found.suggestion = "write \"" + std::string(literal) + "\"";
  suspect(std::move(found), given.offset, expected.through, expected.is_guess);
}

WrittenTable SourceParser::procedure_table(const Expected& expected) {
  SourceProcedure& own = procedures_.emplace_back();
  SourceProcedure* const around = std::exchange(procedure_, &own);
  Expected inner = expected;
  inner.defines = &own;
  WrittenTable written = table(inner);
  procedure_ = around;
  own.suspect(scope_, names_);
  return written;
}

WrittenTable SourceParser::table(Expected expected) {
  const Nesting nesting(depth_);
  const std::size_t opening = token_.offset;
  expected.type = table_type(expected.type);
  const bool defines = expected.type != nullptr && SourceProcedure::is_defined_by(*expected.type);
  if (defines && expected.defines == nullptr) return procedure_table(expected);
  expect("{");
  WrittenTable written = std::vector<TableEntry>();
  std::size_t position = 0;
  while (!is("}")) {
    const auto entry = table_entry(expected, position);
    if (!entry) written.reset();
    if (written) written->push_back(*entry);
    if (!skip(",") && !skip(";")) break;
  }
  expect("}");
  if (expected.type == nullptr || expected.type->kind != Kind::record || !written) return written;
  for (const Field& field : expected.type->fields) {
    const bool is_there = std::any_of(written->begin(), written->end(),
                                      [&](const TableEntry& entry) { return entry.key.text == field.name; });
    if (!field.required || is_there) continue;
    suspect(Suspicion{.text = expected.type->name + " needs a field \"" + field.name + "\""}, opening, expected.through,
            expected.is_guess);
  }
  return written;
}

std::optional<TableEntry> SourceParser::table_entry(const Expected& expected, std::size_t& position) {
  if (token_.kind == Token::Kind::name && ahead_.is("=")) {
    const Token key = name();
    check_field(expected, key);
    expect("=");
    return TableEntry{.key = key, .literal = named_value(expected, key).literal};
  }
  if (skip("[")) {
    const Expression written = expression();
    const auto& key = written.literal;
    if (key) check_field(expected, *key);
    assign_key(written);
    expect("]");
    expect("=");
    if (key) return TableEntry{.key = *key, .literal = named_value(expected, *key).literal};
    const bool is_map = expected.type != nullptr && expected.type->kind == Kind::map;
    expression(is_map ? expected.element(expected.type->element, 0) : Expected());
    return std::nullopt;
  }
  ++position;
  const bool is_list = expected.type != nullptr && expected.type->kind == Kind::list;
  return TableEntry{.literal =
                        expression(is_list ? expected.element(expected.type->element, position) : Expected()).literal};
}

SourceParser::Expression SourceParser::named_value(const Expected& expected, const Token& key) {
  const Type* type = nullptr;
  if (expected.type != nullptr && expected.type->kind == Kind::map) type = expected.type->element;
  if (expected.type != nullptr && expected.type->kind == Kind::record) type = field_type(*expected.type, key.text);
  Expression value = expression(expected.field(type, key.text));
  if (expected.defines != nullptr) expected.defines->set(key.text, value.table);
  return value;
}

void SourceParser::check_field(const Expected& expected, const Token& key) {
  if (expected.type == nullptr || expected.type->kind != Kind::record) return;
  suspect(names_.field_problem(*expected.type, key.text), key.offset, expected.through, expected.is_guess);
}

}  // namespace opshost
