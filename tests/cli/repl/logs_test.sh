#!/usr/bin/env bash
# :logs with files of this machine. lab/nodes and lab/pods have units, containers and pods.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export TERM=dumb OPSHOST_STATE=$PWD/state TZ=IST-5:30
shows() { holds "it shows: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }
lacks() { holds "it lacks: $1" test "$(grep -cF -- "$1" "$TMPDIR/stdout")" = 0; }
logged() { echo "$(date -d "-$1 min" '+%F %T') $2"; }
{
  logged 180 'early: Connection REFUSED'
  logged 30 'late: read(2) timed out'
  echo '  at frame-of-late'
  seq -f "$(logged 1 'served %g')" 2000
} >'my app.log'
echo 'no time here' >plain.log

on_terminal repl <<END
:logs local $PWD/my app.log -n 2 --grep 'refused|read(2).*out'
END
shows 'early: Connection REFUSED'
shows 'late: read(2) timed out'
lacks served

on_terminal repl <<END
:logs --grep 'early: c|of-l' --since 1h local $PWD/my app.log
:logs local $PWD/my app.log --since 1h -n 3
:logs local $PWD/my app.log $PWD/plain.log --grep here
:logs local $PWD/plain.log --since 1h
:logs local $PWD/missing.log --grep x
:logs local $PWD/plain.log --since yesterday
:logs local $PWD/plain.log --tail
END
shows frame-of-late
lacks REFUSED
shows 'served 1998'
lacks 'served 1997'
shows '(only the last 3 lines; -n shows more)'
shows 'no time here'
shows 'my app.log: (no lines with "here")'
shows 'plain.log have no time in a known form; leave out --since'
shows 'No such file'
shows '--since takes a duration, such as 10m or 2h'
shows 'Unknown option --tail'

date -u '+%F %T written in UTC' >utc.log
mkfifo pipe.log
on_terminal repl <<END
:logs local $PWD/utc.log --since 1h
:logs local $PWD/pipe.log --grep x
END
shows 'written in UTC'
shows 'pipe.log is not a regular file'

mkdir 'many logs'
echo first >'many logs/a.log'
echo second >'many logs/b.log'
echo packed | gzip >'many logs/c.log.gz'
on_terminal repl <<END
:logs local $PWD/many logs/*
:logs local $PWD/many logs/*.txt
:logs local $PWD/plain.log -n 0
END
shows 'many logs/a.log  first'
shows 'many logs/b.log  second'
lacks c.log.gz
shows '*.txt matches no uncompressed file'
shows '-n takes a number from 1 to 10000, or 0 with -f'

follows() {
  echo ":logs local $PWD/many logs/a.log -f -n 0"
  local ends=$((SECONDS + LIMIT))
  until grep -q 'new line' "$TMPDIR/stdout" || ((SECONDS > ends)); do
    echo 'new line' >>'many logs/a.log'
    sleep 0.1
  done
  printf '\003'
  until tail -n 1 "$TMPDIR/stdout" | grep -q '> $' || ((SECONDS > ends)); do sleep 0.1; done
  printf '\004'
}
with_person follows repl
shows 'new line'
lacks first

# systemd 219, as its journalctl.c and logs-show.c have it.
mkdir old
cat >old/journalctl <<'END'
#!/bin/sh
case $* in *short-unix*) echo "Unknown output format 'short-unix'." >&2; exit 1 ;; esac
echo '2020-03-01T10:00:07+0800 db1 shop[7]: ready for orders'
END
chmod +x old/journalctl
PATH=$PWD/old:$PATH on_terminal repl <<END
:logs local shop.service
:logs local shop.service --grep orders
END
holds "an old journal is shown and searched, with its times" \
  test "$(grep -c '02:00:07.*shop\[7\]: ready for orders' "$TMPDIR/stdout")" = 2

truncate -s 10G huge.log
printf '\nthe needle\n' >>huge.log
on_terminal repl <<<":logs local $PWD/huge.log --grep needle"
shows 'the needle'
shows '(only the last 64 MiB were searched)'
finish
