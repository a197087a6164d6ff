#pragma once
// The last lines of a run, from stdlib/internal/operator/ending/report.lua. Defined in session.cpp, beside report().
#include <optional>
#include <string>

#include "host/cli/session.hpp"

namespace opshost::cli {

struct EndingText {
  std::string text;
  ValueList commands;  ///< for JSON
};

/// `facts`: see ending.Facts; those of `failure` and the session are added. The Lua runs outside of a fiber, so it also
/// works after an interrupt. nullopt: it has failed, as it does without memory or with an unreadable journal.
std::optional<EndingText> ending_text(ValueMap facts, const Outcome* failure, const SessionOptions& options,
                                      Runtime& runtime);

/// As report(), but with the text of `ending` on stderr, if there is one.
void report_as(const std::optional<EndingText>& ending, const Outcome& outcome, const SessionOptions& options,
               Runtime& runtime, ValueMap document);

}  // namespace opshost::cli
