#pragma once
// Refuses all changes of a server that an inventory leads to by mistake. Only for the loop's thread.
#include <string>

namespace opshost {

/// From now on a change of this subject, as Intent::subject names it, throws Error inventory.refused with the message.
void refuse_subject(const std::string& subject, const std::string& message);

/// `step`: the path of the change's step. An undo passes, because it has to reach the server that its step has changed.
void check_subject(const std::string& subject, const std::string& step);

}  // namespace opshost
