// Statements with values. The server binds the values, except in the statements of literal_values.hpp.
#include <algorithm>

#include "bindings/mysql/bind.hpp"
#include "bindings/mysql/connection/client_plugin.hpp"
#include "bindings/mysql/connection/connector.hpp"
#include "bindings/mysql/connection/link.hpp"
#include "bindings/mysql/errors.hpp"

namespace opshost::mysql {

namespace {

/// MySQL parses the assignments of a SET recursively. Some thousands exhaust its stack, which can crash the server.
constexpr std::size_t kMostAssignments = 500;

/// The values of one SET, from the index `first` on.
ValueList values_of_set(const ValueList& values, std::size_t first) {
  const auto begin = values.begin() + static_cast<std::ptrdiff_t>(first);
  return {begin, begin + static_cast<std::ptrdiff_t>(std::min(kMostAssignments, values.size() - first))};
}

/// "SET @opshost_1 = ?, @opshost_2 = ?" for `count` values from the index `first` on.
std::string text_of_set(std::size_t first, std::size_t count) {
  std::string text = "SET ";
  for (std::size_t i = 0; i < count; ++i) {
    text += (i == 0 ? "@opshost_" : ", @opshost_") + std::to_string(first + i + 1) + " = ?";
  }
  return text;
}

}  // namespace

// Has a try block of its own: if it fails, nothing of the statement was sent.
void Link::prepare_variables(const std::string& statement, const ValueList& values) {
  // A server allows some thousands of prepared statements for all connections together.
  constexpr std::size_t kMostSetters = 32;
  const ValueList first_values = values_of_set(values, 0);
  variable_types_ = types_of(first_values, settings_.charset) + types_of({Value(statement)}, settings_.charset);
  if (setters_.contains(variable_types_)) return;
  if (setters_.size() == kMostSetters) setters_.clear();
  const std::string text = text_of_set(0, first_values.size()) + ", @opshost_statement = ?";
  try {
    setters_[variable_types_].reset(connection_->prepareStatement(text));
  } catch (const sql::SQLException& failure) {
    setters_.erase(variable_types_);
    if (!is_unsupported(failure)) fail(failure, statement, false);
    throw unsupported_error(failure, settings_.target(),
                            "user variables (SET @name = ?), which carry the values of a statement",
                            "only a plain INSERT, UPDATE, DELETE or REPLACE can have values there");
  }
}

// Prepares the statement on the server and executes it with variables, so that results arrive as text, row by row. A
// prepared statement of the Connector would hold the whole result in memory, and cut off long decimals.
void Link::set_variables(const std::string& statement, const ValueList& values) {
  ValueList first_values = values_of_set(values, 0);
  first_values.emplace_back(statement);
  sql::PreparedStatement& setter = *setters_.at(variable_types_);
  const BoundValues bound(setter, first_values, variable_types_);
  setter.execute();
  for (std::size_t first = kMostAssignments; first < values.size(); first += kMostAssignments) {
    const ValueList further = values_of_set(values, first);
    execute_prepared(text_of_set(first, further.size()), further);
  }
}

void Link::execute_with_variables(const std::string& statement, const ValueList& values) {
  set_variables(statement, values);
  statement_->execute("PREPARE opshost FROM @opshost_statement");
  has_prepared_ = true;
  std::string execute = "EXECUTE opshost USING ";
  for (std::size_t i = 1; i <= values.size(); ++i) {
    execute += (i == 1 ? "@opshost_" : ", @opshost_") + std::to_string(i);
  }
  statement_->execute(execute);
}

ExecuteOutcome Link::execute_repeated(const std::string& statement, const ValueList& values) {
  connector();
  check_size(statement, values);
  ExecuteOutcome outcome;
  try {
    std::string types = types_of(values, settings_.charset);
    if (!repeated_ || repeated_text_ != statement || repeated_types_ != types) {
      repeated_.reset(connection_->prepareStatement(statement));
      repeated_text_ = statement;
      repeated_types_ = std::move(types);
    }
    const BoundValues bound(*repeated_, values, repeated_types_);
    outcome.affected = static_cast<std::uint64_t>(repeated_->executeUpdate());
    if (mysql_warning_count(native_) > 0) outcome.warnings = read_warnings();
  } catch (const sql::SQLException& failure) {
    fail(failure, statement, true);
  }
  return outcome;
}

std::uint64_t Link::execute_prepared(const std::string& statement, const ValueList& values) {
  const std::unique_ptr<sql::PreparedStatement> prepared(connection_->prepareStatement(statement));
  const BoundValues bound(*prepared, values, types_of(values, settings_.charset));
  return static_cast<std::uint64_t>(prepared->executeUpdate());
}

}  // namespace opshost::mysql
