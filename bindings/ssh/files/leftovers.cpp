#include "bindings/ssh/files/leftovers.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>
#include <vector>

#include "bindings/net/call_with_timeout.hpp"
#include "bindings/ssh/files/remote_file.hpp"

namespace opshost::ssh {

namespace {

using namespace sftp;

/// Time limit for all temporary files of one host: the script's own call waits meanwhile.
constexpr Duration kDeletingTime = std::chrono::seconds(10);

struct Leftover {
  std::string subject;
  std::string path;
  std::string key;
  std::string why = "the run used no files of the host";  ///< reason why the file may still be left
  std::set<std::string> tried{};                          ///< users that could not delete the file
};

std::string user_of(const Connection& connection, const SftpClient& client) {
  return connection.asked_name() + (client.user() ? " as " + *client.user() : "");
}

bool is_for(const Leftover& leftover, const Connection& connection, const SftpClient& client) {
  return leftover.subject == subject_of(connection.options()) && !leftover.tried.contains(user_of(connection, client));
}

/// The temporary files of the run that this process resumes.
std::vector<Leftover>& expected() {
  static std::vector<Leftover> list;
  return list;
}

/// Removes the host's entries from the list, so that parallel calls do not look for the same files.
std::vector<Leftover> take(const Connection& connection, const SftpClient& client) {
  std::vector<Leftover>& all = expected();
  const auto first = std::stable_partition(
      all.begin(), all.end(), [&](const Leftover& leftover) { return !is_for(leftover, connection, client); });
  std::vector<Leftover> taken(std::make_move_iterator(first), std::make_move_iterator(all.end()));
  all.erase(first, all.end());
  return taken;
}

/// False: the temporary file may be the only copy, and stays.
Awaitable<bool> delete_leftover(Call& call, std::shared_ptr<SftpClient> client, Leftover leftover) {
  const auto there = co_await attributes_of(call, client, leftover.path, true);
  const std::string target = co_await written_path(call, client, leftover.path, there.has_value());
  const std::string place = temporary_beside(target, leftover.key);
  if (!there && !client->has("posix-rename@openssh.com")) {
    const auto left = co_await attributes_of(call, client, place, false);
    // Without posix-rename a write deletes the old file first.
    co_return !left;
  }
  std::string body = WireWriter().string(place).take();
  const Reply reply = co_await client->ask(call, Request::remove, std::move(body));
  if (reply.status() != Status::no_such_file) throw_unless_ok(*client, "delete", place, reply);
  co_return true;
}

}  // namespace

std::string temporary_beside(const std::string& target, const std::string& ending) {
  const std::size_t slash = target.rfind('/') + 1;
  return target.substr(0, slash) + temporary_prefix(target.substr(slash)) + ending;
}

void expect_leftover(const std::string& subject, const std::string& path, const std::string& key) {
  expected().push_back({.subject = subject, .path = path, .key = key});
}

std::vector<std::string> missed_leftovers() {
  std::vector<std::string> texts;
  for (const Leftover& leftover : std::exchange(expected(), {})) {
    texts.push_back(leftover.subject + ": a process of this run that was killed may have left " +
                    temporary_beside(leftover.path, leftover.key) + " there: " + leftover.why +
                    "; if the file itself is missing, rename it, else delete it");
  }
  return texts;
}

Awaitable<bool> delete_expected_leftovers(Call& call, const Connection& connection,
                                          std::shared_ptr<SftpClient> client) {
  std::vector<Leftover> mine = take(connection, *client);
  if (mine.empty()) co_return false;
  const net::CallWithTimeout part(call, kDeletingTime);
  std::vector<Leftover> only_copies;
  for (Leftover& leftover : mine) {
    try {
      const bool is_gone = co_await delete_leftover(part.call(), client, leftover);
      if (is_gone) continue;
      leftover.why = "the file itself was missing";
      only_copies.push_back(std::move(leftover));
      continue;
    } catch (const Error& error) {
      leftover.why = part.is_over() ? "the host did not answer" : error.message();
    }
    if (!call.stop().stopped()) leftover.tried.insert(user_of(connection, *client));
    expected().push_back(std::move(leftover));
  }
  // The script may write these files again, so the next call looks again; those that this one makes do not.
  std::move(only_copies.begin(), only_copies.end(), std::back_inserter(expected()));
  if (call.stop().stopped()) Session::throw_stopped();
  co_return true;
}

}  // namespace opshost::ssh
