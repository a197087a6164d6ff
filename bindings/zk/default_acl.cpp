#include "bindings/zk/default_acl.hpp"

#include <algorithm>

#include "bindings/zk/path.hpp"
#include "bindings/zk/permissions.hpp"

namespace opshost::zk {

namespace {

/// A client without the admin permission gets "USER:x" for each digest. Nobody could log in as that.
bool has_hidden_digest(const Acl& acl) {
  const auto* entries = std::get_if<std::vector<AclEntry>>(&acl);
  return entries != nullptr && std::ranges::any_of(*entries, [](const AclEntry& entry) {
           return entry.scheme == "digest" && entry.id.ends_with(":x");
         });
}

}  // namespace

Acl default_acl_below(const Acl& parent) {
  return allows_everybody(parent, 'r') && allows_everybody(parent, 'c') ? AclPreset::open : parent;
}

Awaitable<std::optional<Acl>> default_acl(Call& call, SessionPtr session, std::string path, bool may_exist) {
  std::string above = path;
  std::shared_ptr<Reply> reply;
  do {
    above = parent_of(above);
    const auto full = full_path(*session, above);
    const Asked asked{"read the access list of", above};
    reply = co_await session->ask(call, asked, Repeat::freely, [&](zhandle_t* handle, Reply* answer) {
      return zoo_aget_acl(handle, full.c_str(), Reply::on_acl, answer);
    });
  } while (reply->code == ZNONODE && above != "/");
  // Without the chroot, the creation fails with a better message.
  if (reply->code == ZNONODE) co_return AclPreset::open;
  if (reply->code == ZOK) {
    auto acl = default_acl_below(reply->acl);
    if (!has_hidden_digest(acl)) co_return acl;
  } else if (reply->code != ZNOAUTH) {
    throw Error(answer_error(reply->code, {"create", path})).on(session->target());
  }
  if (may_exist) {
    const auto full = full_path(*session, path);
    const Asked asked{"look at", path};
    reply = co_await session->ask(call, asked, Repeat::freely, [&](zhandle_t* handle, Reply* answer) {
      return zoo_aexists(handle, full.c_str(), 0, Reply::on_stat, answer);
    });
    if (reply->code == ZOK || reply->code == ZNOAUTH) co_return std::nullopt;
  }
  throw Error("usage.argument", describe(Value(path), 200) + " cannot get the access list of " +
                                    describe(Value(above), 200) +
                                    ", which the servers show only to a login with its admin permission; use such a "
                                    "login, or give `acl`: \"creator\", a list of entries, or \"open\"")
      .on(session->target());
}

}  // namespace opshost::zk
