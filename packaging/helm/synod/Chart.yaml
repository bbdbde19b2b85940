apiVersion: v2
name: synod
description: A replicated, durable message log that you talk to with curl and a browser.
type: application
version: 0.1.0
appVersion: 0.1.0
# Broker ids come from the pods' ordinals, which can start at 1 since this version.
kubeVersion: '>=1.31.0-0'
