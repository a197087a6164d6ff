"""Habits of bash users. Each is a list of keys, and of what the terminal shows after them."""
PROFILE = """PS1='ready> ' HISTCONTROL=ignoreboth PROMPT_COMMAND='prompts=$((prompts + 1))'
alias greet='echo hello-from-alias'
twice() { echo "$1$1"; }
"""
HISTORY = "echo from-an-earlier-$((6 * 7))\n"
RESIZE = object()
READY = r".*ready> $"

HABITS = {
    "$?": [("false\r", READY), ("echo code=$?\r", r"code=1\n" + READY)],
    "braces": [("echo {a,b}{1..2}\r", r"a1 a2 b1 b2\n" + READY)],
    "&>": [("ls missing &>/dev/null || echo fai''led\r", r"failed\n" + READY)],
    "an alias and a function of the profile": [("greet; twice ab\r", r"hello-from-alias\nabab\n" + READY)],
    "!! and !$": [("echo o''ne\r", READY), ("!! two\r", r"\none two\n" + READY),
                  ("echo !$!$\r", r"\ntwotwo\n" + READY)],
    "Ctrl-R finds an earlier session": [("\x12an-earlier\r", r"from-an-earlier-42\n" + READY)],
    "Tab": [("touch long-file-name\r", READY), ("echo =\x7flong-f\t| tr a-z A-Z\r", r"LONG-FILE-NAME\n" + READY)],
    "arrays and functions stay": [("a=(x y); f() { echo ${a[1]}$1; }\r", READY), ("f z\r", r"yz\n" + READY)],
    "cd - and $_": [("cd /etc; cd /usr\r", READY), ("echo last=$_; cd -\r", r"last=/usr\n/etc\n" + READY)],
    "a job in the background": [("sleep 600 &\r", READY), ("jobs; kill %1; wait\r", r"Running +sleep 600" + READY)],
    "Ctrl-Z and fg": [("sh -c 'echo be\"\"gun; read a; echo got-$a'\r", "begun\n"), ("\x1a", "Stopped" + READY),
                      ("fg\r", "read a"), ("it\r", "got-it" + READY)],
    "Ctrl-C": [("sh -c 'echo be\"\"gun; exec sleep 600'\r", "begun\n"), ("\x03", READY),
               ("echo $?\r", r"130\n" + READY)],
    "tail -f | grep": [("echo ERR''OR >log; tail -f log | grep ERR\r", "ERROR\n"), ("\x03", READY)],
    "rm -i": [("touch gone; rm -i gone\r", r"remove.*\? $"), ("y\r", READY), ("ls gone\r", "No such" + READY)],
    "a here-document": [("tr a-z A-Z <<END\rtext\rEND\r", r"TEXT\n" + READY)],
    "vi": [("vi -n -u NONE -i NONE note\r", "New"), ("ivi-text\x1b:wq\r", "written" + READY),
           ("tr a-z A-Z <note\r", "VI-TEXT" + READY)],
    "a pipe into less": [("seq 1000 | LESSHISTFILE=- less\r", r"\n9\n.*:$"), ("G", "END"), ("q", READY)],
    "sudo -i": [("sudo -i\r", "# $"), ("unset HISTFILE; echo uid=$(id -u)\r", r"uid=0\n.*# $"), ("exit\r", READY)],
    "a new size": [("sh -c 'trap \"stty size; exit\" WINCH; echo be\"\"gun; while sleep 0.1; do :; done'\r", "begun\n"),
                   (RESIZE, r"30 100\n" + READY)],
    "a login shell with its PROMPT_COMMAND": [("shopt -q login_shell && ((prompts > 0)) && echo is$0\r",
                                               r"is-bash\n" + READY)],
}
