# The settings of this machine's broker. 'synod serve --help' lists all of them.
# As it is, this file runs a cluster of one broker that only this machine can reach.
brokerId: 1
dataFolder: /var/lib/synod
clusterSecretFile: /etc/synod/secret
