import { addOffsetsToTxn, txnOffsetCommit } from './offsets.ts'
import { addPartitionsToTxn, describeProducers } from './partitions.ts'
import { endTxn, initProducerId } from './producers.ts'
import { describeTransactions, listTransactions } from './reports.ts'

export const TRANSACTION_APIS = [
  initProducerId,
  addPartitionsToTxn,
  addOffsetsToTxn,
  txnOffsetCommit,
  describeProducers,
  endTxn,
  describeTransactions,
  listTransactions,
]
