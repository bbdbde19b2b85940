# All users share these topics. The key index lets a broker find one user's records without reading those of the others.
topics:
  orders: { partitions: 3, config: { keyIndex: true, retentionMs: 30d } }
  messages: { partitions: 3, config: { keyIndex: true, retentionMs: 30d } }
  alerts: { partitions: 3, config: { keyIndex: true, retentionMs: 7d } }
apiKeys:
  admin: { grants: [admin] }
  feeds:
    grants: ['read:orders', 'read:messages', 'read:alerts', 'produce:orders', 'produce:messages', 'produce:alerts']
