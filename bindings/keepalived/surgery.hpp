#pragma once
// Edits in the text of a keepalived.conf, by the places of its statements. The editor checks each result.
#include <string>
#include <string_view>
#include <vector>

#include "bindings/keepalived/statements.hpp"

namespace opshost::keepalived {

/// Replaces the words behind the first `kept` ones. An empty value takes them away.
std::string with_value(std::string_view text, const Statement& statement, std::size_t kept, const std::string& value);

/// Adds a statement at the end of a block (0: of the file), indented like the one before it. `blocks` are the first
/// lines of new blocks around it.
std::string with_statement(std::string_view text, const Tree& tree, std::size_t owner,
                           const std::vector<std::string>& blocks, const std::string& statement);

/// The same above a statement of the file itself, and above the comment lines that belong to it.
std::string with_statement_before(std::string_view text, const Tree& tree, std::size_t position,
                                  const std::vector<std::string>& blocks, const std::string& statement);

/// True if a statement can be deleted without a change of what the condition of its line applies to: it stands in one
/// line, and the condition goes with it only if nothing follows.
bool can_leave_its_line(std::string_view text, const Statement& statement);

/// Deletes a statement with its block, and its lines if nothing else is on them.
std::string without_statement(std::string_view text, const Statement& statement);

}  // namespace opshost::keepalived
