// Builds the project and runs one of its programs. Usage: node scripts/run.mjs KIND [NAME] [ARGUMENT ...]
import { execFileSync, execSync } from 'node:child_process'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

/** By npm script and name: the module in dist, and what it does. */
const PROGRAMS = {
  sim: {
    core: ['test/sim/core/main', 'Paxos, replicas and storage under faults that a seed chooses'],
    brokers: ['test/sim/brokers/main', 'whole brokers, with producers, readers and an operator'],
    groups: ['test/sim/groups/main', 'the same with consumer groups and their workers'],
    keys: ['test/sim/keys/main', 'the same with keys that are created and revoked'],
    workload: [
      'test/sim/workload/main',
      'random sets of all features on the same topics, through the client library',
    ],
  },
  stress: {
    chaos: [
      'test/stress/chaos/main',
      'kills, pauses and cuts off real brokers, damages their disks, and checks the history',
    ],
    flips: ['test/stress/flips/main', 'flips bits in every kind of file of real brokers'],
    sweep: [
      'test/stress/sweeps/main',
      'cuts the power after each step on the disk, or damages each region of each file (needs root)',
    ],
    fuzz: ['test/stress/fuzz/main', 'sends odd bytes, bodies and frames'],
    linearizable: [
      'test/stress/linearizable/main',
      'checks reads and conditional writes with Porcupine (needs Go)',
    ],
    planted: [
      'test/stress/planted/main',
      'plants one-line bugs in a copy of the source, which the quick tests must catch',
    ],
    outside: [
      'test/stress/outside/main',
      'runs Schemathesis, Autobahn, Chromium, Prometheus, four proxies and Kafka programs against brokers',
    ],
    packages: [
      'test/stress/packages/main',
      'builds and runs the packages; --all also installs them (needs root)',
    ],
  },
  bench: {
    compare: [
      'bench/compare/main',
      'the workloads W1, W2 … against other systems, or --against another checkout',
    ],
    access: [
      'bench/security/access',
      'what a key adds to a produce, and whether the time of a rejection reveals anything',
    ],
    archive: [
      'bench/archive/main',
      'a topic with an archive against a plain one: producing, cold reads, a replaced broker, and memory',
    ],
    backup: [
      'bench/storage/backup',
      'MB/s of a backup and of its restore, and the time of an incremental backup',
    ],
    baseline: ['bench/throughput/baseline', 'throughput and latency of three brokers on this machine'],
    'catch-up': [
      'bench/readers/catch-up',
      'reading from the beginning, and its effect on readers at the end',
    ],
    chart: ['bench/compare/chart', 'draws the latest comparisons with NATS'],
    console: [
      'bench/browser/console',
      'the console in Chromium: load time, bytes, long tasks, CPU and memory',
    ],
    durability: ['bench/failures/durability', 'no receipt before the fdatasync of a majority (needs strace)'],
    failover: ['bench/failures/failover', 'kill -9 of the leader under load'],
    fairness: [
      'bench/security/fairness',
      'three keys flood a broker: how often a modest fourth one is refused',
    ],
    gigabyte: ['bench/throughput/gigabyte', '1 GiB in and out again: the same bytes, and flat memory'],
    groups: ['bench/groups/main', 'consumer groups: throughput, latency, idle members, a killed coordinator'],
    hostile: [
      'bench/security/hostile',
      '2,000 connections send, hold and stall, while a modest key produces and reads',
    ],
    idle: ['bench/topics/idle', 'what 1,000 idle topics cost'],
    jobs: [
      'bench/compare/main',
      "from the producer's call to the ack, against BullMQ and NATS",
      ['jobs-1', 'jobs-64'],
    ],
    'jwt-flood': ['bench/security/jwt-flood', 'produce latency during a flood of forged JWTs'],
    kafka: ['bench/kafka/main', 'against Apache Kafka: throughput, memory, start, and kill -9 of a leader'],
    keys: [
      'bench/keys/index',
      'the key index: heap, a latest value, the history of a key, and W3 with random keys',
    ],
    feeds: ['bench/keys/feeds', '10,000 users with a feed each, and opening a feed on a topic of 1 GiB'],
    conversations: [
      'bench/keys/conversations',
      'a broker’s memory during 100,000 short streams with a key each',
    ],
    'key-readers': ['bench/keys/readers', '10,000 live readers with a key each, against W1 without readers'],
    'kill-all': ['bench/failures/kill-all', 'kill -9 of all brokers under load'],
    latency: ['bench/compare/latency', 'latency up to p99.9 at fixed rates, against NATS'],
    overload: [
      'bench/throughput/overload',
      'throughput and memory when a broker is offered more than it can store',
    ],
    pauses: [
      'bench/pauses/main',
      'the pause of each client when its broker fails, also on Apache Kafka (needs root)',
    ],
    profile: ['bench/throughput/profile', 'where the leader spends its CPU time'],
    recovery: [
      'bench/failures/recovery',
      'a majority of disks is lost under load, and the commands of the manual recover',
    ],
    'replace-store': [
      'bench/failures/replace-store',
      'a disk is lost under load, and its broker votes again with an empty one',
    ],
    resize: ['bench/failures/resize', 'three brokers grow to five and shrink again under load'],
    restart: [
      'bench/topics/restart',
      'the restart of three brokers with 10,000 topics, also --against another checkout',
    ],
    retained: ['bench/storage/retained', 'whether retained data slows down new writes'],
    retention: ['bench/storage/retention', 'whether retention bounds the use of the disk under full load'],
    schedules: ['bench/schedules/main', 'records for later: lateness, a burst, and memory'],
    revocation: [
      'bench/security/revocation',
      'a key is revoked under load: the last record that it wrote or read',
    ],
    'rolling-restart': [
      'bench/failures/rolling-restart',
      'each broker is stopped and started again under load',
    ],
    scale: ['bench/topics/scale', 'the tables of bench/scale.md'],
    soak: [
      'bench/throughput/soak',
      'an hour of mixed load with retention: CPU time, p99, disk writes and memory',
    ],
    standby: ['bench/standby/main', 'what frequent backups cost the source, and the time of a promotion'],
    subscribers: [
      'bench/readers/subscribers',
      '10,000 WebSocket subscribers on one broker, of which a tenth do not read',
    ],
    'tls-storm': [
      'bench/security/tls-storm',
      '2,000 TLS handshakes at once: the longest gap between heartbeats',
    ],
    work: ['bench/work/main', 'function calls and allocated bytes per record, against the recorded figures'],
  },
  generate: {
    api: [
      'src/api/http/emit-documents',
      'the OpenAPI and AsyncAPI documents, and the generated clients that are checked in',
    ],
    recording: ['test/system/upgrade/main', 'a data folder that all later versions must read'],
    screenshots: [
      'test/system/browser/screenshots',
      'a cluster with sample data, and pictures of the console',
    ],
  },
}
/** Arguments that begin with no name, such as a seed, go to these. */
const DEFAULTS = { sim: 'core', bench: 'compare' }

const [kind, ...words] = process.argv.slice(2)
const programs = PROGRAMS[kind]
const isNamed = Object.hasOwn(programs, words[0])
const name = isNamed ? words.shift() : /^(?:-|W?\d)/.test(words[0] ?? '') ? DEFAULTS[kind] : undefined

if (name === undefined) {
  if (words.length > 0) console.error(`There is no program '${words[0]}'.\n`)
  console.log(`Usage: npm run ${kind} -- NAME [ARGUMENT ...]\n`)
  for (const [each, [, purpose]] of Object.entries(programs)) console.log(`  ${each.padEnd(17)}${purpose}`)
  process.exit(words.length > 0 ? 2 : 0)
}

// The bundle contains the API's documents, so it cannot be built before them.
execSync(name === 'api' ? 'node scripts/transpile.mjs' : 'npm run --silent build', { stdio: 'inherit' })
// The program runs in this process, so that it gets the signals.
const [path, , firstWords = []] = programs[name]
const file = resolve('dist', `${path}.js`)
process.argv.splice(1, Infinity, file, ...firstWords, ...words)
await import(pathToFileURL(file).href)
if (name === 'api') execFileSync(resolve('clients/generate.sh'), { stdio: 'inherit' })
