#include "bindings/ssh/files/owner_names.hpp"

#include <map>
#include <set>
#include <string>
#include <utility>

namespace opshost::ssh {

namespace {

using Names = std::map<std::uint32_t, std::string>;

/// OpenSSH's PROTOCOL: the request has two strings of numbers, the answer two strings of names.
constexpr const char* kExtension = "users-groups-by-id@openssh.com";
/// Most numbers in one request; a packet may have 256 KiB.
constexpr std::size_t kMostAsked = 1000;

std::string numbers(const std::set<std::uint32_t>& ids) {
  WireWriter list;
  for (const std::uint32_t id : ids) list.uint32(id);
  return list.take();
}

Names names_in(std::string_view list, const std::set<std::uint32_t>& ids) {
  WireReader reader(list);
  Names names;
  for (const std::uint32_t id : ids) names[id] = reader.string();
  return names;
}

std::optional<std::string> name_in(const Names& names, std::uint32_t id) {
  const auto found = names.find(id);
  return found == names.end() || found->second.empty() ? std::nullopt : std::optional(found->second);
}

}  // namespace

Awaitable<void> add_owner_names(Call& call, std::shared_ptr<SftpClient> client, std::vector<FileInfo>& files) {
  if (!client->has(kExtension)) co_return;
  std::set<std::uint32_t> users;
  std::set<std::uint32_t> groups;
  for (const FileInfo& file : files) {
    if (users.size() < kMostAsked) users.insert(file.uid);
    if (groups.size() < kMostAsked) groups.insert(file.gid);
  }
  if (users.empty()) co_return;
  std::string body = WireWriter().string(kExtension).string(numbers(users)).string(numbers(groups)).take();
  const sftp::Reply reply = co_await client->ask(call, sftp::Request::extended, std::move(body));
  if (reply.answer != sftp::Answer::extended) co_return;
  WireReader reader(reply.body);
  const Names user_names = names_in(reader.string(), users);
  const Names group_names = names_in(reader.string(), groups);
  for (FileInfo& file : files) {
    file.owner = name_in(user_names, file.uid);
    file.group = name_in(group_names, file.gid);
  }
}

}  // namespace opshost::ssh
