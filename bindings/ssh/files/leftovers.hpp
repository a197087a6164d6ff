#pragma once
// Temporary files that a killed process of the run left on hosts: new content beside the file that it replaces. The
// journal names host and file, but has no login. So a temporary file is deleted when the script itself uses files of
// the host.
#include <memory>
#include <string>
#include <vector>

#include "bindings/ssh/transport/connection.hpp"

namespace opshost::ssh {

/// Path of the temporary file that gets the new content of `target`. `ending`: the change's key in the run's journal,
/// so that a resume finds the file of a killed process; random for a call outside of a step.
std::string temporary_beside(const std::string& target, const std::string& ending);

/// Notes a temporary file that may be left. `subject`: the host's, as in the journal; `key`: of the change that wrote
/// `path`.
void expect_leftover(const std::string& subject, const std::string& path, const std::string& key);
/// Returns a message for each temporary file that may still be left, and forgets them all.
std::vector<std::string> missed_leftovers();

/// Deletes the temporary files noted for this host. A file that the client's user cannot delete stays noted, for
/// another one. False: there was nothing to do.
Awaitable<bool> delete_expected_leftovers(Call& call, const Connection& connection, std::shared_ptr<SftpClient> client);

}  // namespace opshost::ssh
