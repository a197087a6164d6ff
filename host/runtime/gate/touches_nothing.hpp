#pragma once

namespace opshost::gate {

/// The subject (lua::Module::subject, lua::Touches) of a function that neither reads nor changes anything a procedure
/// works on: it computes, or returns a secret. Procedures may call it without its module in their `uses`.
inline constexpr const char* kTouchesNothing = "nothing";

}  // namespace opshost::gate
