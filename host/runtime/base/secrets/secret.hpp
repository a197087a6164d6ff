#pragma once
// Secret values. Bindings can read them; all output of opshost shows "***" instead.
#include <memory>
#include <string>
#include <string_view>

namespace opshost {

class Secret {
 public:
  Secret() = default;
  /// Registers the value for redaction. `origin` is shown to people instead of the value: "env MYSQL_PASSWORD".
  Secret(std::string value, std::string origin);

  /// The secret value. Call it only where the value is used; do not store or print the result.
  [[nodiscard]] const std::string& reveal() const;
  [[nodiscard]] const std::string& origin() const;
  /// The placeholder for output.
  [[nodiscard]] std::string shown() const { return "***"; }
  [[nodiscard]] bool empty() const { return !state_; }

 private:
  struct State;
  std::shared_ptr<const State> state_;
};

enum class TextKind {
  any,
  lua,  ///< Lua source: PASSWORD= outside of strings is followed by an expression, not by a secret
  /// A name or value that a resume or a saved plan compares with what an earlier version stored. The patterns for it
  /// must never change, so it is without those of command_patterns.hpp.
  stored,
};

/// Replaces every registered secret by "***", also in base64 or escaped for a URL, JSON, XML or HTML. Secrets shorter
/// than 6 characters are not replaced: they would blank ordinary words. Values with a secret's name are replaced, too
/// (secret_patterns.hpp).
std::string redact(std::string_view text, TextKind kind = TextKind::any);

}  // namespace opshost
