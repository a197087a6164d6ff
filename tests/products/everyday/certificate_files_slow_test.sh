#!/usr/bin/env bash
# certificate.load with the real openssl, on files as people save them.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/certificates.sh"

export OPSHOST_STATE=$PWD/state
cat >load.lua <<'END'
local procedure = require "ops.procedure"
local path = procedure.param.path
return procedure.define { summary = "Load a certificate", uses = { ["local"] = "observe" },
  params = { certificate = path {}, key = path {}, ca_file = path { optional = true },
    names = procedure.param.strings { default = { "WWW.shop.test" } } },
  run = function(ctx, p)
    require("everyday.certificate").load(ctx, { certificate = p.certificate, key = p.key, ca_file = p.ca_file, names = p.names })
  end }
END
accepted() {
  run run load.lua --certificate "$1" --key "$2" --ca-file "${3:-root.crt}"
  exits 0 "$1 with $2"
}
# refused TEXT CERTIFICATE KEY [ARGUMENT...]
refused() {
  local more=("${@:4}")
  (($# > 3)) || more=(--ca-file root.crt)
  run run load.lua --certificate "$2" --key "$3" "${more[@]}"
  exits 5 "$2 with $3"
  holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"
}

issue shop 'DNS:shop.test,DNS:*.shop.test'
accepted shop.pem shop.key
holds "the log has subject, names and expiry" grep -q 'CN=shop for shop.test, \*.shop.test, expires .* GMT' "$TMPDIR/stdout"
for file in shop.pem shop.key; do { printf '\357\273\277' && sed 's/$/\r/' $file; } >windows-$file; done
accepted windows-shop.pem windows-shop.key
{ openssl x509 -text -in shop.crt && openssl ec -in shop.key 2>/dev/null && cat middle.crt root.crt; } >all.pem
accepted all.pem all.pem
openssl genpkey -quiet -algorithm rsa -out rsa.key
sign rsa root subjectAltName=DNS:www.shop.test
openssl x509 -in rsa.crt -outform DER -out rsa.der
openssl pkey -in rsa.key -outform DER -out rsa-key.der
accepted rsa.der rsa-key.der

refused "does not match CN=shop" shop.pem rsa.key
openssl pkey -in shop.key -aes128 -passout pass:example -out encrypted.key
refused "is encrypted" shop.pem encrypted.key
openssl pkcs8 -topk8 -in shop.key -passout pass:example -outform DER -out encrypted.der
refused "is encrypted" shop.pem encrypted.der
refused 'has no private key: its first PEM block is "CERTIFICATE"' shop.pem shop.pem
refused "missing.key" shop.pem missing.key
openssl pkcs12 -export -in shop.crt -inkey shop.key -passout pass:example -out shop.pfx
refused "PKCS #12" shop.pfx shop.pfx
iconv -t UTF-16 shop.pem >wide.pem
refused "UTF-16" wide.pem shop.key
head -n -3 shop.pem >cut.pem
refused "damaged or cut off" cut.pem shop.key

refused "the chain is incomplete: it ends before CN=middle" shop.crt shop.key
cat middle.crt root.crt >bundle.crt
refused "the chain is incomplete: it ends before CN=middle" shop.crt shop.key --ca-file bundle.crt
accepted shop.pem shop.key bundle.crt
refused "CN=root, which is no root in the system's CAs" shop.pem shop.key --names shop.test
refused "the CA file must be PEM" shop.pem shop.key --ca-file rsa.der
cat middle.crt shop.crt >reversed.pem
refused "number 2 in the file; put it first" reversed.pem shop.key
cat shop.crt root.crt middle.crt >mixed.pem
refused "CN=shop is followed by CN=root, not by its issuer CN=middle" mixed.pem shop.key

issue expired DNS:www.shop.test -1
refused "certificate has expired" expired.pem expired.key
issue short DNS:www.shop.test 1
refused "in less than 1d" short.pem short.key
refused "not valid for a.b.shop.test, only for shop.test, *.shop.test" shop.pem shop.key --names a.b.shop.test
sign www.shop.test root keyUsage=digitalSignature
refused "no subjectAltName" www.shop.test.crt www.shop.test.key
same "the key in the journals" "" "$(grep -rlF -- "$(sed -n 3p shop.key)" "$OPSHOST_STATE" || true)"
finish
