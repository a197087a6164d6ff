#!/usr/bin/env bash
# The prompt as a person sees it: whole screens, wide and narrow, while typing, pasting and resizing.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/screen.sh"
export OPSHOST_STATE=$PWD/state

# shellcheck disable=SC2016 # the backquotes are part of what opshost says
GREETING='opshost; `help` explains, Tab completes, Ctrl-C stops a line, Ctrl-D ends'

open_screen 80 24 repl
enters 'for i = 1, 2 do'
enters 'if i > 1 then'
enters 'print("i is " .. i)'
enters end
enters end
shows "lines are indented, and a block runs when it is complete" <<END
$GREETING
> for i = 1, 2 do
>>   if i > 1 then
>>     print("i is " .. i)
>>   end
>> end
i is 2
>
END
keys C-l Up
shows "they come back as one entry" <<END
> for i = 1, 2 do
>>   if i > 1 then
>>     print("i is " .. i)
>>   end
>> end
END
keys Up Up C-a C-k
types '    print(i * 1000)'
keys Enter
sees 2000
prompts
keys C-l
types 'local.read({"true"}, {o'
keys Tab
shows "an option that begins so" <<'END'
> local.read({"true"}, {on_line
END
keys C-u
types 'x = local.ch'
keys Tab Tab
shows "several names, with what they are" <<'END'
> x = local.ch
checksum  Compute the checksum of a file
chmod     Set the permissions of a path
> x = local.ch
END
keys C-u C-l
types 'local.exists('
keys Tab
shows "what a function takes" <<'END'
> local.exists(
local.exists(path) -> FileInfo?
Read the status of a path that may not exist.
> local.exists(
END
mkdir -p folder/inner
echo x >folder/file.txt
keys C-u C-l
types 'local.read_file("folder/'
completes inner/
shows "files" <<'END'
> local.read_file("folder/
file.txt  inner/
> local.read_file("folder/
END
keys C-u C-l
enters '!echo it has the terminal | tr a-z A-Z; cat'
sees 'IT HAS THE TERMINAL'
types 'to the program'
keys Enter
sees $'to the program\nto the program'
keys C-c
shows "Ctrl-C ends the program of a shell line alone" <<'END'
> !echo it has the terminal | tr a-z A-Z; cat
IT HAS THE TERMINAL
to the program
to the program
^C
>
END

# Typed and cut at any width: the text is the same, and nothing of the old rows stays.
keys C-l
types 'names = {"上海一号主机", "web-2", "web-3"} -- 主机'
shows "wide characters take two columns" <<'END'
> names = {"上海一号主机", "web-2", "web-3"} -- 主机
END
resizes 24 24
shows "a narrower terminal while typing" <<'END'
> names = {"上海一号主机
", "web-2", "web-3"} --
主机
END
keys C-a C-k
types 'x'
shows "all of it is gone" <<'END'
> x
END
resizes 200 24
keys Enter
sees 'there is no variable "x"'

for i in {1..100}; do echo "line$i = $i"; done >lines.txt
echo 'line1 + line100' >>lines.txt
open_screen 40 10 repl
prompts
pastes lines.txt
shows "a long text that is pasted waits for Enter; its end is in sight" <<'END'
>> line92 = 92
>> line93 = 93
>> line94 = 94
>> line95 = 95
>> line96 = 96
>> line97 = 97
>> line98 = 98
>> line99 = 99
>> line100 = 100
>> line1 + line100
END
keys Enter
sees 101
prompts
keys C-l C-r
types 'line7 ='
shows "Ctrl-R finds the entry, at the text that was searched for" <<'END'
> line1 = 1
>> line2 = 2
>> line3 = 3
>> line4 = 4
>> line5 = 5
>> line6 = 6
>> line7 = 7
>> line8 = 8
>> line9 = 9
search: line7 =
END
keys C-g
shows "and gives the old text back" <<'END'
>
END

printf 'all:\n  vars: { opshost_site: north, opshost_production: true }\n  hosts: { web1: {}, web2: {}, db1: {} }\n' >site.yml
open_screen 80 24 repl --inventory site.yml
prompts
types 'ssh.hosts{"db1", "we'
keys Tab Tab
sees 'web1  web2'
holds "the name of a site in production is red" grep -qF $'\e[31mnorth> ' <(coloured_screen)
keys C-u C-l
enters 'for i = 1, 2 do local.write_file("new" .. i, "") end'
shows "a change asks" <<'END'
north> for i = 1, 2 do local.write_file("new" .. i, "") end
north is in production. This line starts with these changes:
  local.write_file("new1", "")
Run the whole line? [y/N]
END
enters y
holds "once for the line" wait_until test -e new2
prompts
keys C-l
enters '!touch new3'
sees 'Run it? [y/N]'
keys C-c
shows "Ctrl-C at the question of a shell line is a no" <<'END'
north> !touch new3
north is in production. A shell command may change it:
  !touch new3
Run it? [y/N] ^C
The line was not confirmed; nothing was run.
north>
END
holds "it has not run" test ! -e new3
finish
