# The inventory of the recorded site.
all:
  vars:
    user: admin
    key: /etc/opshost/ark/keys/user_ed25519
    known_hosts: /etc/opshost/ark/known_hosts
  children:
    ark:
      vars:
        vlan: vlan214
        task: task_1207
        swarm: 10.95.0.11:4000
        control_host: ark1
        run_scripts: /home/admin/ark/lab/task_1207
        docker_cert_path: /etc/opshost/ark/tls
        dbnode_user: dbadmin
        dbnode_password: env:LAB_ARK_DBNODE_PASSWORD
      hosts:
        ark1:
          address: 10.95.0.11
          docker_endpoint: tcp://10.95.0.11:2376
        ark2:
          address: 10.95.0.12
          docker_endpoint: tcp://10.95.0.12:2376
        ark3:
          address: 10.95.0.13
          docker_endpoint: tcp://10.95.0.13:2376
