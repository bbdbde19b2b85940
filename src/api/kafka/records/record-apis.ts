import { fetchRecords } from './fetch.ts'
import { deleteRecords, listOffsets, offsetForLeaderEpoch } from './log-offsets.ts'
import { produceRecords } from './produce.ts'

export const RECORD_APIS = [produceRecords, fetchRecords, listOffsets, offsetForLeaderEpoch, deleteRecords]
