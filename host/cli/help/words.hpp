#pragma once
// Phrases about declarations, shared by help, editor stubs and the reference.
#include <string>
#include <string_view>

#include "host/cli/help/catalog.hpp"

namespace opshost::docs {

/// "local.run(command, options?) -> RunResult"
std::string signature(const FunctionInfo& function);

/// "only reads", "changes this machine; safe to send again"
std::string effect_words(const FunctionInfo& function);

/// "waits at most 10m, or as long as `timeout` says"; empty if the call does not wait.
std::string waiting_words(const FunctionInfo& function);

/// The rules of a field or parameter, joined by "; ": "required", "default \"10s\"", "one of \"a\", \"b\"". Results
/// (`is_argument` false) have neither defaults nor required fields.
std::string field_rules(const Field& field, bool is_argument);

/// The choices of an enumeration; empty for other types.
std::string choice_words(const Type& type);

/// The record type itself, or the one inside an optional or a list.
const Type* record_inside(const Type& type);

/// "doc (rules)"; either may be empty.
std::string with_rules(std::string_view doc, std::string_view rules);

/// Capitalizes the first letter, unless the first word is an identifier ("exit_code").
std::string capitalized(std::string_view text);

/// The doc as a sentence: capitalized, with a full stop unless it ends in punctuation.
std::string sentence(std::string_view doc);

std::string joined(const std::vector<std::string>& parts, std::string_view separator);

}  // namespace opshost::docs
