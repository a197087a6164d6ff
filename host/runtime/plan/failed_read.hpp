#pragma once
// A read that fails in a plan, after a planned change that may alter its result. The script gets an unknown and
// continues, so only the plan can report the error.
#include <optional>
#include <string>
#include <string_view>

#include "host/runtime/plan/plan.hpp"

namespace opshost::gate {

struct FailedRead {
  std::string error;
  bool may_be_cured = false;  ///< by an earlier change on its target
};

/// What note_failed_read has put into this remark; nullopt: it is another remark.
std::optional<FailedRead> failed_read_of(const Plan::Remark& remark);

/// Adds the remark, unless the plan has it already. `error`: its whole text.
void note_failed_read(Plan& plan, const FunctionInfo& function, const journal::Intent& intent,
                      const std::string& error);

}  // namespace opshost::gate
