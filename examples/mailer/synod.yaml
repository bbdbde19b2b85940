topics:
  mails:
    config: { priorities: 3, retentionMs: 7d }
    groups:
      mailer:
        mode: queue
        # The limits hold for all workers together. The key of a mail is its tenant.
        config: { ratePerSecond: 2, concurrencyPerKey: 2, maxAttempts: 5 }
  # The worker reports here what happens to each mail, and the page follows that.
  progress: { partitions: 1, config: { retentionMs: 7d } }
apiKeys:
  admin: { grants: [admin] }
  mailer:
    grants: ['read:mails', 'produce:mails', 'manage:mails', 'join:mailer', 'read:progress', 'produce:progress']
