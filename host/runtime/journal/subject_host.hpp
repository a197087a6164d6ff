#pragma once
// The host that a change goes to, as its subject names it.
#include <string>
#include <string_view>

namespace opshost::journal {

struct SubjectHost {
  std::string address{};  ///< or the name that it was reached by; empty: the subject names no host
  std::string name{};     ///< in the inventory; empty: the subject has none
};

/// Of "host 10.0.0.7 (web1) > /etc/hosts", "mysql root@10.0.0.7:3306 via root@jump", "engine tcp://10.0.0.7:2375".
SubjectHost host_in(std::string_view subject);

}  // namespace opshost::journal
