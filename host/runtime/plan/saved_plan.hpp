#pragma once
// The file of `opshost plan --save`, by which `run --as-planned` knows what was signed (signed_plan.hpp).
// docs/internals/formats.md describes its format.
#include <string>
#include <vector>

#include "host/runtime/plan/plan.hpp"

namespace opshost::gate {

/// Version of the format. Increase it with every change that an older opshost would misread.
inline constexpr std::int64_t kPlanFormat = 4;
/// Version 4 adds only the plan of a resume, with which an older opshost would start a new run.
inline constexpr std::int64_t kPlanFormatOfNewRun = 3;
/// Versions 1 and 2 mask other texts and have other diffs, so a run cannot be compared with them.
inline constexpr std::int64_t kOldestPlanToRun = 3;
inline constexpr const char* kPlanFormatName = "opshost plan";
/// The field with the SHA-256 of all others.
inline constexpr const char* kPlanDigest = "sha256";
/// Since version 2: the field with a short checksum of each field before it, which names the damaged one.
inline constexpr const char* kPlanChecksums = "checksums";

/// The content of kPlanChecksums for these fields.
ValueMap checksums_of(const ValueMap& fields);

/// True if the file is one, or the rest of one.
bool begins_as_plan(const std::string& path);

struct SavedPlan {
  std::string text{};  ///< of the file, without secrets
  /// What fits everything in the run: "change 3: stdout of change 1".
  std::vector<std::string> open{};
  bool has_times = false;  ///< a value moves with the clock of the run
};

/// What the page adds to the changes.
struct PageNotes {
  ValueMap diffs{};                     ///< the field `diff` by the number of its change
  std::vector<std::string> withheld{};  ///< the values of parameters that may be secrets
  Value clock{};                        ///< for PlanClock
  std::vector<std::string> batches{};   ///< the paths of the steps of ctx:batches that have a change
};

/// `page`: the rows of the plan for a person to read; they must not show secrets.
/// `unknowns`: the names of all unknown values of the plan. `files`: the Lua files that it has loaded, as in a journal.
/// `inputs`: the result of stdlib/internal/inputs/of_plan.lua; null for a plain script.
/// `command`: the result of stdlib/internal/plan/saved_command.lua.
SavedPlan save_plan(const Plan& plan, const Value& page, const std::vector<std::string>& unknowns,
                    const ValueList& files, const Value& inputs = {}, const Value& command = {},
                    const PageNotes& notes = {});

}  // namespace opshost::gate
