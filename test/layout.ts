/** The folders of the project and the imports allowed between them (docs/contributors/source-layout.md). */
import { pathInLayer } from '../docs/generate/layers.ts'

const BELOW_NODE = 'host keystore consensus contracts p2p privacy state/* vault/* storage rpc'
const RUNTIME_PARTS = `config signatures chain transactions snapshot archive sync membership
  divergence replication verify repair`
const OUTSIDE_CLI = `${BELOW_NODE} cedar client interop clinical custodian custodian-api
  institution datasets gateway node/*`

/** A folder of `node/` may import everything below the node, and these folders of `node/`. */
const inNode = (folders = '') => `${BELOW_NODE} ${folders.replaceAll(/\w+/g, 'node/$&')}`

/**
 * What each folder may import besides `primitives`. `state/*` is `state/` with all its subfolders.
 * `node`, `cli` and `vault` alone mean the files at their top level. A new entry needs an ADR.
 */
const ALLOWED: Record<string, string> = {
  primitives: '',
  consensus: '',
  p2p: '',
  rpc: '',
  privacy: '',
  clinical: '',
  interop: 'clinical',
  host: '',
  cedar: '',
  storage: '',
  contracts: 'privacy cedar',
  client: 'privacy clinical',
  keystore: 'host privacy client',
  'custodian-api': 'keystore host client contracts interop clinical privacy',
  institution: 'custodian-api keystore host client contracts interop clinical privacy storage',
  custodian:
    'institution custodian-api host keystore contracts datasets privacy client interop clinical vault storage',
  gateway:
    'institution custodian-api datasets contracts keystore host client interop clinical privacy cedar storage',
  // It imports the SDK by the package's name, like any other application.
  portal: '',
  datasets: 'host contracts client interop clinical privacy storage',

  'state/fs': 'host',
  'state/db': '',
  'state/tree': 'state/db',
  'state/world': 'state/db state/tree',
  'state/ledger': 'state/fs',
  'state/snapshot': 'state/fs state/db state/tree state/world',

  vault: 'privacy',
  'vault/blobs': 'vault storage privacy',
  'vault/s3': 'vault storage vault/blobs host privacy',
  'vault/mailbox': 'vault storage',
  'vault/shares': 'storage privacy',
  'vault/replication': 'vault storage vault/blobs vault/mailbox privacy',

  'node/config': inNode(),
  'node/signatures': inNode(),
  'node/chain': inNode('signatures'),
  'node/transactions': inNode('chain signatures'),
  'node/snapshot': inNode('chain'),
  'node/archive': inNode('chain snapshot'),
  'node/trail': inNode('chain snapshot'),
  'node/backup': inNode('config chain snapshot archive trail'),
  'node/sync': inNode('chain snapshot'),
  'node/membership': inNode('chain snapshot'),
  'node/divergence': inNode('chain sync'),
  'node/replication': inNode('chain transactions sync membership'),
  'node/verify': inNode('config signatures chain snapshot divergence'),
  'node/repair': inNode('chain snapshot sync verify'),
  'node/recovery': inNode('config signatures chain snapshot membership repair'),
  'node/runtime': inNode(RUNTIME_PARTS),
  'node/records': inNode('trail config chain membership'),
  'node/charts': inNode('chain membership records'),
  'node/search': inNode('chain membership records charts'),
  'node/directory': inNode(),
  'node/alerts': inNode('chain trail'),
  'node/api': inNode('alerts trail chain membership records directory charts search runtime'),
  node: `${BELOW_NODE} node/*`,

  'cli/devnet': 'host keystore node/config',
  'cli/support': OUTSIDE_CLI,
  'cli/demo': `${OUTSIDE_CLI} cli/support cli/devnet`,
  'cli/setup': `${OUTSIDE_CLI} cli/support cli/devnet`,
  'cli/commands': `${OUTSIDE_CLI} cli/support cli/devnet cli/demo cli/setup`,
  cli: `${OUTSIDE_CLI} cli/*`,
  main: `${OUTSIDE_CLI} cli/*`,
}

/** Imports for types alone: an interface belongs to its user, and its implementation names it. */
const ALLOWED_TYPES: Record<string, string> = {
  p2p: 'consensus',
  'node/records': 'node/runtime',
  'node/charts': 'node/runtime',
  'node/search': 'node/runtime',
  'node/directory': 'node/runtime',
}

/** Any folder that stores files may use the durable writes. */
const DURABLE_WRITES = 'host/durable-file.ts'

/** The paths that programs for 0.1.0 import. They only re-export. */
export const PUBLIC_PATHS = [
  'custodian-config',
  'custodian-keys',
  'genesis-file',
  'institution',
  'keys',
  'record-import',
  'wallet-store',
].map((name) => `node/${name}.ts`)

/** The folder whose rules apply to a file: the second level where the project has one. */
export function folderOf(path: string): string {
  const [top = '', second, rest] = pathInLayer(path).split('/')
  const hasLevels = ['node', 'cli', 'state', 'vault'].includes(top)
  return hasLevels && rest !== undefined ? `${top}/${second}` : top
}

export const hasRules = (path: string): boolean => folderOf(path) in ALLOWED

/** An add-on's worker may run that add-on's readers of files, whose types its screens name (ADR 0215). */
const usesOwnReaders = (from: string, target: string, typeOnly: boolean): boolean =>
  from.startsWith('add-ons/') &&
  target.startsWith(`add-ons/${addOnOf(from)}/interop/`) &&
  (typeOnly || from.endsWith('-worker.ts'))

export function mayImport(from: string, target: string, typeOnly: boolean): boolean {
  const own = folderOf(from)
  const other = folderOf(target)
  if (PUBLIC_PATHS.includes(target)) return false
  if (own === 'portal') return other === own || usesOwnReaders(from, target, typeOnly)
  if (own === other || other === 'primitives' || PUBLIC_PATHS.includes(from)) return true
  if (target === DURABLE_WRITES && /^(state\/|vault\/|storage$)/.test(own)) return true
  const allowed = `${ALLOWED[own] ?? ''} ${typeOnly ? (ALLOWED_TYPES[own] ?? '') : ''}`.split(/\s+/)
  return allowed.includes(other) || allowed.includes(`${other.split('/')[0]}/*`)
}

/** The folders of `add-ons/`. */
export const ADD_ONS = 'claims coin devices drugs genomics record-proofs studies trials'.split(' ')
const PAID_IN_COINS = ['claims', 'drugs', 'studies']

/** An add-on's contract lies in `contracts/`, because every node must run it. */
function addOnOf(path: string): string | undefined {
  const [top, name] = path.split('/')
  return top === 'add-ons' || (top === 'contracts' && ADD_ONS.includes(name!)) ? name : undefined
}

/** Checks one import. `target` is the file that defines what is imported. */
export function keepsAddOnsApart(from: string, target: string): boolean {
  if (from.startsWith('main/')) return true
  if (target.startsWith('main/')) return false
  if (target.startsWith('add-ons/') && !from.startsWith('add-ons/')) return false
  const own = addOnOf(from)
  const other = addOnOf(target)
  if (other === undefined || other === own) return true
  if (own === undefined) return from === 'contracts/protocols.ts'
  return other === 'coin' && PAID_IN_COINS.includes(own)
}

const GATEWAY_ROWS = [
  ['gateway.ts'],
  ['shared.ts'],
  ['work.ts', 'start-afresh.ts', 'failover'],
  ['portal-routes.ts', 'fhir-routes.ts', 'health.ts', 'metrics.ts'],
  ADD_ONS,
  ['apps', 'credentials', 'health-links', 'mllp'],
  ['feed'],
  ['portal', 'fhir', 'oauth'],
  ['auth', 'mail'],
  ['clients'],
  ['rollback'],
  ['core'],
  ['database'],
  ['config'],
]

const CUSTODIAN_ROWS = [
  ['custodian.ts'],
  ['readiness.ts'],
  ['services.ts'],
  ADD_ONS,
  ['server'],
  ['health', 'questions', 'outage'],
  ['candidates', 'timeline', 'succession'],
  ['search', 'updates', 'links', 'compaction', 'erasure', 'release', 'tombstones', 'repack'],
  ['backup', 'repair'],
  ['stores'],
  ['patients'],
  ['labels', 'keys'],
  ['lookup'],
]

const INSTITUTION_ROWS = [
  ['load', ...ADD_ONS],
  ['ingest'],
  ['identity'],
  ['updates'],
  ['writes'],
  ['links', 'tombstones', 'enrolment'],
  ['charts'],
  ['core'],
]

/** Inside these folders, each row may import only the rows below it. So they have no cycle. */
const ROWS: Record<string, string[][]> = {
  gateway: GATEWAY_ROWS,
  custodian: CUSTODIAN_ROWS,
  institution: INSTITUTION_ROWS,
}

/** Undefined if the file's top-level folder has no rows, and -1 if the file lies in none of them. */
export function rowOf(path: string): number | undefined {
  const [top, second] = pathInLayer(path).split('/')
  return ROWS[top!]?.findIndex((row) => row.includes(second!))
}

/** Imports between two add-ons of the gateway are left to `keepsAddOnsApart`. */
export function keepsRowOrder(from: string, target: string): boolean {
  const [top, own] = pathInLayer(from).split('/')
  const [otherTop, other] = pathInLayer(target).split('/')
  if (top !== otherTop || own === other || rowOf(from) === undefined) return true
  if (top === 'gateway' && addOnOf(from) && addOnOf(target)) return true
  return rowOf(from)! < rowOf(target)!
}
