#include "bindings/ssh/exec/kept_shell.hpp"

#include <utility>

namespace opshost::ssh {

namespace {

/// After a longer pause a command gets a new channel, which finds a dead connection before the command is in doubt.
constexpr Duration kLongestPause = std::chrono::seconds(2);
/// Some shells read their input byte by byte.
constexpr std::size_t kLargestInput = 32U * 1024U;

/// True for a script of a ready step that reads, or that changes one path (stdlib/internal/ensure/target.lua). Other
/// commands may leave programs behind, which would share the output and the session of later scripts.
bool leaves_nothing_behind(const Command& command, bool only_reads) {
  return command.argv.size() > 4 && command.argv[3] == "ops.ensure" && (only_reads || !command.argv[4].empty());
}

/// A format that makes printf write exactly these bytes.
std::string printf_format(std::string_view bytes) {
  std::string format = "'";
  for (const char letter : bytes) {
    const auto code = static_cast<unsigned char>(letter);
    const bool is_printable = letter == '\n' || (code >= ' ' && code <= '~');
    if (is_printable && !std::string_view("'\\%-").contains(letter)) {
      format += letter;
      continue;
    }
    format += '\\';
    for (const unsigned shift : {6U, 3U, 0U}) format += static_cast<char>('0' + ((code >> shift) & 7U));
  }
  return format + "'";
}

}  // namespace

std::shared_ptr<KeptShell> take_kept_shell(Connection& connection, const Command& command, const RunOptions& options) {
  // Each sudo reads the user's groups again, and a step may have changed them. They do not matter for root.
  const bool has_fixed_rights = options.as_user.value_or("root") == "root";
  const bool is_plain = !options.pty && !options.cwd && !options.on_line && options.env.empty() &&
                        net::reveal(options.input).size() <= kLargestInput;
  if (connection.keeps_no_shell || connection.has_channel_limit() || connection.sudo_needs_terminal ||
      !has_fixed_rights || !is_plain || !leaves_nothing_behind(command, options.only_reads)) {
    return nullptr;
  }
  auto shell = std::exchange(connection.kept_shell, nullptr);
  if (shell && shell->as_user == options.as_user && Clock::now() - shell->answered < kLongestPause &&
      !shell->channel.session().is_lost() && libssh2_channel_eof(shell->channel.raw()) == 0) {
    return shell;
  }
  if (!options.only_reads) return nullptr;
  shell = std::make_shared<KeptShell>();
  shell->as_user = options.as_user;
  return shell;
}

std::string kept_shell_request(const KeptShell& shell, const Command& command, const RunOptions& options,
                               const std::string& end_mark) {
  // The shell reads up to the closing brace before it runs anything, so a lost connection starts no half command.
  std::string request = "{ ";
  if (shell.channel) {
    request += "printf " + shell.token.errors_mark() + " >&2; printf " + shell.token.output_mark() + "; ";
  } else {
    // Input may be secret, and the arguments of a printf that is not built in are visible to all users.
    request += R"sh([ "$(command -v printf)" = printf ] || exit; )sh";
  }
  request += "printf " + printf_format(net::reveal(options.input)) + " 2>/dev/null |";
  for (const std::string& word : command.argv) request += " " + shell_word(word);
  return request + "; printf " + end_mark + "%03d $?; printf " + end_mark + " >&2; }\n";
}

}  // namespace opshost::ssh
