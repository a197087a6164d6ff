# shellcheck shell=bash
# Sourced after site.sh. Turns the lab's Ark site into one as the vendor's guides describe it, and back.
MACHINES=(ark1 ark2 ark3)
export SUDO_PASSWORD=of-the-lab-7
REGISTRY=registry.ark.lab

# replace MACHINE OLD NEW SED: a container NEW from the edited run script of OLD. "+NEW" keeps OLD.
replace() {
  local folder=$LAB_ARK_SCRIPTS/$1 new=${3#+} script
  script=$(on_machine ark1 cat "$folder/$2.sh" | sed -E "s/$2/$new/g; $4")
  [[ $3 == +* ]] || { engine "$1" rm -f "$2" && on_machine ark1 rm "$folder/$2.sh"; } >/dev/null
  on_machine -i ark1 tee "$folder/$new.sh" <<<"$script" | on_machine -i "$1" sh >/dev/null
}

as_in_the_guides() {
  local machine n tls=/etc/docker/tls
  for n in 1 2 3; do
    machine=ark$n
    # CentOS 7.2: sudo asks for the password and requires a terminal; sshd has its default limit of sessions.
    on_machine -i "$machine" sh -e <<END
echo admin:$SUDO_PASSWORD | chpasswd -c SHA512
printf 'Defaults requiretty\nadmin ALL=(ALL) ALL\n' >/etc/sudoers.d/guide
echo MaxSessions 10 >/etc/ssh/sshd_config.d/guide.conf
systemctl reload ssh
docker tag $REGISTRY/ark/mq-broker:3.5.8 $REGISTRY/ark/middleware-mq-deploy-broker:1
END
    replace "$machine" swarm-manager swarm-manager \
      "s, manage , manage --tlsverify --tlscacert=$tls/ca.pem --tlscert=$tls/server.pem --tlskey=$tls/server-key.pem ,"
    replace "$machine" "$(container "registrator_dncs_$n")" registrator '/-l ark[.]/d'
    # ADHA's ZooKeeper: another ensemble at the default port, without a probe.
    replace "$machine" "$(container "zk_middleWare_$n")" "+$(container "adha-zookeeper_dbpaas_$n")" \
      '/-l (ark|aliyun)[.]|alidata/d; s/[.]14[.]2([123])/.14.9\1/g; s/2188/2181/
      s/--restart/--entrypoint zookeeper-main &/'
  done
  # Brokers on their hosts' network, which only their image names.
  for n in 1 2; do
    machine=ark$((n + 1))
    replace "$machine" "$(container "middleware-mq-deploy-broker_mq_$n")" "$(container "store_mq_$n")" \
      "s/component=.*broker/component=store/; s,ark/mq-broker:3.5.8,ark/middleware-mq-deploy-broker:1,; /--ip=/d
      s/--net=$LAB_ARK_VLAN/--net=host --ulimit nofile=4096 --cap-drop MKNOD/
      s/10.96.14.33/$LAB_ARK2/; s/10.96.14.34/$LAB_ARK3/"
  done
  broker_addresses "$LAB_ARK2" "$LAB_ARK3"
  dbs_style ark2 hitsdb-mysql_dbpaas_1 bare
  dbs_style ark2 dbpaas-metadb_dbpaas_1 stale
  sed "/docker_endpoint/d; s/docker_cert_path/swarm_cert_path/
    s/^    user: admin$/&\n    ansible_become_password: env:SUDO_PASSWORD/" "$LAB_ARK_INVENTORY" >site.yml
  LAB_ARK_INVENTORY=$PWD/site.yml
}

dbs_style() { engine "$1" exec "$(container "$2")" sh -c "echo $3 >/etc/dbs-style"; }

# broker_addresses PRIMARY REPLICA: what the brokers' failover keeps in ZooKeeper.
broker_addresses() {
  "$OPSHOST" eval "local client = require('zk').connect { hosts = '$LAB_ARK_ZK' }
    local group = '/mq/brokerNames/cluster/ark-cluster/broker-a'
    for _, name in ipairs(client:children(group)) do client:delete(group .. '/' .. name) end
    for _, name in ipairs { '$1', '$2' } do client:create(group .. '/' .. name, '') end
    client:set('/MQFailover/StateMachine/ark-cluster/broker-a', '{\"$1\":{\"brokerId\":0},\"$2\":{\"brokerId\":1}}')" >/dev/null
}

as_in_the_lab() {
  local machine
  for machine in "${MACHINES[@]}"; do
    on_machine "$machine" sh -c 'rm -f /etc/sudoers.d/guide /etc/ssh/sshd_config.d/guide.conf; systemctl reload ssh'
  done
  on_machine ark1 find "$LAB_ARK_SCRIPTS" -type f -delete
  "$LAB_COMMAND" mend ark >/dev/null
  dbs_style ark2 hitsdb-mysql_dbpaas_1 ''
  dbs_style ark2 dbpaas-metadb_dbpaas_1 ''
  broker_addresses 10.96.14.33 10.96.14.34
}
