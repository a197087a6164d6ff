# shellcheck shell=bash disable=SC1090,SC1091,SC2016,SC2154
# The startup file of bash in `:sh HOST`. It reads the user's files as a login shell does, and then makes the shell report
# its command lines. bash starts in POSIX mode, because only then a login shell reads $ENV instead of those files.
# login.lua sets opshost_mark, and opshost_reports: a file for the reports, or empty for the terminal.
exec 3<&-
unset ENV
set +o posix
shopt -u inherit_errexit 2>/dev/null
[[ ${HISTFILE-} != */.sh_history ]] || HISTFILE=~/.bash_history
# sshd shows the message of the day only if it starts the shell itself.
[[ $opshost_reports || -e ~/.hushlogin ]] || cat /run/motd.dynamic /etc/motd 2>/dev/null
[[ ! -r /etc/profile ]] || . /etc/profile
if [[ -r ~/.bash_profile ]]; then
  . ~/.bash_profile
elif [[ -r ~/.bash_login ]]; then
  . ~/.bash_login
elif [[ -r ~/.profile ]]; then
  . ~/.profile
fi

# Reports the last entry of the history after the letter $1. The backslashes keep the user's aliases out.
function opshost_report {
  \local entry
  entry=$(HISTTIMEFORMAT='' \builtin history 1)
  entry=${entry:0:16000}
  entry=${entry//$'\n'/$'\x1e'}
  entry=$'\e]'$opshost_mark$1${entry//[$'\a\e']/?}$'\a'
  if [[ $opshost_reports ]]; then
    \builtin printf %s "$entry" 2>/dev/null >>"$opshost_reports" || \builtin :
  else
    \builtin printf %s "$entry" >&2
  fi
}

# L: before a line runs. P: at the prompt. A: after a line, for bash before 4.4, which has no PS0.
# The user may have exported these variables to shells that lack the function.
opshost_hook='! declare -F opshost_report >/dev/null || opshost_report'
if ((BASH_VERSINFO[0] * 100 + BASH_VERSINFO[1] >= 404)) && shopt -q promptvars; then
  PS0="\$($opshost_hook L)${PS0-}"
  opshost_hook+=' P'
else
  opshost_hook+=' A'
fi
[[ $(declare -p PROMPT_COMMAND 2>/dev/null) =~ ^declare\ -[a-z]*r ]] || PROMPT_COMMAND+=$'\n'$opshost_hook
unset opshost_hook
