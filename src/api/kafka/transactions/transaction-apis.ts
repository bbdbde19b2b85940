import { addOffsetsToTxn, endTxn, initProducerId } from './producers.ts'
import { describeTransactions, listTransactions } from './reports.ts'

export const TRANSACTION_APIS = [
  initProducerId,
  addOffsetsToTxn,
  endTxn,
  describeTransactions,
  listTransactions,
]
