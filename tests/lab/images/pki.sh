# Certificates of the lab: a CA, a server certificate for every address of the lab's servers, a client certificate, and
# a second CA that nobody trusts. All keys are P-256.

# The certificate lists the addresses of all possible machines, because it is created before they start.
PKI_SERVER_NAMES="IP:127.0.0.1,DNS:localhost,IP:10.94.0.31,IP:10.95.0.11,IP:10.95.0.12,IP:10.95.0.13"

inputs() { echo "package openssl"; }

new_key_options() { printf '%s\n' -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes; }

# make_ca NAME COMMON_NAME
make_ca() {
  local options
  mapfile -t options < <(new_key_options)
  openssl req -x509 "${options[@]}" -keyout "$1-key.pem" -out "$1.pem" -days 3650 -subj "/CN=$2" \
    -addext basicConstraints=critical,CA:TRUE -addext keyUsage=critical,keyCertSign,cRLSign
}

# make_certificate NAME COMMON_NAME EXTENSIONS
make_certificate() {
  local options
  mapfile -t options < <(new_key_options)
  openssl req "${options[@]}" -keyout "$1-key.pem" -out "$1.csr" -subj "/CN=$2"
  openssl x509 -req -in "$1.csr" -CA ca.pem -CAkey ca-key.pem -CAcreateserial -days 3650 -out "$1.pem" \
    -extfile <(printf '%b' "$3")
  rm "$1.csr"
}

make_it() {
  cd "$1" || return
  make_ca ca "opshost lab CA"
  make_ca other-ca "opshost lab CA that nobody trusts"
  # A Swarm manager shows its server certificate to the engines, too.
  make_certificate server "opshost lab server" "subjectAltName=$PKI_SERVER_NAMES\nextendedKeyUsage=serverAuth,clientAuth"
  make_certificate client "opshost lab client" "extendedKeyUsage=clientAuth"
}
