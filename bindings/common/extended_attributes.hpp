#pragma once
// ACLs, security labels and other extended attributes of files on this machine. Blocking.
#include <cstdint>
#include <optional>
#include <string>

namespace opshost::place {

struct AttributeFailure {
  std::string name;  ///< "security.selinux"
  int error = 0;     ///< errno
};

/// Gives the open file `replacement` the attributes of the file `target`, and no ACL if that has none. An ACL changes
/// the mode. nullopt: done.
std::optional<AttributeFailure> copy_extended_attributes(const std::string& target, int replacement);

/// False if a file with this mode may get another group without a change of anyone's permissions.
inline bool group_matters(std::uint32_t mode) { return (mode & 02000U) != 0 || ((mode >> 3U) & 7U) != (mode & 7U); }

}  // namespace opshost::place
