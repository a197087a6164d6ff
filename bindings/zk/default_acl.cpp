#include "bindings/zk/default_acl.hpp"

#include "bindings/zk/path.hpp"
#include "bindings/zk/permissions.hpp"
#include "host/runtime/declare/operation.hpp"
#include "host/runtime/journal/step_kind.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::zk {

namespace {

bool is_in_undo_or_cleanup(Call& call) {
  auto* operation = dynamic_cast<lua::Operation*>(&call);
  if (operation == nullptr) return false;
  const std::string& step = operation->intent().step;
  return journal::is_undo(step) || journal::is_cleanup(step);
}

}  // namespace

void refuse_open_node(Call& call, const Session& session, const std::string& path, const std::string& parent) {
  const auto problem = " readable and writable for everybody, although " + describe(Value(parent), 200) +
                       " is protected; give `acl`: \"creator\", a list of entries, or \"open\"";
  const auto node = describe(Value(path), 200);
  if (!is_in_undo_or_cleanup(call)) throw Error("usage.argument", node + " would be" + problem).on(session.target());
  log(Level::warn, session.target() + ": " + node + " becomes" + problem);
}

Awaitable<void> check_may_be_open(Call& call, SessionPtr session, std::string path, bool may_exist) {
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
  if (reply->code == ZNONODE || (reply->code == ZOK && is_readable_by_all(reply->acl))) co_return;
  if (reply->code != ZOK && reply->code != ZNOAUTH)
    throw Error(answer_error(reply->code, {"create", path})).on(session->target());
  if (may_exist) {
    const auto full = full_path(*session, path);
    const Asked asked{"look at", path};
    reply = co_await session->ask(call, asked, Repeat::freely, [&](zhandle_t* handle, Reply* answer) {
      return zoo_aexists(handle, full.c_str(), 0, Reply::on_stat, answer);
    });
    if (reply->code == ZOK || reply->code == ZNOAUTH) co_return;
  }
  refuse_open_node(call, *session, path, above);
}

}  // namespace opshost::zk
