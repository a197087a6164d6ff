#!/usr/bin/env bash
# `line`, `block` and `setting` leave no old definition in effect, and keep what the file's program needs.
# shellcheck disable=SC2016  # backquotes in a message
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
mkdir "$dir"

# edits FILE TEXT STEP EXPECTED: a plan after the run is empty.
edits() {
  printf '%b' "$2" >"$dir/$1"
  steps "local path = dir .. '/$1' $3"
  run run p.lua
  exits 0 "$3"
  same "the text" "$(printf '%b.' "$4")" "$(cat "$dir/$1" && echo .)"
  run plan p.lua
  exits 0 "the next plan"
}
# refuses FILE TEXT STEP MESSAGE
refuses() {
  printf '%b' "$2" >"$dir/$1"
  steps "local path = dir .. '/$1' $3"
  run run p.lua
  mentions "$4"
  same "the text after $3" "$(printf '%b' "$2")" "$(cat "$dir/$1")"
}

edits f 'Debug on\n<Admin>\nDebug off\n' "on:line(path, 'Debug off', { match = '^Debug on' })" 'Debug off\n<Admin>\nDebug off\n'
edits f 'Debug on\n#Debug on\nDebug on\n' "on:line(path, 'Debug off', { match = 'Debug on' })" 'Debug off\n#Debug on\nDebug off\n'
edits f '#Debug on\nDebug off\n' "on:line(path, 'Debug off', { match = '^#Debug' })" '#Debug on\nDebug off\n'
edits f '# Port 22\nx\n' "on:line(path, 'Port 2', { regex = [[^(#\s*)?Port\b]] })" 'Port 2\nx\n'
edits f 'a-b\n\xff a-c\nd\n' "on:line(path, '', { regex = 'a-(b|c)$', absent = true })" 'd\n'
# Nothing else is there that the pattern could have missed.
edits f 'x\n' "on:line(path, 'max-age = 1', { match = '^max-age%s*=' })" 'x\nmax-age = 1\n'
refuses f 'x\nmax-age = 0\n' "on:line(path, 'max-age = 1', { match = '^max-age%s*=' })" \
  '`match` is a Lua pattern, and "^max-age%s*=" matches no line, but would match line 2 with a literal "-"; write "^max%-age%s*="'
refuses f 'read-only\n' "on:line(path, '', { match = '^read-only', absent = true })" 'with a literal "-"'
for pattern in '^(#)?Listen' '^(Port|Listen) ' '^Listen [0-9]{2}' '^(#)?Listen%s+%d' '^[[:alpha:]]+ 80'; do
  refuses f 'Listen 80\n' "on:line(path, 'Listen 81', { match = '$pattern' })" "line 1 as a regular expression; use the option \`regex\`"
done
refuses f 'x\n' "on:line(path, 'y', { regex = '(' })" "is invalid at offset 1: missing closing parenthesis"
refuses f 'x\n' "on:line(path, 'y', { regex = 'x', match = 'x' })" "give only one of"
edits f 'Login yes\n#Login no\n' "on:line(path, 'Login no', { match = '^#?Login' })" 'Login no\n#Login no\n'
edits f 'MAILTO=root\n' "on:line(path, 'backup || true', { match = 'backup || true' })" 'MAILTO=root\nbackup || true\n'

edits f 'a {\n  # BEGIN opshost\n  x\n  # END opshost \n}\n' "on:block(path, 'y\n\nz\n')" \
  'a {\n  # BEGIN opshost\n  y\n\n  z\n  # END opshost \n}\n'
edits f 'a:\n  # BEGIN opshost\n  x: 1\n  # END opshost\n' "on:block(path, '# note\n  x: 2')" \
  'a:\n  # BEGIN opshost\n# note\n  x: 2\n  # END opshost\n'
edits f '\t# BEGIN opshost\nx\n\t# END opshost\n' "on:block(path, 'y')" '\t# BEGIN opshost\ny\n\t# END opshost\n'
edits f ' # BEGIN opshost\n x\n # END opshost\nb\n' "on:block(path, '', { absent = true })" 'b\n'

edits a.ini '[s]\nk = "old"\n' "on:setting(path, 's.k', 'a?b=c')" '[s]\nk = "a?b=c"\n'
edits a.ini "[s]\nk = 'old'\n" "on:setting(path, 's.k', '\"own\"')" '[s]\nk = "own"\n'
refuses a.ini '[s]\nk = "old"\n' "on:setting(path, 's.k', 'a\"b')" "the new one contains a quote"
edits php.ini '[s]\nk = 1\n' "on:setting(path, 's.k', 'a=b') on:setting(path, 's.e', 'E_ALL & ~E_NOTICE')" \
  '[s]\nk = "a=b"\ne = E_ALL & ~E_NOTICE\n'
edits a.ini '[global]\npid = 1\n\n; pools\ninclude=pool.d/*\n' "on:setting(path, 'global.k', 2)" \
  '[global]\npid = 1\nk=2\n\n; pools\ninclude=pool.d/*\n'
edits a.ini 'include=more\n' "on:setting(path, 'k', 2)" 'k=2\ninclude=more\n'
refuses a.ini '[s]\nenabled = false\n' "on:setting(path, 's.enabled', true)" "true writes the name alone"
PASSWORD=new-secret edits a.ini '[s]\nu = a\np = b\n' \
  "on:setting(path, 's.u', 'c', { also = { ['s.p'] = require('ops.secret').env 'PASSWORD' }, mode = '0600' })" '[s]\nu = c\np = new-secret\n'
refuses a.ini '[s]\nu = a\nk = "old"\n' "on:setting(path, 's.u', 'c', { also = { ['s.k'] = 'a\"b' } })" "the new one contains a quote"

edits f 'A="x" # 5%\r\n' "on:line(path, [[A=\"\\g<old> q\\\\\"\\2]], { regex = [[^A=\"(?!.*q)(?<old>.*)\"(.*)]], backrefs = true })" \
  'A="x q\\" # 5%\r\n'
edits f 'server a:80\nserver b:80\n' "on:line(path, 'server %1:81 5%%', { match = '^server (%w+):80\$', backrefs = true })" \
  'server a:81 5%\nserver b:81 5%\n'
edits f 'Xms1g -Xmx2g\n#Xms2g\n' "on:line(path, [[Xms4g\\1]], { regex = [[Xms\\d+g( .*)?]], backrefs = true })" 'Xms4g -Xmx2g\n#Xms2g\n'
edits f 'a=1\n' "on:line(path, [[a=\\1 %1]], { regex = '^a=(.)' })" 'a=\\1 %1\n'
refuses f 'b=1\n' "on:line(path, [[a=\\1]], { regex = '^c=(.)', backrefs = true })" 'no line matches "^c=(.)", and none is its result'
exits 5 "a pattern without a line"
refuses f 'a=1\n' "on:line(path, [[\\1 -x]], { regex = '^(a=.*)', backrefs = true })" \
  "a second run would change line 1 again; use a pattern that matches only the old line, or that gives the same line again"
refuses f 'a=1\n' "on:line(path, [[\\2]], { regex = '^(a)', backrefs = true })" 'the line refers to the group 2, which "^(a)" does not have'
refuses f 'a=1\n' "on:line(path, '\\1', { regex = '^(a)', backrefs = true })" "the line has a control character"
refuses f 'a=1\n' "on:line(path, [[\\1]], { match = '^(a)', backrefs = true })" 'has no back-reference; with `match`, write "%1"'

edits redis.conf '# maxmemory 0\r\nMaxMemory\t1gb\r\nmaxmemory-policy x' "on:setting(path, 'maxmemory', '2gb') on:setting(path, 'appendonly', true)" \
  '# maxmemory 0\r\nMaxMemory\t2gb\r\nmaxmemory-policy x\r\nappendonly yes\r\n'
edits redis.conf 'save 9 1\nport 1\ninclude a\nlimit a 1\nlimit b 1\n' \
  "on:setting(path, 'port', 2) on:setting(path, 'limit b', 2) on:setting(path, 'save', { '1 1', '2 2' })" \
  'include a\nlimit a 1\nlimit b 2\nport 2\nsave 1 1\nsave 2 2\n'
refuses redis.conf 'save 9 1\nsave 3 10\n' "on:setting(path, 'save', '1 1')" '"save" has different values in the lines 1, 2'
refuses redis.conf 'port 1\n' "on:setting(path, 'port', '1\\nbind *')" "the value must be one line"
refuses redis.conf 'port 1\rbind a\r' "on:setting(path, 'port', 2)" "a line ends in a carriage return alone"
PASSWORD='a "b' edits redis.conf '' "on:setting(path, 'requirepass', require('ops.secret').env 'PASSWORD', { mode = '0644' })" 'requirepass "a \\"b"\n'
edits sshd_config 'Port=22 # old\nBanner a\n# guests\nMatch User a\n  Banner b\n  MaxSessions 1\n' \
  "on:setting(path, 'port', 23) on:setting(path, 'MaxSessions', 5) on:setting(path, 'Banner', nil, { absent = true })" \
  'Port=23 # old\nMaxSessions 5\n# guests\nMatch User a\n  Banner b\n  MaxSessions 1\n'
edits sshd_config 'Include d/*.conf\nPasswordAuthentication yes\n' "on:setting(path, 'PasswordAuthentication', false)" \
  'PasswordAuthentication no\nInclude d/*.conf\n'

edits .env '\xef\xbb\xbfTAG=1 # note\r\nWHO=it'"'"'s me\r\nPORT = 80\r\nURL=${HOST}/a\r\nOLD=1' \
  "on:setting(path, 'TAG', 2, { also = { PORT = 81, HOST = 'a \$b', NEW = 'c d' } }) on:setting(path, 'OLD', nil, { absent = true })" \
  '\xef\xbb\xbfTAG=2 # note\r\nWHO=it'"'"'s me\r\nPORT = 81\r\nHOST='"'a \$b'"'\r\nURL=${HOST}/a\r\nNEW="c d"\r\n'
edits .env.prod 'export A="x\ny"\n' "on:setting(path, 'B', '')" 'export A="x\ny"\nexport B=\n'
edits app.env 'A=1\nif true; then :; fi\n' "on:setting(path, 'A', 2)" 'A=2\nif true; then :; fi\n'
refuses .env 'A=1\r\nA=2\r\n' "on:setting(path, 'A', 3)" "A is already set above"
refuses .env 'A=1; B=2\n' "on:setting(path, 'A', 3)" "a shell would read more than A in this line"
refuses .env 'A=1\n' "on:setting(path, 'A', '\${B}')" "Compose and python-dotenv would not both read this value"

edits postgresql.conf "#port = 1\nPort 2\t# old\nwork_mem='4MB'\njit = on\njit=on\nfsync = on\n" \
  "on:setting(path, 'port', 3, { also = { work_mem = '4MB', jit = false, ['my.x'] = [[it's \\ #]] } })
   on:setting(path, 'fsync', nil, { absent = true })" \
  "#port = 1\nPort 3\t# old\nwork_mem='4MB'\njit = on\njit=off\nmy.x = 'it''s \\\\\\\\ #'\n"
edits postgresql.conf "port = 1\ninclude_dir = 'conf.d'" "on:setting(path, 'port', 1)" "include_dir = 'conf.d'\nport = 1\n"
echo 'jit = off' >>"$dir/postgresql.conf"
run resume --rollback last --obstacles revert
same "a rollback after another edit" "port = 1 include_dir = conf.d jit = off" "$(xargs <"$dir/postgresql.conf")"
refuses postgresql.conf '' "on:setting(path, 'listen_addresses', [['*']])" "the value is in quotes"
finish
