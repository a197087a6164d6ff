#include "host/runtime/base/text/habits.hpp"

#include <algorithm>
#include <vector>

namespace opshost {

namespace {

struct Habit {
  std::vector<std::string_view> words;
  std::string_view instead;
};

std::string_view find_habit(const std::vector<Habit>& habits, std::string_view word) {
  for (const auto& habit : habits) {
    if (std::ranges::contains(habit.words, word)) return habit.instead;
  }
  return {};
}

}  // namespace

std::string_view habit_of_option(std::string_view option) {
  static const std::vector<Habit> habits{
      {{"--dry-run", "--dryrun", "--noop", "--what-if", "--check", "-C", "--diff", "-D"},
       "`opshost plan SCRIPT` shows what a run would change, and changes nothing"},
      {{"--list-tasks", "--list-tags"}, "`opshost describe PROCEDURE` shows its steps"},
      {{"--syntax-check"}, "`opshost check SCRIPT` looks for mistakes without running it"},
      {{"--start-at-task", "--start-at"}, "`opshost resume RUN` continues where a run stopped"},
      {{"--tags", "-t", "--skip-tags"},
       "a procedure runs as a whole; `opshost describe PROCEDURE` shows its parameters"},
      {{"--extra-vars", "-e", "--set", "--var"},
       "parameters are flags after the procedure's name; `opshost describe PROCEDURE` shows them"},
      {{"--inventory-file", "-i"}, "`--inventory FILE` names the hosts of a site"},
      {{"--subset", "-l", "--selector"}, "`--limit HOSTS` selects hosts of the inventory"},
      {{"--forks", "-f"}, "the script sets the number of parallel hosts: `opshost help fan-out`"},
      {{"--become", "-b"}, "`--sudo` works as root on all hosts"},
      {{"--become-user"}, "`--sudo-user USER` works as that user on all hosts"},
      {{"--user", "-u", "--private-key"},
       "the user and the key come from ~/.ssh/config or the inventory; with -i ansible.cfg, also from "
       "ANSIBLE_REMOTE_USER and ANSIBLE_PRIVATE_KEY_FILE"},
      {{"--ask-become-pass", "-K"},
       "set ssh_as_user_password=input in the inventory; with -i ansible.cfg, become_ask_pass or "
       "ANSIBLE_BECOME_ASK_PASS also asks for sudo's password"},
      {{"--ask-pass", "-k"},
       "set ansible_password=input in the inventory; with -i ansible.cfg, ask_pass or ANSIBLE_ASK_PASS also asks "
       "for the login's password"},
      {{"--namespace", "-n", "--context", "--kubeconfig"},
       "the script or the inventory names the cluster: `opshost help k8s.connect`"},
      {{"-y", "--assume-yes", "--auto-approve", "--force"}, "`--yes` answers every confirmation of a procedure"},
      {{"-v", "-vv", "-vvv", "-vvvv", "--verbose"}, "`--verbose` shows more; put it directly after the command"},
      {{"-o", "--output", "--json"}, "`--json` prints JSON; put it directly after the command"},
  };
  return find_habit(habits, option);
}

std::string_view habit_of_command(std::string_view command) {
  static const std::vector<Habit> habits{
      {{"apply", "playbook", "execute", "start", "launch"},
       "`opshost run SCRIPT` runs a procedure, and `opshost plan SCRIPT` shows its changes first"},
      {{"diff", "preview", "dry-run", "dryrun"}, "`opshost plan SCRIPT` shows what a run would change"},
      {{"get", "list", "ls", "ps", "status", "history"},
       "`opshost runs` lists the runs, `opshost scripts` the procedures"},
      {{"log", "logs", "inspect"}, "`opshost show RUN` shows what a run did, `opshost report RUN` writes it as a page"},
      {{"continue", "retry"}, "`opshost resume RUN` continues a run"},
      {{"rollback", "undo", "revert"}, "`opshost resume RUN --rollback` undoes a run"},
      {{"stop", "cancel", "kill"}, "Ctrl-C stops a run, and `opshost abandon RUN --reason TEXT` abandons one"},
      {{"init", "create", "generate", "scaffold"}, "`opshost new NAME` creates a starter procedure"},
      {{"explain", "doc", "docs", "module"}, "`opshost help NAME` explains modules, functions and errors"},
      {{"validate", "lint"}, "`opshost check SCRIPT` looks for mistakes without running it"},
      {{"shell", "console"}, "`opshost repl` runs Lua interactively"},
      {{"exec", "ssh", "adhoc"}, "`opshost eval LUA` runs one line; `opshost help one-liners` has examples"},
  };
  return find_habit(habits, command);
}

}  // namespace opshost
