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

std::string names_request(const std::set<std::uint32_t>& users, const std::set<std::uint32_t>& groups) {
  return WireWriter().string(kExtension).string(numbers(users)).string(numbers(groups)).take();
}

void fill_names(const sftp::Reply& reply, const std::set<std::uint32_t>& users, const std::set<std::uint32_t>& groups,
                std::vector<FileInfo>& files) {
  if (reply.answer != sftp::Answer::extended) return;
  WireReader reader(reply.body);
  const Names user_names = names_in(reader.string(), users);
  const Names group_names = names_in(reader.string(), groups);
  for (FileInfo& file : files) {
    file.owner = name_in(user_names, file.uid);
    file.group = name_in(group_names, file.gid);
  }
}

void remember_owner(std::set<std::uint32_t>& recent, std::uint32_t id) {
  constexpr std::size_t kMostRecent = 4;
  recent.insert(id);
  if (recent.size() > kMostRecent) recent = {id};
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
  std::string body = names_request(users, groups);
  const sftp::Reply reply = co_await client->ask(call, sftp::Request::extended, std::move(body));
  fill_names(reply, users, groups, files);
}

OwnerNames::OwnerNames(std::shared_ptr<SftpClient> client)
    : client_(std::move(client)), users_(client_->recent_users), groups_(client_->recent_groups) {
  if (client_->has(kExtension)) ticket_ = client_->send(sftp::Request::extended, names_request(users_, groups_));
}

Awaitable<FileInfo> OwnerNames::added_to(Call& call, FileInfo file) {
  if (!client_->has(kExtension)) co_return file;
  std::vector<FileInfo> one(1, file);
  if (users_.contains(file.uid) && groups_.contains(file.gid)) {
    const sftp::Reply reply = co_await ticket_.answer(call);
    fill_names(reply, users_, groups_, one);
  } else {
    remember_owner(client_->recent_users, file.uid);
    remember_owner(client_->recent_groups, file.gid);
    co_await add_owner_names(call, client_, one);
  }
  co_return std::move(one.front());
}

}  // namespace opshost::ssh
