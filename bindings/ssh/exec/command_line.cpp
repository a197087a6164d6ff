#include "bindings/ssh/exec/command_line.hpp"

#include <openssl/rand.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "bindings/common/stdout_file.hpp"
#include "bindings/ssh/exec/secret_variables.hpp"
#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/error.hpp"

namespace opshost::ssh {

namespace {

bool is_variable_name(std::string_view name) {
  return !name.empty() && std::isdigit(static_cast<unsigned char>(name.front())) == 0 &&
         std::all_of(name.begin(), name.end(), [](char letter) {
           return letter == '_' || std::isalnum(static_cast<unsigned char>(letter)) != 0;
         });
}

bool has_nul(std::string_view text) { return text.contains('\0'); }

[[noreturn]] void refuse(const std::string& what) { throw Error("usage.argument", what); }

/// Variables and the words of the command, started with exec. A shell that waits for the command (dash does) would turn
/// the signal that ends it into an exit code.
std::string simple_command(const Command& command, const RunOptions& options, const CommandToken& token) {
  std::string line = script_for_secret_variables(options) + token.assignment();
  for (const auto& [name, value] : options.env) {
    if (!net::is_secret(value)) line += " " + name + "=" + shell_word(net::reveal(value));
  }
  line += " exec";
  for (const std::string& word : command.argv) line += " " + shell_word(word);
  return line;
}

std::string in_directory(const RunOptions& options, const CommandToken& token, const std::string& line) {
  if (!options.cwd) return line;
  return "cd -- " + shell_word(*options.cwd) + " || { echo " + token.no_directory() + " >&2; exit 125; }; " + line;
}

void check_length(const std::string& line) {
  if (line.size() <= kLongestLine) return;
  refuse("the command is " + format_size(Size{line.size()}) + " with its environment and wrapper, and only " +
         format_size(Size{kLongestLine}) + " can be sent: pass large data through stdin or in a file");
}

/// Quotes a word without line breaks, so that sh, csh and fish all read the same. In single quotes csh still expands
/// "!", and fish the backslash.
std::string word_for_any_shell(std::string_view word) {
  std::string text;
  bool in_quotes = false;
  for (const char letter : word) {
    const bool is_escaped = letter == '\'' || letter == '\\' || letter == '!';
    if (is_escaped == in_quotes) text += '\'';
    in_quotes = !is_escaped;
    if (is_escaped) text += '\\';
    text += letter;
  }
  return word.empty() ? "''" : in_quotes ? text + "'" : text;
}

/// For a script that is too long with a second level of quotes. csh and fish refuse the first command, and with it the
/// whole line. So the result has to be one line: they would run a further one. All line breaks of a script are inside
/// single quotes.
std::string for_posix_shell(const std::string& script) {
  std::string line = R"sh(: ${0+}; opshost_n=$(printf '\n.'); opshost_n=${opshost_n%.}; )sh";
  for (const char letter : script) line += letter == '\n' ? R"('"$opshost_n"')" : std::string(1, letter);
  return line;
}

/// Has /bin/sh run the script, whatever the login shell is.
std::string for_login_shell(const std::string& script) {
  // No quoting of a line break works in all shells. So each line is an argument, and "$*" joins them with the last
  // character of the default IFS.
  std::string line = "exec /bin/sh -c";
  if (script.contains('\n')) line += R"( 'IFS=${IFS#??}; set -- "$*"; unset IFS; eval "$1"' /bin/sh)";
  for (std::size_t at = 0; at <= script.size();) {
    const std::size_t end = std::min(script.find('\n', at), script.size());
    line += " " + word_for_any_shell(std::string_view(script).substr(at, end - at));
    at = end + 1;
  }
  if (line.size() <= kLongestLine) return line;
  line = for_posix_shell(script);
  check_length(line);
  return line;
}

/// Gives the script a controlling terminal, which is what requiretty of sudo demands. Unlike with a terminal from sshd,
/// stdin, stdout and stderr stay separate and binary. Without script(1), sudo refuses again.
///
/// Trap: before util-linux 2.25 (CentOS 7), script exits with 0 as soon as its own input ends, while the command still
/// runs. So its input is a pipe that it also holds open for writing.
std::string with_terminal(const std::string& script, const CommandToken& token) {
  return "opshost_script=" + shell_word(script) + "; command -v script >/dev/null || eval \"$opshost_script\"; " +
         "exec 7<&0 8>&1 9>&2; : | " + token.assignment() +
         " SHELL=/bin/sh exec script -qec \"exec <&7 >&8 2>&9 7<&- 8>&- 9>&-; $opshost_script\" /dev/null "
         "<>/dev/fd/0 >/dev/null";
}

/// The command reports its own start before it reads stdin. Only then is stdin sent: earlier, sudo would take a line of
/// it for a password.
std::string marks_after_sudo(const CommandToken& token) {
  return "echo " + token.began() + " >&2; printf " + token.output_mark() + "; ";
}

// In the following lines, $1 is the script and $2 the user.

/// su keeps the login's variables, such as a PATH without sbin, so they are reset as sudo does. Its prompt has to be
/// English. After the user's name, -c goes to the shell, and su keeps the command in its session.
constexpr std::string_view kSu =
    R"sh( PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin USER="$2" LOGNAME="$2" )sh"
    R"sh(TERM="${TERM-dumb}" LANG="${LANG-C}" LC_MESSAGES=C )sh";

/// doas reads a password only from a terminal, and discards what was typed before its prompt. So this line reads the
/// password from stdin, and script(1) of util-linux provides a terminal for the prompt alone: the command gets the
/// channel's own streams (7 to 9) and a session without a terminal. Descriptor 5 is a pipe to type into. Each further
/// prompt gets an empty line. A printf that is not built in would show the password to all users.
std::string doas_with_password(const std::string& doas, const CommandToken& token) {
  return R"sh(if script -V >/dev/null 2>&1 && [ "$(command -v printf)" = printf ]; then printf )sh" +
         token.password_wanted() +
         R"sh( >&2; IFS= read -r opshost_answer || exit; exec 7<&0 8>&1 9>&2; )sh"
         R"sh(exit "$(: | { exec 5<>/dev/fd/0; { )sh" +
         token.assignment() + R"sh( opshost_script=$1 opshost_user=$2 SHELL=/bin/sh script -qec ')sh" + doas +
         R"sh( -u "$opshost_user" /bin/sh -c )sh"
         R"sh("exec setsid /bin/sh -c \"\$0\"" "$opshost_script" <&7 >&8 2>&9 7<&- 8>&- 9>&-; exit' )sh"
         R"sh(/dev/null <&5 3>&- 5<&-; echo $? >&3; } | )sh"
         R"sh(while [ -n "$(dd bs=4096 count=1 2>/dev/null | od -An)" ]; do )sh"
         R"sh(printf '%s\n' "$opshost_answer" >&5; opshost_answer=; done; } 3>&1)"; fi; )sh";
}

/// Sets $1 and $2 for a method that starts the user's login shell, which may be csh or fish, and $3 to a line for that
/// shell. `sudo -i` lets the shell expand "$" and drops line breaks, so the script travels as a format of printf. On
/// the way to the host "~" stands for its backslash, which each level of quotes would multiply.
std::string arguments_for_login(const std::string& script, const std::string& user) {
  std::string format;
  for (const char letter : script) {
    const auto code = static_cast<unsigned char>(letter);
    if (code >= ' ' && code < '~' && std::string_view(R"($'"`\!%)").find(letter) == std::string_view::npos) {
      format += letter;
      continue;
    }
    format += '~';
    for (const unsigned shift : {6U, 3U, 0U}) format += static_cast<char>('0' + ((code >> shift) & 7U));
  }
  return R"sh(set -- "$(printf %s ')sh" + format + R"sh(' | tr '~' '\\')"; set -- "eval \"\`printf '$1'\`\"" )sh" +
         shell_word(user) + R"sh( "exec /bin/sh -c 'eval \"\$(printf \"\$1\")\"' /bin/sh '$1'"; )sh";
}

/// A rule in sudoers may allow su only with fixed arguments. The user's shell then reads $3 from its stdin, and the
/// rest of stdin follows. cat runs in the background, so that the line ends with the command.
std::string sudo_su_line(const RunOptions& options, const CommandToken& token, const UserSwitch& how) {
  const SuForm form = how.su_form(*options.as_user);
  const std::string asks = " -S -p " + token.password_wanted() + " ";
  if (!form.reads_stdin) return token.assignment() + " exec " + how.sudo + asks + how.su + R"( "$2" -c "$3")";
  if (options.pty) {
    throw Error("ssh.as_user", "cannot become " + *options.as_user + " with a terminal: sudo has refused `" + how.su +
                                   " USER -c COMMAND`; omit `pty`, or allow that command in sudoers");
  }
  return std::string("exec 3<&0; { { ") + (form.has_password ? "head -n 1; " : "") +
         R"(printf '%s\n' "$3"; exec cat; } <&3 3<&- 2>/dev/null & } | )" + (how.is_login ? "LC_ALL=C " : "") +
         token.assignment() + " exec " + how.sudo + (form.has_password ? " -k" + asks : " -n ") + how.su +
         (form.names_user ? R"( "$2")" : "") + " 3<&-";
}

std::string switching_line(const RunOptions& options, const CommandToken& token, const UserSwitch& how) {
  const std::string start = token.assignment() + " exec ";
  const std::string mark = "printf " + token.prompt_may_follow() + " >&2; ";
  if (how.is_sudo_su()) return sudo_su_line(options, token, how);
  if (!how.sudo.empty())
    return start + how.sudo + " -S -p " + token.password_wanted() + R"( -u "$2" -- /bin/sh -c "$1")";
  if (!how.su.empty() && how.is_login) return mark + "LC_ALL=C " + start + how.su + R"( -- "$2" -c "$3")";
  if (!how.su.empty()) {
    return mark + start + "env -i " + token.assignment() + std::string(kSu) + how.su +
           R"( -s /bin/sh -- "$2" -c "unset LC_MESSAGES; $1")";
  }
  if (options.pty) return mark + start + how.doas + R"( -u "$2" /bin/sh -c "$1")";
  return (how.has_password ? doas_with_password(how.doas, token) : "") + start + how.doas +
         R"( -n -u "$2" /bin/sh -c "$1")";
}

}  // namespace

std::string random_token() {
  std::array<unsigned char, 12> bytes{};
  // Unlike getrandom, this works before Linux 3.17, too.
  if (RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1) {
    throw Error("ssh.system", "the operating system has no random bytes");
  }
  return to_hex(std::string(bytes.begin(), bytes.end()));
}

void check_command(const Command& command, const RunOptions& options) {
  if (command.argv.empty() || command.argv.front().empty()) {
    refuse("the command is empty: give a program, as in {\"uname\", \"-a\"}");
  }
  for (std::size_t i = 0; i < command.argv.size(); ++i) {
    if (has_nul(command.argv[i])) {
      refuse("word " + std::to_string(i + 1) + " of the command has a NUL byte, which cannot be passed to a program");
    }
  }
  for (const auto& [name, value] : options.env) {
    if (!is_variable_name(name)) refuse("env: " + describe(Value(name)) + " is not a valid variable name");
    if (has_nul(net::reveal(value))) refuse("env." + name + " has a NUL byte, which cannot be passed to a program");
    if (options.pty && net::is_secret(value))
      refuse("env." + name + " is a secret, which a terminal would echo; omit `pty`");
  }
  const auto* is_tracked = options.tracked ? std::get_if<bool>(&*options.tracked) : nullptr;
  if (options.tracked && (is_tracked == nullptr || *is_tracked)) {
    const std::string why = "a tracked command writes to files on the host, and cannot have ";
    if (options.pty) refuse(why + "a terminal; omit `pty` or `tracked`");
    if (options.stdout_file) refuse(why + "a `stdout_file`; omit one of the two options");
  }
  place::check_stdout_file(options.stdout_file, options.accept, options.pty);
  if (options.cwd && (options.cwd->empty() || has_nul(*options.cwd))) {
    refuse("cwd is " + describe(Value(*options.cwd)) + ", which is not a valid path");
  }
  if (options.as_user && (options.as_user->empty() || options.as_user->starts_with('-') || has_nul(*options.as_user))) {
    refuse("as_user is " + describe(Value(*options.as_user)) + ", which is not a valid user name");
  }
}

std::string command_line(const Command& command, const RunOptions& options, const CommandToken& token,
                         const UserSwitch& how) {
  const std::string line = in_directory(options, token, simple_command(command, options, token));
  // stderr first: if both streams are one, its mark is skipped with the rest of the login's output.
  if (!options.as_user)
    return for_login_shell("printf " + token.errors_mark() + " >&2; printf " + token.output_mark() + "; " + line);
  const std::string script = marks_after_sudo(token) + line;
  const std::string arguments = how.is_login || how.is_sudo_su()
                                    ? arguments_for_login(script, *options.as_user)
                                    : "set -- " + shell_word(script) + " " + shell_word(*options.as_user) + "; ";
  // The host compares the names: ssh_config may choose the login, and may not have been read yet.
  const std::string whole = arguments + R"sh([ "$(id -un 2>/dev/null)" != "$2" ] || )sh" + token.assignment() +
                            R"( exec /bin/sh -c "$1"; )" + switching_line(options, token, how);
  return for_login_shell(how.sudo_needs_terminal && !options.pty ? with_terminal(whole, token) : whole);
}

std::string bare_sudo_line(const Command& command, const RunOptions& options, const CommandToken& token,
                           const UserSwitch& how) {
  std::string words;
  for (const std::string& word : command.argv) words += " " + shell_word(word);
  const std::string sudo = how.sudo + " -n -u " + shell_word(*options.as_user);
  // `sudo -l` reports whether sudo would allow the program. So a refusal cannot be mistaken for the program's own
  // answer.
  const std::string line = sudo + " -l --" + words + " >/dev/null || exit 1; " + marks_after_sudo(token) +
                           token.assignment() + " exec " + sudo + " --" + words;
  return for_login_shell(how.sudo_needs_terminal && !options.pty ? with_terminal(line, token) : line);
}

// Finds the processes of a command: those with the token in their environment, and all others in their sessions. If no
// process has the token, something has cleared the environment (sudo, env -i). Then it guesses: processes of this
// connection without another command's token.
std::string kill_script(const CommandToken& token, Duration grace, bool guesses) {
  const auto tenths = std::chrono::duration_cast<std::chrono::milliseconds>(grace).count() / 100;
  return "token='" + token.pattern() + "' any='" + CommandToken::any_pattern() + "' tenths=" + std::to_string(tenths) +
         " guesses=" + (guesses ? "yes" : "") +
         R"sh(
[ -r /proc/self/environ ] || { echo 'its processes: this system has no /proc to find them in'; exit 0; }
# Pid, parent and session of all processes. Without cat, sed would stop at a process that ends while it is read.
table() {
  cat /proc/[0-9]*/stat 2>/dev/null | sed -n 's/^\([0-9]*\) (.*) [^ZX] \([0-9]*\) [0-9]* \([0-9]*\) .*/\1 \2 \3/p'
}
marked() { echo $(grep -ls -e "$1" /proc/[0-9]*/environ /proc/[0-9]*/cmdline 2>/dev/null | sed 's|^/proc/||; s|/.*||'); }
has() { case " $1 " in *" $2 "*) ;; *) return 1 ;; esac; }
all=$(table)
each() { echo "$all" | while read -r p parent s; do if "$@"; then echo "$s"; fi; done; }
is_marked() { has "$mine" "$p"; }
is_me() { [ "$p" = $$ ]; }
is_unmarked() {
  [ "$p" = "$s" ] && [ "$parent" = "$server" ] && [ "$s" != "$me" ] && ! has "$others" "$p" || return 1
  case $(cat "/proc/$p/comm" 2>/dev/null) in sshd* | sftp-server) return 1 ;; esac
}
mine=$(marked "$token")
sessions=$(each is_marked)
if [ -z "$mine" ] && [ -n "$guesses" ]; then
  others=$(marked "$any")
  me=$(each is_me)
  server=$(echo "$all" | while read -r p parent s; do [ "$p" != "$me" ] || echo "$parent"; done)
  sessions=$(each is_unmarked)
  set -- $sessions
  [ $# = 1 ] || sessions=
fi
sessions=$(echo $sessions)
pids() {
  mine=$(marked "$token")
  table | while read -r p parent s; do if has "$mine" "$p" || has "$sessions" "$s"; then echo "$p"; fi; done
}
hit() { for p in $(pids); do kill -s "$1" "-$p" 2>/dev/null; kill -s "$1" "$p" 2>/dev/null; done; }
gone() { n=0; while [ -n "$(pids)" ]; do [ $n -lt "$1" ] || return 1; n=$((n + 1)); sleep 0.1; done; }
[ -n "$(pids)" ] || { echo nothing; exit 0; }
hit TERM
gone "$tenths" || { hit KILL; gone 20; }
for p in $(pids); do echo "pid $p ($(cat "/proc/$p/comm"))"; done
)sh";
}

}  // namespace opshost::ssh
