#pragma once
// Refuses changes that may reach the wrong target, because of an inventory or a selector. Only for the loop's thread.
#include <string>

namespace opshost {

/// From now on a change of this subject, as Intent::subject names it, throws Error inventory.refused with the message.
void refuse_subject(const std::string& subject, const std::string& message);

/// `step`: the path of the change's step. An undo passes, because it has to reach the server that its step has changed.
void check_subject(const std::string& subject, const std::string& step);

/// From now on each change by this module throws Error usage.argument with the reason.
void refuse_module(const std::string& module, const std::string& reason);

/// `step`: the path of the change's step. Undos and clean-ups pass.
void check_module(const std::string& module, const std::string& step);

}  // namespace opshost
