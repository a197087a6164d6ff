#include "bindings/ssh/files/file_attributes.hpp"

#include <utility>

#include "bindings/ssh/exec/command.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::ssh {

namespace {

constexpr std::size_t kShownReason = 300;

// Prints "kept NUMBER_OF_HARD_LINKS", "unseen WHY" or "lost WHY". GNU ls shows an ACL as "+" after the mode, and a
// label without an ACL as ".". cp copies an ACL only with the mode; that also removes one that the new file has
// inherited from its directory. A file system that supports no attributes may still list some, such as the label of its
// mount: so those errors of cp do not count, and the labels are compared instead.
constexpr const char* kAttributesScript = R"sh(
old=$1 new=$2 unseen=
export LC_ALL=C
say() { printf '%s\n' "$*"; exit 0; }
[ -f "$new" ] || say unseen 'commands and SFTP see different files there'
look() { set -- $(ls -ldn -- "$1"); mark=${1#??????????} links=$2; }
label() { stat -c %C -- "$1" 2>/dev/null; }
look "$new"; new_mark=$mark
look "$old"; old_mark=$mark old_links=$links
case $old_mark$new_mark in *+*) keep=mode,xattr ;; *) keep=xattr ;; esac
if [ ! -r "$old" ]; then
  unseen='the file is not readable'
elif ! said=$(cp --attributes-only --preserve=$keep -- "$old" "$new" 2>&1); then
  case $said in
    *'unrecognized option'* | *'illegal option'* | *'unknown option'* | *'not found' | *'without xattr'*)
      unseen='that needs cp of GNU coreutils 8.17 or later' ;;
    *) said=$(printf '%s\n' "$said" | grep -v -e security.selinux -e 'attributes for.*not supported$') && say lost "$said" ;;
  esac
fi
if [ -n "$old_mark$new_mark" ]; then
  wanted=$(label "$old") && [ "$(label "$new")" != "$wanted" ] && {
    said=$(chcon -- "$wanted" "$new" 2>&1)
    [ "$(label "$new")" = "$wanted" ] || say lost "the SELinux label $wanted cannot be set: $said"
  }
  look "$new"
  case $old_mark$mark in ++) ;; *+*) say lost "its ACL cannot be copied${unseen:+: $unseen}" ;; esac
fi
[ -z "$unseen" ] || say unseen "$unseen"
say kept "$old_links"
)sh";

void warn_unseen(Connection& connection, const std::string& target, const std::string& why) {
  if (std::exchange(connection.told_of_attributes, true)) return;
  log(Level::warn, connection.name() + ": " + describe(Value(target), 300) +
                       " is replaced without its ACL and extended attributes, if it has any: " + why);
}

}  // namespace

Awaitable<void> copy_attributes(Call& call, std::shared_ptr<Connection> connection, AttributeCopy copy) {
  if (connection->runs_no_commands) co_return;
  const std::string& target = copy.target;
  RunOptions how;
  how.as_user = copy.access.as_user;
  how.as_user_password = copy.access.as_user_password;
  how.accept = AnyExitCode::any;
  Command command{{"/bin/sh", "-c", kAttributesScript, "opshost-attributes", target, copy.replacement}, {}};
  CommandResult result;
  try {
    result = co_await run_quietly_on(call, connection, copy.channel, std::move(command), std::move(how));
  } catch (const Error& error) {
    // The target is unchanged, whatever became of the script.
    if (error.code() != "ssh.shell") throw Error(error).maybe_applied(false);
    connection->runs_no_commands = true;
    warn_unseen(*connection, target, "this login has only SFTP");
    co_return;
  }
  const std::string_view answer = trimmed(result.output);
  const std::string rest = one_line(answer.substr(answer.find(' ') + 1), kShownReason);
  if (answer.starts_with("unseen ")) {
    warn_unseen(*connection, target, rest);
  } else if (!answer.starts_with("kept ")) {
    const std::string why = answer.starts_with("lost ") ? ": " + rest : what_it_wrote(result.output, result.errors);
    throw Error("ssh.attributes", connection->name() + ": " + describe(Value(target), 300) +
                                      " is unchanged, because it would lose an ACL, a label or an attribute" + why +
                                      "; write it with as_user = \"root\", or remove the attribute")
        .on(connection->name());
  } else if (rest != "1") {
    log(Level::warn, connection->name() + ": " + describe(Value(target), 300) + " has " + rest +
                         " hard links; its other names keep the old content");
  }
}

}  // namespace opshost::ssh
