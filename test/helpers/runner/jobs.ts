// Says which tier each test file belongs to, and which files run in one process. Neither depends
// on measured times, so a file has the same predecessors on every machine.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export const ROOT = join(import.meta.dirname, '../../..')
/** The first ending that fits decides. */
const ENDINGS = {
  long: '.long.test.ts',
  medium: '.medium.test.ts',
  short: '.test.ts',
  browser: '.browser.ts',
  interop: '.interop.ts',
  s3: '.s3.ts',
}
/**
 * The tiers whose files share processes, because a process needs a second or two to load its
 * modules. The numbers are small enough that both processors stay busy until the end.
 */
const FILES_PER_PROCESS_MAX = { short: 50, medium: 20 }
/**
 * Files of those tiers that get a process of their own: slow ones, two that patch a library, one that
 * patches the product as it loads, one that sets the browser's region before the Spanish texts load, and
 * one that starts nodes although its neighbours run in the spare lane.
 */
const ALONE =
  /^test\/(?:e2e|sim|compat|package)\/|\/(?:yamux-windows|outgoing-proxy|portal\/spanish|hospital\/rules\.medium|announcer\.medium)\.test\.ts$/

/**
 * The files of a group run in this order in one process, and share its sample network, its browser
 * and its HAPI validator. A file that needs the sample people untouched comes first. A file that
 * kills a node or erases a sample person comes last. All files of a group ask for the same number
 * of members.
 */
const GROUPS = [
  // The first two groups have one member each. Their feed cases name the same patients.
  [
    // Its searches without a patient open every chart of the hospital, and take several pages beyond 100.
    'fhir-read/us-core',
    'feed/feed-corpus',
    'fhir-read/withheld-lists',
    'feed/updates',
    'feed/updates-fhir',
    'feed/patient-index',
    'feed/moved-visits',
    'feed/feed-cases',
    'feed/reread',
  ].map((name) => `test/gateway/${name}.long.test.ts`),
  [
    'auth/callers',
    'auth/clients',
    'fhir-read/candidates',
    'feed/review-queue',
    'fhir-write/fhir-write',
    'feed/feed-cases-mllp',
    'fhir-write/small-heap',
  ].map((name) => `test/gateway/${name}.long.test.ts`),
  [
    'fhir-read/feeds',
    'fhir-read/us-core-operations',
    'fhir-read/fhir-read',
    'fhir-read/fhir-joins',
    'fhir-read/read-sessions',
    'fhir-read/merged',
    'fhir-read/open-chart',
    'fhir-read/hospitals',
    'fhir-read/ihe',
    'auth/people',
    'fhir-write/fhir-rest',
    'auth/side-doors',
    'fhir-read/candidates-across',
    'fhir-write/lifetime',
  ].map((name) => `test/gateway/${name}.long.test.ts`),
  [
    ...['second-file', 'devices', 'feed', 'clients', 'apps', 'join'].map(
      (name) => `test/portal/${name}.browser.ts`,
    ),
    ...['validator', 'hl7v2', 'ccda', 'clients', 'gateway'].map(
      (name) => `test/outside/${name}.interop.ts`,
    ),
    'test/portal/left-out.browser.ts',
    'test/portal/writing-rules.long.test.ts',
  ],
  [
    'gateway/studies.long.test',
    'portal/patient.browser',
    'portal/records.browser',
    'package/sdk.browser',
  ].map((name) => `test/${name}.ts`),
  ['pictures', 'research'].map((name) => `test/portal/${name}.browser.ts`),
  // research.browser.ts cannot join these: after its model, a site would refuse the rewarded table here.
  ['features', 'staff'].map((name) => `test/portal/${name}.browser.ts`),
  [
    'gateway/payments',
    'e2e/drugs-demo',
    'gateway/faults/crashes',
    'gateway/faults/round-kills',
  ].map((name) => `test/${name}.long.test.ts`),
  ['emergency', 'anonymous'].map((name) => `test/e2e/${name}.long.test.ts`),
  ['closing/marker', 'one-way-in/five-routes', 'closing/names'].map(
    (name) => `test/${name}.long.test.ts`,
  ),
  // These start their own networks, and share only the loading of the modules.
  [
    'hospital/restore',
    'custodian/standby',
    'authority/stolen-operator-key',
    'portal/family-model',
    'gateway/addresses',
    'gateway/faults/lost-data',
    'gateway/faults/failover',
  ].map((name) => `test/${name}.long.test.ts`),
  // These run their own nodes in the test's process, and share only the loading of the modules.
  [
    'node/chain/contract-activation',
    'node/membership/key-rotation',
    'node/membership/start-check',
    'node/backup/backup',
    'e2e/repair-refused',
    'e2e/custody/group-commit',
    'e2e/custody/share-faults',
    'e2e/records/hl7v2-import',
    'cli/member-upgrade',
  ].map((name) => `test/${name}.long.test.ts`),
  [
    'e2e/repair',
    'node/crash',
    'node/recovery/tail',
    'node/sync/snapshot-join',
    'e2e/evidence-gossip',
    'node/api/custody-wait',
  ].map((name) => `test/${name}.long.test.ts`),
  // The first file blocks the next signature thread that gets work, so no other nodes may run before it.
  ['node/replication/leadership', 'node/true-health', 'e2e/cut-off', 'e2e/node-held'].map(
    (name) => `test/${name}.long.test.ts`,
  ),
  ['dataset', 'family', 'records/search-index', 'records/search'].map(
    (name) => `test/e2e/${name}.long.test.ts`,
  ),
  [
    'equivocation',
    'hand-over',
    'lying-leader',
    'refuses-alone',
    'two-histories',
    'races',
    'held-process',
    'cli',
    'bad-input',
    'cluster',
  ].map((name) => `test/e2e/${name}.medium.test.ts`),
  // These share a SeaweedFS server, which the last one kills.
  ['node', 'backup'].map((name) => `test/s3/${name}.s3.ts`),
  // These start their own nodes, and share the loading of the modules.
  [
    'custody/packs',
    'policy',
    'audit',
    'audit-regulators',
    'records/chart',
    'records/erasure',
    'custody/compaction',
  ].map((name) => `test/e2e/${name}.long.test.ts`),
  [
    'custody/custody',
    'health',
    'custody/lost-records',
    'custody/share-races',
    'repair-process',
    'snapshot',
  ].map((name) => `test/e2e/${name}.long.test.ts`),
  ['newcomer', 'records/patient-identity', 'consent', 'records/import', 'records/pack-import'].map(
    (name) => `test/e2e/${name}.long.test.ts`,
  ),
]

/** The slower files that only compute. No timer decides their result, so they can wait for a processor. */
const WITHOUT_TIMERS = [
  /^test\/(?:attacks|cedar|clinical|conformance|contracts|fuzz|primitives|privacy|sim|wearables)\//,
  /^test\/(?:datasets\/(?!federated)|interop\/(?!pdf-|\w+-corpus)|state\/ledger\/)/,
  /^test\/(?:authority\/.*|compat\/surface|hospital\/rules|type-level)\.medium\./,
]

/** The slower files that start no node. They have a lane of their own, which uses the pauses of the networks. */
const WITHOUT_NETWORK = [
  ...WITHOUT_TIMERS,
  /^test\/(?:datasets|history|host|institution|interop|keystore|rpc|state)\//,
  /^test\/(?:client|closing|compat|custodian|gateway|storage|vault)\/(?!announcer).*\.medium\./,
  /^test\/(?:client\/large-directory|custodian\/resting|gateway\/faults\/database).*\.long\./,
  /^test\/cli\/(?:claim-check|debug-signal|help|record-check|record-summary)[.-]/,
  /^test\/node\/(?:alerts|charts|records|sync|trail|transactions)\/.*\.medium\./,
  /^test\/deploy\/(?:helm|java-trust|nginx|systemd)\./,
  /^test\/(?:outside\/(?:mail|pyx12)|package\/(?:entries|program)|s3\/store)\./,
  /^test\/portal\/(?:chart|documents|family-screens|timeouts)\.browser\./,
]

/** The slower files that need a real disk, or that show how the product works on one. */
const ON_DISK =
  /^test\/(?:deploy|docs|outages|package\/(?!install|sdk)\w+|storage|node\/backup\/schedule)[/.]/

const SOURCES = globSync('test/**/*.{ts,tsx,js,mjs,mts}', { cwd: ROOT }).sort()
const textOf = (file) => readFileSync(join(ROOT, file), 'utf8')
const tierOf = (file) => Object.keys(ENDINGS).find((tier) => file.endsWith(ENDINGS[tier]))

export const TEST_FILES = SOURCES.filter(tierOf)

/** Files that look like tests, but that no tier would run. */
export const strayFiles = () =>
  SOURCES.filter((file) => file !== 'test/all.ts' && tierOf(file) === undefined).filter(
    (file) =>
      /\.(?:test|spec|long)\./.test(file) || /^import \w.* from 'tap'/m.test(withoutTypes(file)),
  )

const withoutTypes = (file) => textOf(file).replaceAll(/^import type .*/gm, '')

/** `name` is a tier, `slow` for every tier but the short one, or `full` for the files that have a full size. */
export function filesOf(name) {
  if (name === 'slow') return TEST_FILES.filter((file) => tierOf(file) !== 'short')
  if (name === 'full') return TEST_FILES.filter((file) => textOf(file).includes("/size.ts'"))
  return TEST_FILES.filter((file) => tierOf(file) === name)
}

/** The short tier never pauses for long, so a further lane would gain nothing there. */
const isAmong = (paths, job) =>
  job.every((file) => tierOf(file) !== 'short' && paths.some((path) => path.test(file)))

export const fitsSpareLane = (job) => isAmong(WITHOUT_NETWORK, job)
export const fitsLowPriority = (job) => isAmong(WITHOUT_TIMERS, job)

/** The short tier stays on the disk, and has the unit tests of every store. */
export const fitsMemory = (job) =>
  job.every((file) => tierOf(file) !== 'short' && !ON_DISK.test(file))

/** Medium files that start nodes have a pool for each folder. */
function mediumPoolOf(file) {
  if (fitsLowPriority([file])) return 'without timers'
  return fitsSpareLane([file]) && fitsMemory([file]) ? 'without network' : file.split('/')[1]
}

/** Files of one pool may share a process. */
function poolOf(file) {
  if (ALONE.test(file)) return file
  return { short: 'short', medium: `medium ${mediumPoolOf(file)}` }[tierOf(file)] ?? file
}

/** Divides a pool into even runs of neighbours, which load much the same modules. */
function batchesOf(pool) {
  const count = Math.ceil(pool.length / (FILES_PER_PROCESS_MAX[tierOf(pool[0])] ?? 1))
  return [...Map.groupBy(pool, (_, i) => Math.floor((i * count) / pool.length)).values()]
}

/** One list of files for each process. */
export function jobsOf(files) {
  const missing = GROUPS.flat().filter((file) => !TEST_FILES.includes(file))
  if (missing.length > 0) throw new Error(`GROUPS names files that do not exist: ${missing}`)
  const groups = GROUPS.map((group) => group.filter((file) => files.includes(file)))
  const others = files.filter((file) => !groups.flat().includes(file))
  const batches = [...Map.groupBy(others, poolOf).values()].flatMap(batchesOf)
  return [...groups.filter((group) => group.length > 0), ...batches]
}
