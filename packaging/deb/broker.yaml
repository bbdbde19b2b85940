# The settings of this machine's broker. 'synod serve --help' lists all of them.
# As it is, this file runs a cluster of one broker that only this machine can reach.
brokerId: 1
dataFolder: /var/lib/synod
clusterSecretFile: /etc/synod/secret
# After the first start, add clusterId with the id that 'synod cluster' shows. Without its disk, the broker then forms no new cluster.

# Where topics with 'archive' keep old records. Put the AWS_* variables into /etc/synod/broker.env, unless this machine has a role.
# For a shared folder instead, add ReadWritePaths with 'systemctl edit synod'.
# archive: { target: s3://bucket/prefix }

# For a cluster of several machines, do this before the first start:
#
# 1. Give each broker its own brokerId.
# 2. Copy /etc/synod/secret from the first machine to the others. Brokers encrypt their traffic with it.
# 3. For clients, run 'synod tls init 10.0.0.1 10.0.0.2 10.0.0.3' once. Copy each broker's two files to /etc/synod/tls on its
#    machine, and run 'chown -R synod /etc/synod/tls' there. Clients need ca.pem.
# 4. Remove the '#' from the lines below, and put in your addresses.
#
# The cluster then rejects all clients until you create its first API key:
# synod api-key create ops --grant admin --config /etc/synod/broker.yaml

#seeds: ['1=10.0.0.1:9080', '2=10.0.0.2:9080', '3=10.0.0.3:9080']
#public:
#  host: 10.0.0.1
#  tls:
#    certFile: /etc/synod/tls/10.0.0.1.pem
#    keyFile: /etc/synod/tls/10.0.0.1.key
#internal:
#  host: 10.0.0.1
