#include "bindings/common/extended_attributes.hpp"

#include <linux/limits.h>
#include <sys/xattr.h>

#include <algorithm>
#include <cerrno>
#include <string_view>
#include <vector>

namespace opshost::place {

namespace {

constexpr const char* kAccessAcl = "system.posix_acl_access";

/// The ACL comes last: it may take away the write permission that user.* attributes need. nullopt: see errno.
std::optional<std::vector<std::string>> attribute_names(const std::string& path) {
  std::vector<std::string> names;
  const auto needed = listxattr(path.c_str(), nullptr, 0);
  if (needed == 0 || (needed < 0 && errno == ENOTSUP)) return names;  // most files have none, and the buffer is large
  std::string list(XATTR_LIST_MAX, '\0');
  const auto size = listxattr(path.c_str(), list.data(), list.size());
  if (size < 0) return std::nullopt;
  for (std::size_t at = 0; at < static_cast<std::size_t>(size); at += names.back().size() + 1) {
    names.emplace_back(&list[at]);
  }
  std::stable_partition(names.begin(), names.end(), [](const std::string& name) { return name != kAccessAcl; });
  return names;
}

/// Returns 0, or the errno.
int copy_attribute(const std::string& target, int replacement, const std::string& name) {
  std::string value(XATTR_SIZE_MAX, '\0');
  const auto size = getxattr(target.c_str(), name.c_str(), value.data(), value.size());
  if (size < 0) return errno == ENODATA ? 0 : errno;
  value.resize(static_cast<std::size_t>(size));
  if (fsetxattr(replacement, name.c_str(), value.data(), value.size(), 0) == 0) return 0;
  const int error = errno;
  // A label may be right already, from the directory or the mount, even if it cannot be set.
  std::string present(value.size(), '\0');
  const bool has_it = fgetxattr(replacement, name.c_str(), present.data(), present.size()) == size && present == value;
  return has_it ? 0 : error;
}

}  // namespace

std::optional<AttributeFailure> copy_extended_attributes(const std::string& target, int replacement) {
  const auto names = attribute_names(target);
  if (!names) return AttributeFailure{"list", errno};
  // A new file inherits the default ACL of its directory.
  if (fgetxattr(replacement, kAccessAcl, nullptr, 0) > 0 && fremovexattr(replacement, kAccessAcl) != 0) {
    return AttributeFailure{kAccessAcl, errno};
  }
  for (const std::string& name : *names) {
    // These are checksums of the old file, which the kernel maintains.
    if (name == "security.ima" || name == "security.evm") continue;
    if (const int error = copy_attribute(target, replacement, name); error != 0) return AttributeFailure{name, error};
  }
  return std::nullopt;
}

}  // namespace opshost::place
