#pragma once
// Says in the user's terms how a change of a run differs from its saved plan.
#include <string>

#include "host/runtime/base/value.hpp"
#include "host/runtime/journal/journal.hpp"

namespace opshost::gate::departure {

/// The change for a message: "write /etc/motd on web1", "the command `systemctl stop web` on web1", or else its call.
std::string change_text(const journal::Intent& intent, const ValueList& arguments);

/// "the file /etc/motd on web1".
std::string file_on_host(const std::string& file, const journal::Intent& intent);

/// The first difference from `planned`, an element of the file's `changes`. `which`: "change 3 of the plan p.json".
std::string difference(const Value& planned, const journal::Intent& intent, const ValueList& arguments,
                       const std::string& which);

}  // namespace opshost::gate::departure
