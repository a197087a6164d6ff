#include "host/runtime/gate/refused_subjects.hpp"

#include <map>

#include "host/runtime/base/error.hpp"
#include "host/runtime/gate/unfollowed_option.hpp"
#include "host/runtime/journal/history.hpp"

namespace opshost {

namespace {

std::map<std::string, std::string>& messages_by_subject() {
  static std::map<std::string, std::string> messages;
  return messages;
}

}  // namespace

void refuse_subject(const std::string& subject, const std::string& message) {
  messages_by_subject()[subject] = message;
}

void check_subject(const std::string& subject, const std::string& step) {
  if (const auto& check = unfollowed_option().before_change) check();
  const auto found = messages_by_subject().find(subject);
  if (found == messages_by_subject().end() || journal::is_undo(step)) return;
  throw Error("inventory.refused", found->second);
}

}  // namespace opshost
