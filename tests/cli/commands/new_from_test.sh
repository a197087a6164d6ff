#!/usr/bin/env bash
# opshost new --from: a Markdown runbook becomes a procedure of manual tasks.
# shellcheck disable=SC2016  # the backticks of messages and of Markdown
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

cat >upgrade.md <<'END'
---
owner: dba
---
Upgrade the shop
================

Takes an hour.

## Steps

1. Make sure that /var/shop is 100% saved:

   ```sh
   # not a heading
   [[ -e a\b ]] && touch executed
   ```
2. If the cache is warm, flush it.
- [ ] 重启服务

## If the start fails

Read the log first.

1. Remove the lock.

## Rollback

1. Restore the backup.

## Contacts

| dba | 4711 |
END
run new upgrade --from upgrade.md
exits 0 "a runbook"
prints 'wrote upgrade.lua; follow it task by task with: opshost run upgrade.lua
wrote upgrade_test.lua; run it with: opshost test upgrade_test.lua
4 manual tasks from upgrade.md. Their roles are guessed from the wording, so read the result.
  shown as notes, not as tasks: the introduction, contacts
  a question decides whether these parts run: q1 if the start fails
  marked "only if it applies": 2 if the cache is warm flush it
  the rollback text is shown only by `opshost resume RUN --rollback`, as the `undo` of: 1 make sure that var shop is 100 saved'
run check upgrade.lua
prints "no problems"
run test upgrade_test.lua
exits 0 "its test"
run plan upgrade.lua
exits 10 "planned"
holds "the plan has all tasks" grep -q '^4 manual tasks' "$TMPDIR/stdout"

on_terminal run upgrade.lua < <(printf '%s\n' 'done' 'done' 'done' no)
exits 0 "followed at a terminal"
for line in 'Takes an hour.' 'Task 1 of 4: Steps' '   # not a heading' '   [[ -e a\b ]] && touch executed' \
  '- [ ] 重启服务' 'Does this part apply now? "no" skips task 4.' '| dba | 4711 |'; do
  holds "it shows: $line" grep -qF -- "$line" "$TMPDIR/stdout"
done
same "skipped parts that it shows" "" "$(grep 'Remove the lock\|Restore the backup' "$TMPDIR/stdout")"
holds "no command was executed" test ! -e executed
run resume last --rollback
exits 3 "a rollback"
holds "it orders the rollback section" grep -qF '1. Restore the backup.' "$TMPDIR/stderr"

run run --answer '1 make sure that var shop is 100 saved=done' upgrade.lua
run resume last
exits 3 "a resume"
holds '"make sure" is no fence, so it continues with the second task' grep -q 'Task 2 of 4' "$TMPDIR/stderr"

cp upgrade.lua expected
run new upgrade --from upgrade.md
exits 1 "an existing procedure"
says <<<'opshost: upgrade.lua exists already; it was left as it is'

# saved_as WHAT COMMAND...: the runbook through this filter gives the same procedure.
saved_as() {
  mkdir "$1"
  "${@:2}" <upgrade.md >"$1/upgrade.md"
  run new "$1/upgrade" --from "$1/upgrade.md"
  holds "the same result for $1" cmp expected "$1/upgrade.lua"
}
saved_as crlf sed 's/$/\r/'
saved_as bom sed '1s/^/\xef\xbb\xbf/'
saved_as utf16 iconv -f UTF-8 -t UTF-16

printf '1. Type \033[2J and \302\233 here\n' >escape.md
run new escape --from escape.md
on_terminal run escape.lua <<<'done'
holds "control characters are shown as text" grep -qF '1. Type \x1b[2J and \xc2\x9b here' "$TMPDIR/stdout"

# names MARKDOWN NAME...: the questions and tasks that this text becomes.
names() {
  rm -f part.lua part_test.lua
  printf '%b' "$1" >part.md
  run new part --from part.md
  exits 0 "$1"
  same "the names" "$(printf '%s\n' "${@:2}")" "$(sed -n 's/^  \["\(.*\)"\] = .*/\1/p' part_test.lua)"
}
names '# T\n## Stop\nnow\n## Stop\n' '1 stop' '2 stop'
names '# T\n## Scope / Assumptions\n- Linux\n## Symptoms (What I see)\n### A) Errors\n## Stop\n' '1 stop'
names '# T\n## Purpose and scope\n## Summary and cleanup\n## Notes (run on each host)\n' '1 summary and cleanup' \
  '2 notes run on each host'
names '# T\n## Steps\n- Stop\n- Start\n' '1 stop' '2 start'
names '1. Stop\n   1. web1\n   2. web2\n2. Start\n' '1 stop' '2 start'
names '1. Stop\n\n**Rollback:**\n\n1. Start\n' '1 stop'
names '1. Stop\n\nIf it hangs:\n\n1. Kill\n' '1 stop' 'q1 if it hangs' '2 kill'
names '1. Stop\nIf it hangs:\n1. Kill\n' '1 stop' 'q1 if it hangs' '2 kill'
names '# T\n## Step 1\nStop it.\n\n**Rollback:** start it.\n\n**Check:** it is down.\n' '1 step 1'
same "the undo of that step" '**Rollback:** start it.' "$(sed -n '/undo = /,/^]]/p' part.lua | grep '^\*')"
names '1. Stop\n2. Start\n\nTo roll back, restore it.\n' '1 stop' '2 start'
holds "the first task has that undo" grep -q 'as the `undo` of: 1 stop$' "$TMPDIR/stdout"
names '1.\xc2\xa0Stop\n-\xe3\x80\x80[\xc2\xa0] Start\n' '1 stop' '2 start'
names '1. Undo the drain\n2. Merge, and deploy if necessary\n' '1 undo the drain' '2 merge and deploy if necessary'
same "tasks that are marked as optional" "" "$(grep 'Only if' part.lua)"
names '# Rollback of a release\n## Announce\n## Rollback\n1. Revert\n' '1 announce' 'q1 rollback' '2 revert'
names '# 升级\n## 一、概述\n很快\n## 二、步骤\n1、停止\n2、启动\n## 三、回滚方案\n1、恢复\n' '1 停止' '2 启动'

# refused FILE MESSAGE
refused() {
  run new refused --from "$1"
  exits 1 "$1 is refused"
  alike "the message" "opshost: $2" "$(head -n 1 "$TMPDIR/stderr")"
  holds "nothing is written" test ! -e refused.lua -a ! -e refused_test.lua
}
printf '# Shop\n\nIt sells things.\n\n## Contacts\n\n1. Ann\n' >prose.md
refused prose.md 'prose.md has no steps; write each step as a numbered item ("1. Stop the service"), a check box ("- [ ] Stop the service") or a heading below the title ("## Stop the service")'
printf '1. Stop\n```\n2. Start\n' >open.md
refused open.md 'open.md:2 opens a code block or comment that never ends, and would hide the steps after it; close it'
printf '1. \326\330\306\364\n' >gbk.md
refused gbk.md 'gbk.md:1:4: <*>not UTF-8<*> For a file in GBK: iconv -f GB18030 -t UTF-8'
head -c 4000 "$OPSHOST" >program
refused program 'program is not a plain text file; export the runbook as Markdown'
truncate -s 1G huge.md
refused huge.md 'huge.md is larger than 1 MiB; remove embedded images, or split the runbook'
seq -f '- [ ] host %g' 1001 >many.md
refused many.md 'many.md has 1001 steps, and the limit is 1000; split the runbook'
refused missing.md '--from: the file missing.md does not exist'
refused state '--from: state is a directory; name a file in it'

run new both --from upgrade.md --example patch
exits 1 "two sources"
same "the message" 'opshost: --from and --example exclude each other; give one of them' "$(head -n 1 "$TMPDIR/stderr")"

finish
