#!/usr/bin/env bash
# Wrong command lines: what is wrong, the nearest right one, exit code 1; and where a script's own arguments begin.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

run nosuch
exits 1 "an unknown command"
says <<'END'
opshost: unknown command "nosuch"
`opshost --help` shows the usage.
END

run rnu
exits 1 "a misspelt command"
says <<'END'
opshost: unknown command "rnu"; did you mean "run"?
`opshost --help` shows the usage.
END

run run --memroy 1GiB x.lua
exits 1 "a misspelt option"
says <<'END'
opshost: unknown option "--memroy" of run; did you mean "--memory"?
`opshost run --help` shows the usage.
END

run version --lib
exits 1 "a misspelt option of another command"
says <<'END'
opshost: unknown option "--lib" of version; did you mean "--libs"?
`opshost version --help` shows the usage.
END

run run --dry-run x.lua
exits 1 "a dry run, as others call it"
says <<'END'
opshost: unknown option "--dry-run" of run<*>opshost plan<*>
`opshost run --help` shows the usage.
END

echo 'print "Making..." require("local").mkdir("made")' >makes.lua
run run makes.lua --dry-run
exits 1 "a dry run behind a script that would ignore it"
says <<'END'
opshost: makes.lua takes no arguments, so it would ignore --dry-run<*>opshost plan<*>
`opshost run --help` shows the usage.
END
run run makes.lua --journal-copy standby
exits 1 "a copy of its journal, which it would ignore too"
holds "it is refused" grep -qF -- '--journal-copy is for the steps of a procedure, and this change of makes.lua is not in a step' "$TMPDIR/stderr"
holds "nothing was made" test ! -e made
echo 'print(...)' >takes.lua
run run takes.lua --dry-run
exits 0 "a script that takes arguments gets it"
prints --dry-run

run run --workers 4 x.lua
exits 1 "an option of the script in front of it"
says <<'END'
opshost: unknown option "--workers" of run; options of the script follow its name
`opshost run --help` shows the usage.
END

run run
exits 1 "a missing argument"
says <<'END'
opshost: run needs SCRIPT [ARGUMENT...]
`opshost run --help` shows the usage.
END

run check
exits 1 "a missing argument of check"
says <<'END'
opshost: check needs SCRIPT...
`opshost check --help` shows the usage.
END

run run --memory
exits 1 "an option without its value"
says <<'END'
opshost: --memory needs a value: --memory SIZE
`opshost run --help` shows the usage.
END

run run --memory lots x.lua
exits 1 "a value of the wrong type"
says <<'END'
opshost: --memory takes a size of at least 8MiB ("2GiB"), got "lots"
`opshost run --help` shows the usage.
END

run run --memory 1KiB x.lua
exits 1 "too small a value"
says <<'END'
opshost: --memory takes a size of at least 8MiB ("2GiB"), got "1KiB"
`opshost run --help` shows the usage.
END

run version now
exits 1 "an argument where none is taken"
says <<'END'
opshost: version takes no arguments, got "now"
`opshost version --help` shows the usage.
END

run
exits 0 "no command shows the commands"
holds "each command has its line" grep -qE "^  plan +show the changes of a procedure or script without making them$" "$TMPDIR/stdout"
same "the everyday commands come first" "Everyday commands:" "$(sed -n 5p "$TMPDIR/stdout")"
same "each command has a group in parser.cpp" 0 "$(grep -c '^Other commands' "$TMPDIR/stdout")"
cp "$TMPDIR/stdout" overview
for command in run plan resume cleanup hosts zk; do
  "$OPSHOST" "$command" --help >usage
  same "$command --help has each option once" "$("$OPSHOST" completion words "$command" -- | cut -f 1 | sort)" \
    "$({ grep -oE '^  --[a-z-]+( [A-Z]+, --[a-z-]+)*' usage | grep -oE -- '--[a-z-]+' && echo --help; } | sort)"
  holds "in short groups" awk '/^  --/ { if (++count > 10) exit 1; next } { count = 0 }' usage
done
run resume --help
same "the first options of resume" "--rollback --answer --edited --skip-host" \
  "$(sed -n '/^Usual options:/,/^$/p' "$TMPDIR/stdout" | awk '/^  --/ { print $1 }' | xargs)"
run resume last --workers 8
exits 1 "an option after RUN that resume does not have"
run resume last web1
exits 1 "a word after RUN"
holds "is named" grep -qF 'resume takes only RUN, and the run keeps its parameters; remove "web1"' "$TMPDIR/stderr"
run --help
exits 0 "--help"
prints "$(cat overview)"

run run --help
exits 0 "--help of a command"
holds "it shows the usage" grep -qx 'Usage: opshost run \[OPTION...\] SCRIPT \[ARGUMENT...\]' "$TMPDIR/stdout"

echo 'print(table.concat(require("ops").args, "|"))' >args.lua
run run args.lua --target node2 -v --memory=x --help -- -
exits 0 "what follows the script is the script's"
prints '--target|node2|-v|--memory=x|--help|--|-'

run run --memory 64MiB args.lua --memory 1
exits 0 "our options before the script, its own behind"
prints '--memory|1'

run run -- args.lua a ''
exits 0 "-- before the script, an empty argument"
prints 'a|'

run eval 'require("ops").args[1] .. ...' x
exits 0 "arguments of eval"
prints xx

run run - -v 'two words' <<<'print(table.concat(require("ops").args, "|"))'
exits 0 "a script from standard input"
prints '-v|two words'

run eval 'require("local").read(5)'
exits 1 "a parameter of the wrong type"
says <<'END'
opshost: eval:1: local.read: argument 1 "command": expected a program<*>got number 5 [usage.argument]
What to do: check the arguments against the help page of the function.
END

run eval 'require("local").read({"ls"}, {timout = 1})'
exits 1 "an unknown field"
says <<'END'
opshost: eval:1: local.read: argument 2 "options": unknown field "timout"; did you mean "timeout"? [usage.argument]
What to do: <*>help page<*>
END

run eval 'require("local").read({"ls"}, {timeout = {}})'
exits 1 "a field of the wrong type"
says <<'END'
opshost: eval:1: local.read: argument 2 "options.timeout": expected duration ("30s", or seconds as a number), got table [usage.argument]
What to do: <*>help page<*>
END

run eval 'require("local").raed({"ls"})'
exits 1 "an unknown function"
says <<'END'
opshost: eval:1: local has no "raed"; did you mean "read"? [usage.unknown_name]
What to do: check the spelling, or find the name with: opshost help.
END

run eval 'os.exit(300)'
exits 1 "an exit code nobody could see"
says <<'END'
opshost: eval:1: os.exit: argument 1 "code": expected a boolean or an integer from 0 to 255, got 300 [usage.argument]
What to do: <*>help page<*>
END

finish
