#pragma once
// Access lists: converts between our form and the library's.
#include <zookeeper/zookeeper.h>

#include <string>
#include <vector>

#include "bindings/zk/records.hpp"

namespace opshost::zk {

/// "rwcda", the spelling of ZooKeeper's tools.
std::string permission_letters(int permissions);

/// `permission`: a letter of "rwcda".
bool allows_everybody(const Acl& acl, char permission);

/// An access list in the library's form. Throws Error("usage.argument") for an invalid list.
class LibraryAcl {
 public:
  explicit LibraryAcl(const Acl& acl);
  LibraryAcl(const LibraryAcl&) = delete;
  LibraryAcl& operator=(const LibraryAcl&) = delete;

  [[nodiscard]] const ACL_vector* get() const { return &vector_; }

 private:
  std::vector<AclEntry> entries_;  // owns the strings that lines_ and vector_ point into
  std::vector<ACL> lines_;
  ACL_vector vector_{};
};

}  // namespace opshost::zk
