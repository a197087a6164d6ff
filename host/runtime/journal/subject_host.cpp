#include "host/runtime/journal/subject_host.hpp"

#include "host/runtime/base/text/call_text.hpp"

namespace opshost::journal {

namespace {

/// Of "10.0.0.7 (web1)". A host without a name has its port there, unless that is the usual one.
SubjectHost ssh_host(std::string_view text) {
  SubjectHost host{.address = std::string(text.substr(0, text.find(' ')))};
  const auto rest = text.substr(host.address.size());
  if (rest.starts_with(" (") && rest.ends_with(')') && !rest.starts_with(" (port "))
    host.name = rest.substr(2, rest.size() - 3);
  return host;
}

/// Of "10.0.0.7:3306" and "[::1]:3306". The path of a socket has none.
SubjectHost server_host(std::string_view text) {
  if (text.starts_with('[')) return {.address = std::string(text.substr(1, text.find(']') - 1))};
  return {.address = std::string(text.substr(0, text.find_first_of(":/ ")))};
}

}  // namespace

SubjectHost host_in(std::string_view subject) {
  constexpr std::string_view kSsh = "host ";
  constexpr std::string_view kOfJob = " on host ";
  constexpr std::string_view kScheme = "://";
  constexpr auto kNone = std::string_view::npos;
  const auto outermost = subject.substr(0, subject.find(kWithin));
  if (outermost.starts_with(kSsh)) return ssh_host(outermost.substr(kSsh.size()));
  if (const auto at = outermost.find(kOfJob); at != kNone) return ssh_host(outermost.substr(at + kOfJob.size()));
  const auto server = outermost.substr(0, outermost.find(" via "));  // a jump host is not changed
  if (const auto at = server.rfind('@'); at != kNone) return server_host(server.substr(at + 1));
  if (const auto at = server.find(kScheme); at != kNone) return server_host(server.substr(at + kScheme.size()));
  return {};
}

}  // namespace opshost::journal
