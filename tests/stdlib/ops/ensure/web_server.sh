# shellcheck shell=bash disable=SC2154  # the variables of tests/support/ready_steps.sh
# serve ADDRESS: serves the directory www at $url, and logs each request to the file `requests`.
export no_proxy='*'
serve() {
  mkdir -p www
  python3 -u -m http.server --bind "$1" --directory www 0 >server.out 2>>requests &
  server=$!
  # shellcheck disable=SC2064  # the earlier trap is read now
  trap "kill $server; $(trap -p EXIT | sed "s/^trap -- '//; s/' EXIT\$//")" EXIT
  wait_until grep -q ' port ' server.out
  # shellcheck disable=SC2034
  url=http://$1:$(sed -n 's/.* port \([0-9]*\).*/\1/p' server.out)
}
sum_of() { sha256sum <"$1" | cut -c-64; }
