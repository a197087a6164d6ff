-- Which shell lines are known to only read.
local t = require "testing"

local READS = [[
ps aux | grep -v grep | sort -nk3 | uniq -c | head -n 20
tail -f /var/log/*.log 2>&1 | grep -i 'a > b; $(c)' # a comment
ls -l $dir/"${name}" &>/dev/null && echo "code $?" || true
cd /var/log; dir=nginx; export other=1; LC_ALL=C sort -t: -k 3 </etc/passwd
sudo -iu postgres psql -c 'SELECT count(*) FROM pg_stat_activity;'
mysql -S /run/mysqld.sock -e 'SHOW SLAVE STATUS\G'
redis-cli -p 6380 config get maxmemory
journalctl -fu ssh -n50 -b -1 --since -1h --until='1 min ago'
/usr/bin/systemctl --no-pager status -- nginx
docker exec web cat /etc/hosts; docker container ls --format '{{.Names}}'
kubectl -n shop get pods -o wide
sed -n '10,20p;/error/p' app.log; sed -E 's/[0-9]+/N/g;s|a||' app.log
awk -F: '$3 > 999 { print $1 }' /etc/passwd
find /var/log/app* -name '*.gz' -mtime +7
iptables -S; nft list ruleset; ip route; ip -br a; ip route get 10.0.0.1
ss -ltnp sport = :80; dmesg -T; sysctl fs.file-nr; date -u +%s; hostname -f; top -b -n 1; kill -0 7
curl -sSik -m 30 --noproxy '*' -HHost:shop -o /dev/null -w '%{http_code}' http://127.0.0.1/
sed 's/a/b/;s/[a-z][.]/d/' app.log; date -Iseconds; date -I -d yesterday; sudo LC_ALL=C ls
systemctl show -p MainPID --value nginx; systemctl status -n50 'php*'; systemctl list-units --state failed
docker logs -f --tail=20 web; podman ps -a --filter name=web; docker inspect -f '{{.State}}' web
echo | openssl s_client -connect 127.0.0.1:443 2>/dev/null | openssl x509 -noout -dates
cat a || openssl s_client -connect 127.0.0.1:443 </dev/null
[ -d /srv ] && timeout 5 less app.log
]]

local CHANGES = [[
touch a
./ls
/tmp/cat a
$program
ls > a
ls >>a
ls 2>a
ls &>a
ls >&a
ls >/dev/null.txt
ls >|a
cat <>a
ls & rm a
ls; rm a
ls | tee a
ls # a comment \\nrm a
echo a#b; rm a
echo $(rm a)
echo "`rm a`"
echo "$(rm a)"
echo ${a@P}
echo $[1]
echo $'\'' ; rm a #'
cat <(rm a)
cat <<END
(rm a)
echo 'open
PATH=/tmp ls
export LD_PRELOAD=a.so
sort -o a b
sort -ro a b
sort b --out=a
sort --compress-program=rm a
sort -{r,o}a b
sort *
sort $options a
uniq a b
uniq logs/*
sed -i s/a/b/ c
sed -ri s/a/b/ c
sed s/a/b/ c --in-place
sed -n 'w a' b
sed 's/a/b/w c' d
sed 's/a/b/e' c
sed -e p -e '1e rm a' b
sed 's/[/]/g;s/w /p/p' a
sed -f script a
awk '{ print > "a" }' b
awk 'BEGIN { system("rm a") }'
awk -i inplace 1 a
find . -delete
find . -exec rm {} +
find . -fprint a
journalctl --vacuum-time=1d
journalctl -n --rotate
journalctl --cursor-file=a
date -s 12:00
date 01011200
hostname other
dmesg -c
sysctl -w a=1
sysctl a=1
sysctl -p
ss -K dst 10.0.0.1
ip link set eth0 down
ip l s eth0 down
ip -b commands
ip route flush all
iptables -D INPUT 1
iptables -LZ
nft 'list ruleset; flush ruleset'
systemctl restart status
systemctl -p status restart a
docker rm ps
docker exec web rm a
docker system prune
kubectl delete pod get
sudo rm a
sudo -i
sudo -e cat
sudo bash -c ls
env rm a
mount -a
crontab a
kill 7
kill -0 -s KILL 7
curl -X DELETE http://127.0.0.1/
curl -o a http://127.0.0.1/
openssl x509 -in a -out b
psql -c 'select 1; delete from t'
psql -c 'select pg_terminate_backend(7)'
psql -c 'select 1' -c 'drop table t'
echo 'delete from t' | psql
mysql -e "select 1 into outfile 'a'"
redis-cli config set maxmemory 1g
printf -v a b
ls &>/dev/null rm a
echo 'rm a' | sudo -i a=1
date -Id 01011200
sed 's/[[.].]/]/g;s/w /p/p' a
awk 'BEGIN { extension("./a.so", "f") }'
systemctl status --image=a.raw
systemctl status --ima a.raw
systemctl show -lH other
timedatectl status --host=other
podman ps --cpu-profile=a
podman image ls --runtime /tmp/a
echo rand -out a 8 | openssl
echo FLUSHALL | openssl s_client -connect 127.0.0.1:6380
echo FLUSHALL |\n sudo timeout 5 openssl s_client -connect 127.0.0.1:6380
openssl s_client -connect 127.0.0.1:6380 <commands
mysql -e "select 1 /*!50000into outfile 'a' */"
psql -c 'select 1into t'
psql -c 'select pg_terminate_backend -- in\n(7)'
psql -c 'select drop$count(7)'
]]

require "support.with_natives"(function(native, case)
  ---@param lines string
  ---@param expected boolean
  local function others_than(lines, expected)
    local others = {}
    for line in lines:gmatch("[^\n]+") do
      local reads = native.internal("prompt/commands/sh/only_reads")((line:gsub("\\n", "\n")))
      if reads ~= expected then others[#others + 1] = line end
    end
    return others
  end

  case("listed programs read, in pipelines and lists", function() t.equal(others_than(READS, true), {}) end)
  case("any other line is a change", function() t.equal(others_than(CHANGES, false), {}) end)
end)
