#include "host/runtime/gate/refused_subjects.hpp"

#include <map>

#include "host/runtime/base/error.hpp"
#include "host/runtime/gate/unfollowed_option.hpp"
#include "host/runtime/journal/history.hpp"
#include "host/runtime/journal/step_kind.hpp"

namespace opshost {

namespace {

std::map<std::string, std::string>& messages_by_subject() {
  static std::map<std::string, std::string> messages;
  return messages;
}

std::map<std::string, std::string>& reasons_by_module() {
  static std::map<std::string, std::string> reasons;
  return reasons;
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

void refuse_module(const std::string& module, const std::string& reason) {
  reasons_by_module().emplace(module, reason);
}

void check_module(const std::string& module, const std::string& step) {
  const auto found = reasons_by_module().find(module);
  if (found == reasons_by_module().end() || journal::reverts(step)) return;
  throw Error("usage.argument", "the change was not sent, because " + found->second);
}

}  // namespace opshost
