#include "host/runtime/journal/journal.hpp"

namespace opshost::journal {

bool counts_as_sent(const Error& error) {
  return error.is_maybe_applied() || error.code().ends_with(".exit") || error.code().ends_with(".signal");
}

}  // namespace opshost::journal
