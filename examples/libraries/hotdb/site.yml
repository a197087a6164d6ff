# The inventory of the recorded site.
all:
  vars:
    user: admin
    key: /etc/opshost/hotdb/keys/user_ed25519
    known_hosts: /etc/opshost/hotdb/known_hosts
    hotdb_room: center
    hotdb_manager_user: lab-manager
    hotdb_manager_password: env:LAB_HOTDB_MANAGER_PASSWORD
    hotdb_config_user: dba
    hotdb_config_password: env:LAB_HOTDB_DBA_PASSWORD
  hosts:
    hotdb1: { address: 10.94.0.41 }
    hotdb2: { address: 10.94.0.42 }
    hotdb3: { address: 10.94.0.43 }
    hotdb4: { address: 10.94.0.44 }
  children:
    hotdb_nodes:
      hosts:
        hotdb1:
        hotdb2:
        hotdb3:
    hotdb_platform:
      hosts:
        hotdb4:
    hotdb_storage:
      hosts:
        hotdb4:
        hotdb3:
