/** The same three records, as the Java client 4.4.0 compresses them. In base64. */
export const JAVA_BATCHES = {
  gzip: 'AAAAAAAAAAAAAAC1/////wJXD5okAAEAAAACAAABi8/laAAAAAGLz+VoAP//////////////////AAAAAx+LCAAAAAAAAP/t2LEJgDAQRuEzWNkILmDqEEQzSxawCAjaKjiNvWNY2riDk0gUZ7DwdR+8G+DnKhHJ+jDrupjaYQy6tlqpLtmNHLm6S7OaJzVWAwAAAAAA8BXiTD29LGV6z1S3+Se59wYAAAAAAAAAAAAAAAD+g/gyvQBr7Q/w8h8AAA==',
  snappy:
    'AAAAAAAAAAAAAAIQ/////wJeD6tbAAIAAAACAAABi8/laAAAAAGLz+VoAP//////////////////AAAAA4JTTkFQUFkAAAAAAQAAAAEAAAHL8j90LgAAAAprZXkgMBJ2YWx1ZSAwLCACAmgByioAzw8CBRoIMaoqCRsIMSwg/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkA/gkALgkADqcKFOJUAJ8fBBKnCggywlQWngoAMh6nCv4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAP4JAEYJAAwCAmgB',
  lz4: 'AAAAAAAAAAAAAACu/////wLLSPglAAMAAAACAAABi8/laAAAAAGLz+VoAP//////////////////AAAAAwQiTRhgQIJuAAAA8Q8uAAAACmtleSAwEnZhbHVlIDAsIAICaAHKKgDPDwIaADIxqiobAD8xLCAJAP////////////+DAKcKYeJUAJ8fBKcKMjLCVJ4KFDKnCg8JAP///////////////////////////xNQIAICaAEAAAAA',
  zstd: 'AAAAAAAAAAAAAACL/////wJYeyfBAAQAAAACAAABi8/laAAAAAGLz+VoAP//////////////////AAAAAyi1L/0AWHQCAGQDLgAAAAprZXkgMBJ2YWx1ZSAwLCACAmgByioAzw8CMaoqMSwgAgJoAeJUAJ8fBDLCVDICAmgBBwAPBTqAdwEOVcEWJYrFD5847HY6AQEAAA==',
}

/** 'abc' 50,000 times, from `lz4 -B4 -BD -BX --content-size`: linked blocks, and every optional field but the dictionary. */
export const LINKED_LZ4 =
  'BCJNGFxA8EkCAAAAAADpDQEAAD9hYmMDAP/////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////lUGNhYmNhD8NJTgoBAAAP////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////////6FBhYmNhYieFTC9XAAAAP2NhYgMA//////////////////////////////////////////////////////////////////////////////////////////////////8fUGJjYWJj5y5bNwAAAACcguXH'

/** A zstd frame of this many blocks, each of which repeats one byte to 128 KiB. */
export function zstdBomb(blockCount: number): Buffer {
  const blocks = Array.from({ length: blockCount }, (_, index) => [
    index === blockCount - 1 ? 3 : 2,
    0,
    0x10,
    0,
  ])
  return Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0, 0x58, ...blocks.flat()])
}
