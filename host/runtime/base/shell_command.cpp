#include "host/runtime/base/shell_command.hpp"

#include <algorithm>
#include <initializer_list>
#include <string_view>

#include "host/runtime/base/error.hpp"

namespace opshost {

namespace {

/// Where /bin/sh is another shell, bash would silently give these lines other results, even with --posix: `echo` with
/// a backslash, the order of a glob, `.*`, the length of a text in a locale, and variables that are special only to
/// bash. LC_ALL is not exported, so programs keep their locale. SECONDS=0 is the usual stopwatch of bash.
constexpr std::string_view kLikeSh = R"sh(unset opshost_start
if ! [ /bin/sh -ef "$BASH" ]; then
echo() { case ${1-}:$* in -e:*) ;; *\\*) /bin/sh -c "echo \"\$@\"" sh "$@"; return ;; esac; builtin echo "$@"; }
case ${LC_ALL+LC_ALL}$BASH_EXECUTION_STRING in *LC_ALL*) ;; *) LC_ALL=C ;; esac
shopt -u globskipdots 2>/dev/null
for opshost_name in GROUPS RANDOM SECONDS; do
case $BASH_EXECUTION_STRING in *$opshost_name=[!0]*) unset $opshost_name ;; esac
done
fi
)sh";

/// Checks each pipeline before the next command starts, so that `dump | gzip >new && mv new old` keeps the old file.
/// pipefail would instead flip `if x | grep -q y` whenever x gets SIGPIPE (141).
///
/// The traps pass $_ last, which keeps its value. Only DEBUG hides the trace of `set -x`: it also fires inside the
/// others, where that would hide the message. The exit code is not the command's, which `accept` might allow. The
/// shells around a subshell ignore its exit code, so they get a signal: a trap would run only after the command that
/// uses the subshell's output. A subshell that has outlived the line is left alone, and its pids may be reused.
constexpr std::string_view kPipelineCheck = R"sh(opshost_level=0 opshost_shells=$$
opshost_call="opshost_check \"\${PIPESTATUS[@]}\" \"\$_\""
opshost_check() {
[ $BASH_SUBSHELL = $opshost_level ] || {
opshost_level=$BASH_SUBSHELL opshost_shells="$opshost_shells ${BASHPID-}"; trap "$opshost_call || opshost_fail" EXIT; }
[ $# -gt 2 ] && [ "${@: -2:1}" = 0 ] && ! [[ -o pipefail ]] || return 0
opshost_codes=
while [ $# -gt 1 ]; do opshost_codes="$opshost_codes $1"; shift; done
case ${opshost_codes// 141} in *[1-9]*) return 1 ;; esac
}
opshost_fail() {
[ $BASH_SUBSHELL = 0 ] || grep -qs opshost_start /proc/$$/cmdline || return 0
trap - DEBUG RETURN
builtin echo "opshost: a command in a pipeline failed (exit codes$opshost_codes), so opshost ended the line." \
"To allow that, write { COMMAND || true; } | ..." >&2
[ $BASH_SUBSHELL = 0 ] || { trap - EXIT; kill -s USR1 $opshost_shells; }
exit 125
}
set -T; trap "$opshost_call || opshost_fail" RETURN; trap "{ $opshost_call; } 2>/dev/null || opshost_fail" DEBUG
)sh";

bool has_any(const std::string& line, std::initializer_list<std::string_view> parts) {
  return std::ranges::any_of(parts, [&line](std::string_view part) { return line.contains(part); });
}

/// The line without its quoted and escaped text, except for double quotes that contain a command.
std::string syntax_of(const std::string& line) {
  std::string syntax;
  for (std::size_t at = 0; at < line.size(); ++at) {
    const char first = line[at];
    if (first == '\\') {
      ++at;
    } else if (first == '\'' || first == '"') {
      const std::size_t begin = at++;
      while (at < line.size() && line[at] != first) at += first == '"' && line[at] == '\\' ? 2U : 1U;
      const std::string quoted = line.substr(begin, at - begin);
      if (first == '"' && has_any(quoted, {"$(", "`", "$?"})) syntax += quoted;
    } else {
      syntax += first;
    }
  }
  return syntax;
}

/// True for `a | b &`. No shell reports the exit codes of its earlier commands.
bool has_background_pipeline(const std::string& syntax) {
  std::vector<bool> in_pipeline{false};  // for each open bracket
  const std::string text = " " + syntax + " ";
  for (std::size_t at = 1; at + 1 < text.size(); ++at) {
    const char letter = text[at];
    const bool is_doubled = (letter == '|' || letter == '&') && text[at + 1] == letter;
    const bool is_redirection = text[at - 1] == '>' || text[at - 1] == '<' || text[at + 1] == '>';
    if (is_doubled || letter == ';' || letter == '\n') {
      in_pipeline.back() = false;
      at += is_doubled ? 1U : 0U;
    } else if (letter == '|') {
      in_pipeline.back() = true;
      at = std::min(text.find_first_not_of("& \n", at + 1), text.size()) - 1;
    } else if (letter == '&' && !is_redirection && in_pipeline.back()) {
      return true;
    } else if (letter == '(' || letter == '{') {
      in_pipeline.push_back(false);
    } else if ((letter == ')' || letter == '}') && in_pipeline.size() > 1) {
      in_pipeline.pop_back();
    }
  }
  return false;
}

/// For /bin/sh, with the line in $2. BusyBox has no PIPESTATUS, but pipefail. That is safe only if the line does not
/// test an exit code, or if a failure ends it.
std::string without_bash(const std::string& syntax, bool is_checked) {
  std::string usual = R"sh(exec /bin/sh -c "$2")sh";
  const bool is_chain = has_any(syntax, {"&&"});
  const bool tests_codes = has_any(syntax, {"||", "$?", "! ", "if ", "while ", "until "});
  const std::size_t next_statement = syntax.find_first_of(";\n", syntax.find("&&"));
  const bool continues_after_chain = syntax.find_first_not_of("; \n", next_statement) != std::string::npos;
  if (!is_checked || tests_codes || continues_after_chain) return usual;
  const std::string checked = "(set -o pipefail) 2>/dev/null || " + usual + R"sh(; /bin/sh -o pipefail -c "$2")sh";
  // In a chain, or after `set -e`, SIGPIPE has skipped the rest.
  return is_chain || has_any(syntax, {"set "}) ? checked : checked + "; code=$?; [ $code = 141 ] || exit $code";
}

}  // namespace

std::vector<std::string> shell_argv(const std::string& line, Pipelines pipelines) {
  if (line.empty()) return {"/bin/sh", "-c", line};  // such a Command is shown by its argv
  // A line that reads PIPESTATUS handles the failures itself.
  const bool is_checked = pipelines == Pipelines::checked && has_any(line, {"|"}) && !has_any(line, {"PIPESTATUS"});
  const std::string syntax = is_checked ? syntax_of(line) : "";
  if (has_any(syntax, {"wait"}) && !has_any(syntax, {"pipefail"}) && has_background_pipeline(syntax)) {
    throw Error("usage.argument",
                "the line waits for a pipeline in the background, whose first commands could fail unnoticed; put the "
                "pipeline into braces: { A | B; } &");
  }
  // --posix keeps `set -e` in $(...), and ends the line after a failed `.`. Before bash 5.1 it forbids <(...).
  const std::string mode = has_any(line, {"<(", ">("}) ? "-O expand_aliases" : "--posix";
  // `exit` gives the last pipeline its check, also if the line has its own EXIT trap. The braces turn an unfinished
  // here-document, which would take that word as text, into a syntax error.
  const std::string text = is_checked ? "{ :; $2\n}; exit" : "$2";
  const std::string launcher =
      "for opshost_bash in /bin/bash bash; do command -v $opshost_bash >/dev/null && "
      "opshost_start=$1 exec $opshost_bash --norc " +
      mode + R"sh( -c "eval \"\$opshost_start\"; )sh" + text + R"sh(" "$0"; done; )sh" +
      without_bash(syntax, is_checked);
  return {"/bin/sh", "-c", launcher, "/bin/sh", std::string(kLikeSh).append(is_checked ? kPipelineCheck : ""), line};
}

}  // namespace opshost
