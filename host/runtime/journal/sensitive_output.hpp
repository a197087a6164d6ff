#pragma once
// Keeps the output of failed commands in `sensitive` steps out of the journal. It may contain secrets that opshost does
// not know. The error of such a command reaches several records: its outcome, the step's end, the run's result.
#include <set>
#include <string>
#include <string_view>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/value.hpp"

namespace opshost::journal {

/// What a message has in place of the output.
inline constexpr std::string_view kOutputNotRecorded = "; its output is not recorded, because the step is sensitive";

class SensitiveOutput {
 public:
  /// Notes the output in the error of a command, if it has any.
  void add(const Error& error);

  /// The fields of an error, or one of its texts, without the noted outputs.
  [[nodiscard]] Value left_out_of(const Value& value) const;

 private:
  std::set<std::string> quotes_;  ///< as messages have them
};

}  // namespace opshost::journal
