#pragma once
// The page of a plan for the person who signs it: what it is about, the questions with their answers, each change in
// words, what only the run will know, and what cannot be undone. Plan::text() has all calls.
#include <string>

#include "host/runtime/plan/plan.hpp"

namespace opshost::gate {

struct PageOptions {
  std::size_t width = 80;  ///< columns
  bool color = false;
  bool failed = false;   ///< an error ended the plan
  bool is_kept = false;  ///< for a file that is handed on: without lines of files, and without what may be a secret
  bool is_of_rollback = false;
};

std::string page_of(const Plan& plan, const PageOptions& options);

}  // namespace opshost::gate
