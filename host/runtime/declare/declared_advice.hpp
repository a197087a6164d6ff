#pragma once
// The advice of a declared error has "{resume}" where it says to resume the run. That is not true of every run.
#include <string>
#include <string_view>

#include "host/runtime/base/description.hpp"

namespace opshost {

inline constexpr std::string_view kResumeInAdvice = "{resume}";

inline bool advises_resume(const ErrorInfo& error) { return error.advice.contains(kResumeInAdvice); }

inline std::string advice_of(const ErrorInfo& error) {
  auto text = error.advice;
  if (advises_resume(error)) text.replace(text.find(kResumeInAdvice), kResumeInAdvice.size(), "resume");
  return text;
}

}  // namespace opshost
