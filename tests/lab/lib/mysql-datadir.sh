# initialize_mysql DIR ARTEFACT OPTION...: creates DIR/data with the MySQL of an artefact from conda-forge.
initialize_mysql() {
  local data=$1/data home
  home=$(artefact_dir "$2")/usr
  shift 2
  "$home/bin/mysqld" --no-defaults --initialize-insecure --user=root --datadir="$data" --basedir="$home" \
    --lc-messages-dir="$home/share/mysql" --character-sets-dir="$home/share/mysql/charsets" \
    --plugin-dir="$home/lib/plugin" --secure-file-priv=NULL "$@"
  # It contains the server's id: each copy has to generate its own.
  rm -f "$data/auto.cnf"
}
