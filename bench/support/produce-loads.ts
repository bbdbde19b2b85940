const TEXT = 'x'.repeat(1024)

/** A produce request with 1 KiB records: a raw body for one record, a JSON batch for more. */
export function produceLoad(
  topicUrl: string,
  records: number,
): { readonly url: string; readonly body: Buffer; readonly contentType: string } {
  if (records === 1)
    return { url: `${topicUrl}/records`, body: Buffer.from(TEXT), contentType: 'application/octet-stream' }
  const batch = { records: Array.from({ length: records }, () => ({ text: TEXT })) }
  return {
    url: `${topicUrl}/batches`,
    body: Buffer.from(JSON.stringify(batch)),
    contentType: 'application/json',
  }
}
