#pragma once
// The scripts that make a shell ask `opshost completion words WORD...`. Its answer is described at Offers::text().
#include <string_view>

namespace opshost::cli {

inline constexpr std::string_view kBashCompletion =
    R"bash(# Completion of opshost for bash. Load it: source <(opshost completion bash)
_opshost() {
  local words=() line=${COMP_LINE:0:COMP_POINT} rest word current replaced option value i
  line=${line#*"${COMP_WORDS[0]}"}
  # bash also parts words at "=", ":" and "@". For opshost only a blank ends a word.
  for ((i = 1; i <= COMP_CWORD; i++)); do
    rest=${line#"${line%%[![:blank:]]*}"}
    ((i < COMP_CWORD)) && word=${COMP_WORDS[i]} || word=$rest
    if ((i > 1)) && [[ $rest == "$line" ]]; then
      words[${#words[@]} - 1]+=$word
    else
      words+=("$word")
    fi
    line=${rest#"$word"}
  done
  current=${words[${#words[@]} - 1]}
  # bash replaces only what stands behind the last of its marks, and a "@" with what follows it.
  replaced=${current##*[" ${COMP_WORDBREAKS//@}"]}
  [[ $COMP_WORDBREAKS != *@* || $replaced != *@* ]] || replaced=@${replaced##*@}
  word=${current%"$replaced"}
  [[ $current != --*=* ]] || option=${current%%=*}=
  compopt -o nosort 2>/dev/null
  COMPREPLY=()
  while IFS=$'\t' read -r value _; do
    case $value in
      :files) value=$(compgen -f -- "${current#"$option"}") ;;
      :folders) value=$(compgen -d -- "${current#"$option"}") ;;
      :scripts) value=$(compgen -f -X '!*.lua' -- "$current"; compgen -d -- "$current") ;;
      *) COMPREPLY+=("${value#"$word"}"); continue ;;
    esac
    compopt -o filenames
    while read -r rest; do
      [[ -z $rest ]] || rest=$option$rest COMPREPLY+=("${rest#"$word"}")
    done <<<"$value"
  done < <("${COMP_WORDS[0]/#\~/$HOME}" completion words "${words[@]}" 2>/dev/null)
}
complete -F _opshost opshost
)bash";

inline constexpr std::string_view kZshCompletion = R"zsh(#compdef opshost
# Completion of opshost for zsh. Load it: source <(opshost completion zsh)
_opshost() {
  local line value
  local -a candidates
  for line in ${(f)"$(${~words[1]} completion words "${(@Q)words[2,CURRENT]}" 2>/dev/null)"}; do
    value=${line%%$'\t'*}
    [[ $value == :* && $PREFIX == --*=* ]] && compset -P 1 '*='
    case $value in
      :files) _files ;;
      :folders) _files -/ ;;
      :scripts) _files -g '*.lua' ;;
      *) candidates+=("${value//:/\\:}:${line#*$'\t'}") ;;
    esac
  done
  (( $#candidates )) && _describe -V opshost candidates
}
if [[ $funcstack[1] == _opshost ]]; then
  _opshost "$@" # the first call of a file in site-functions, which defines the function
else
  (( $+functions[compdef] )) || { autoload -Uz compinit && compinit }
  compdef _opshost opshost
fi
)zsh";

inline constexpr std::string_view kFishCompletion =
    R"fish(# Completion of opshost for fish. Load it: opshost completion fish | source
function __opshost_candidates
  set -l words (commandline -opc)
  set -l word (commandline -ct)
  set -l program $words[1]
  set -e words[1]
  set -l option (string match -r '^--[^=]*=' -- $word)
  set -l path (string replace -r '^--[^=]*=' '' -- $word)
  for line in ($program completion words $words "$word" 2>/dev/null)
    switch $line
      case ':files*'
        printf "$option%s\n" (__fish_complete_path "$path")
      case ':folders*'
        printf "$option%s\n" (__fish_complete_directories "$path")
      case ':scripts*'
        __fish_complete_suffix .lua
      case '*'
        echo $line
    end
  end
end
complete -c opshost -f -k -a '(__opshost_candidates)'
)fish";

}  // namespace opshost::cli
