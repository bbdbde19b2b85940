// Queries over a topic's archive, for the command and the console. They name each file, because a wildcard can see a range twice, and
// takes a missing file for a gap.

/** A file as the API lists it. A query needs all files of the topic, and at least one. */
interface ListedFile {
  readonly partition: number
  readonly address: string
  readonly trimmedBelow?: number | undefined
}

const sqlText = (text: string): string => `'${text.replaceAll("'", "''")}'`

/** The condition that leaves out trimmed records, or '' if there are none. */
const untrimmed = (files: readonly ListedFile[], quote: string): string =>
  files
    .filter(({ trimmedBelow }) => trimmedBelow)
    .map((file) => `NOT (partition = ${file.partition} AND ${quote}offset${quote} < ${file.trimmedBelow})`)
    .join(' AND ')

/**
 * DuckDB fails a whole query for one value with half of a surrogate pair, which JSON allows. In such a value, this column replaces the
 * escaped surrogates by U+FFFD. It is null for any value that DuckDB still cannot read.
 */
const JSON_COLUMN = String.raw`CASE form WHEN 'json' THEN coalesce(try(decode(value)::JSON),
  try(regexp_replace(decode(value), '\\ud[89a-f]\w\w', '\\ufffd', 'gi')::JSON)) END AS json`

/** SQL that defines a view with the topic's name. `endpoint` is the URL of an S3 server other than Amazon's. */
export function duckdbQuery(topic: string, files: readonly ListedFile[], endpoint?: URL): string {
  const server = endpoint
    ? `, ENDPOINT ${sqlText(endpoint.host)}, URL_STYLE 'path', USE_SSL ${endpoint.protocol === 'https:'}`
    : ''
  const secret = files[0]!.address.startsWith('s3:')
    ? `CREATE OR REPLACE SECRET synod (TYPE s3, PROVIDER credential_chain${server});\n`
    : ''
  const condition = untrimmed(files, '"')
  return `${secret}CREATE OR REPLACE VIEW "${topic}" AS
SELECT *, ${JSON_COLUMN}
FROM read_parquet([
${files.map(({ address }) => `  ${sqlText(address)}`).join(',\n')}
], hive_partitioning = true)${condition && `\nWHERE ${condition}`};
SELECT count(*) AS records FROM "${topic}";`
}

/** The same for PySpark. `location` is the topic's folder. */
export function sparkQuery(topic: string, location: string, files: readonly ListedFile[], endpoint?: URL) {
  const isS3 = location.startsWith('s3:')
  const path = (address: string) => JSON.stringify(isS3 ? `s3a${address.slice(2)}` : `file://${address}`)
  // Spark reads the path of a file as a pattern.
  const literal = (address: string) => path(address.replaceAll(/[\\*?[\]{}]/g, '\\$&'))
  const server =
    isS3 && endpoint
      ? `.option("fs.s3a.endpoint", ${JSON.stringify(endpoint.origin)}).option("fs.s3a.path.style.access", "true")`
      : ''
  const condition = untrimmed(files, '`')
  // The name of a view can have neither a dot nor a hyphen.
  const view = `\`${topic.replaceAll(/\W/g, '_')}\``
  return `spark.read.option("basePath", ${path(location)})${server}.parquet(
${files.map(({ address }) => `  ${literal(address)},`).join('\n')}
)${condition && `.where("${condition}")`}.createOrReplaceTempView("${view}")
spark.sql("SELECT count(*) AS records FROM ${view}").show()`
}
