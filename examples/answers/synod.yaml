# All answers share one topic. Each has its own key, and retention deletes it after a day.
topics:
  answers: { partitions: 3, config: { keyIndex: true, retentionMs: 1d } }
apiKeys:
  admin: { grants: [admin] }
  answers: { grants: ['read:answers', 'produce:answers'] }
