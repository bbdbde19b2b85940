import { fetchRecords } from './fetch.ts'
import { deleteRecords, listOffsets, offsetForLeaderEpoch } from './log-offsets.ts'
import { produce } from './produce.ts'

export const RECORD_APIS = [produce, fetchRecords, listOffsets, offsetForLeaderEpoch, deleteRecords]
