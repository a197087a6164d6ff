# The vault password is "example password".
root: "/srv/{{ inventory_hostname }}"
logs: "{{ root }}/logs"
ports: ["{{ base + 1 }}"]
peers: "{{ groups['web'] | join(',') }} {{ hostvars['db1'].root }}"
version: 8.0
package: "mysql-{{ version }}"
format: "{{.Name}}"
literal: !unsafe "{{ base }}"
fact: "{{ ansible_hostname | default('x') }}"
circle: "{{ circle }}"
ansible_user: "{{ vault_login }}"
ansible_password: "{{ vault_db }}"
dsn: "db?p={{ vault_db }}"
inline: !vault |
          $ANSIBLE_VAULT;1.2;AES256;prod
          37613336613963376233653537663965313139373139303261383936393962363138666363373438
          3332353237396161383963313637363238643434343536640a646664663963393834303937363833
          34636631303962666532346638396234643234333561646634336336643366303264613134666362
          3663613932396639630a656238306132613463626265396161663030353564393230333565653737
          3464
