#include "host/runtime/base/shell_command.hpp"

#include <algorithm>
#include <initializer_list>
#include <string_view>

namespace opshost {

namespace {

/// Where /bin/sh is another shell, bash would silently give these lines other results, even with --posix: `echo` with
/// a backslash, the order of a glob and the length of a text in a locale, and variables that are special only to bash.
/// LC_ALL is not exported, so programs keep their locale. SECONDS=0 is the usual stopwatch of bash.
constexpr std::string_view kLikeSh = R"sh(unset opshost_start
if ! [ /bin/sh -ef "$BASH" ]; then
echo() { case ${1-}:$* in -e:*) ;; *\\*) /bin/sh -c "echo \"\$@\"" sh "$@"; return ;; esac; builtin echo "$@"; }
[ -n "${LC_ALL+set}" ] || LC_ALL=C
for opshost_name in GROUPS RANDOM SECONDS; do
case $BASH_EXECUTION_STRING in *$opshost_name=[!0]*) unset $opshost_name ;; esac
done
fi
)sh";

/// Checks each pipeline before the next command starts, so that `dump | gzip >new && mv new old` keeps the old file.
/// pipefail would instead flip `if x | grep -q y` whenever x gets SIGPIPE (141).
///
/// The trap passes $_ last, which keeps its value. The exit code is not the command's, which `accept` might allow. The
/// shells around a subshell ignore its exit code, so they get a signal: a trap would run only after the command that
/// uses the subshell's output. A subshell that has outlived the line is left alone, and its pids may be reused.
constexpr std::string_view kPipelineCheck = R"sh(opshost_level=0 opshost_shells=$$
opshost_trap="{ opshost_check \"\${PIPESTATUS[@]}\" \"\$_\"; } 2>/dev/null || opshost_fail"
opshost_check() {
[ $BASH_SUBSHELL = $opshost_level ] || {
opshost_level=$BASH_SUBSHELL opshost_shells="$opshost_shells ${BASHPID-}"; trap "$opshost_trap" EXIT; }
[ $# -gt 2 ] && [ "${@: -2:1}" = 0 ] && ! [[ -o pipefail ]] || return 0
opshost_codes=
while [ $# -gt 1 ]; do opshost_codes="$opshost_codes $1"; shift; done
case ${opshost_codes// 141} in *[1-9]*) return 1 ;; esac
}
opshost_fail() {
[ $BASH_SUBSHELL = 0 ] || grep -qs opshost_start /proc/$$/cmdline || return 0
trap - DEBUG RETURN
builtin echo "opshost: a command in a pipeline failed (exit codes$opshost_codes), so the line was ended." \
"To allow that, write { COMMAND || true; } | ..." >&2
[ $BASH_SUBSHELL = 0 ] || { trap - EXIT; kill -s USR1 $opshost_shells; }
exit 125
}
set -T; trap "$opshost_trap" DEBUG RETURN
)sh";

bool has_any(const std::string& line, std::initializer_list<std::string_view> parts) {
  return std::ranges::any_of(parts, [&line](std::string_view part) { return line.find(part) != std::string::npos; });
}

/// For /bin/sh, with the line in $2. BusyBox has no PIPESTATUS, but pipefail. That is safe only if the line does not
/// test an exit code, or if a failure ends it.
std::string without_bash(const std::string& line, bool is_checked) {
  const std::string usual = R"sh(exec /bin/sh -c "$2")sh";
  const bool is_chain = has_any(line, {"&&"});
  const bool tests_codes = has_any(line, {"||", "$?", "! ", "if ", "while ", "until ", "set "});
  if (!is_checked || tests_codes || (is_chain && has_any(line, {";", "\n"}))) return usual;
  const std::string checked = "(set -o pipefail) 2>/dev/null || " + usual + R"sh(; /bin/sh -o pipefail -c "$2")sh";
  // In a chain, SIGPIPE has skipped the rest.
  return is_chain ? checked : checked + "; code=$?; [ $code = 141 ] || exit $code";
}

}  // namespace

std::vector<std::string> shell_argv(const std::string& line, Pipelines pipelines) {
  if (line.empty()) return {"/bin/sh", "-c", line};  // such a Command is shown by its argv
  // A line that reads PIPESTATUS handles the failures itself.
  const bool is_checked = pipelines == Pipelines::checked && has_any(line, {"|"}) && !has_any(line, {"PIPESTATUS"});
  // --posix keeps `set -e` in $(...), and ends the line after a failed `.`. Before bash 5.1 it forbids <(...).
  const std::string mode = has_any(line, {"<(", ">("}) ? "-O expand_aliases" : "--posix";
  // `exit` gives the last pipeline its check, also if the line has its own EXIT trap. The braces turn an unfinished
  // here-document, which would take that word as text, into a syntax error.
  const std::string text = is_checked ? "{ :; $2\n}; exit" : "$2";
  const std::string launcher =
      "for opshost_bash in /bin/bash bash; do command -v $opshost_bash >/dev/null && "
      "opshost_start=$1 exec $opshost_bash --norc " +
      mode + R"sh( -c "eval \"\$opshost_start\"; )sh" + text + R"sh(" "$0"; done; )sh" + without_bash(line, is_checked);
  return {"/bin/sh", "-c", launcher, "/bin/sh", std::string(kLikeSh).append(is_checked ? kPipelineCheck : ""), line};
}

}  // namespace opshost
