import { permanent, temporary } from './request-error-codes.ts'

/** The part of `ERRORS` that concerns the archive. */
export const ARCHIVE_ERRORS = {
  'archive-not-ready': permanent({
    title: 'The brokers do not share an archive',
    cause: 'A topic can get an archive only if every broker can use the same bucket or folder.',
    hint: 'Start all brokers with the same --archive-target. See /docs/archive.',
  }),
  'archive-in-use': permanent({
    title: 'The topic has records in the archive',
    cause: 'The archive of a topic can be turned off only while it has no files.',
    hint: 'Trim the archived records away, or keep the archive.',
  }),
  'archive-unavailable': temporary({
    title: 'The archive cannot be reached',
    cause:
      'The records are only in the archive, and its store is down, slow or refuses this broker. Nothing is lost. Producing, ' +
      'and reading newer records, still work.',
    hint: 'Retry. `synod doctor` shows what is wrong with the store.',
  }),
  'archive-damaged': permanent({
    title: 'A file of the archive is missing or corrupt',
    cause:
      'The file was deleted or changed in its bucket or folder. `nextOffset` is the first offset after the damaged part.',
    hint: 'Put the file back, or read on from `nextOffset`. See /docs/archive-operations.',
  }),
}
