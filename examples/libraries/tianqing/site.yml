# The inventory of the recorded site.
all:
  vars:
    user: admin
    key: /etc/opshost/tianqing/keys/user_ed25519
    known_hosts: /etc/opshost/tianqing/known_hosts
  hosts:
    tianqing: { address: 127.0.0.1, k8s_kubeconfig: /etc/opshost/k8s/kubeconfig, k8s_context: admin }
  children:
    app:
      hosts:
        app1: { address: 10.94.0.51, tianqing_address: 127.10.0.1 }
        app2: { address: 10.94.0.52, tianqing_address: 127.10.0.2 }
        app3: { address: 10.94.0.53, tianqing_address: 127.10.0.3 }
    access_point:
      hosts:
        app1:
        app2:
        app3:
    db:
      hosts:
        data1: { address: 10.94.0.54 }
    bigdata:
      hosts:
        data1:
