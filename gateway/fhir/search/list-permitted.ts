/**
 * Asks the node which patients and versions the caller may read, for a search across patients.
 * These questions open no record and make no audit entry.
 */
import type { ProposedVersion } from '../../../custodian-api/messages/timeline.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { Refusal } from '../../core/refusal.ts'
import type { RequestReading } from '../read/reading.ts'
import { mayHaveLinks } from '../read/scope-links.ts'
import { readableCharts, versionKey } from '../readable.ts'
import type { SortKey } from './paging.ts'

/** The most that one `custody_readable` call names. */
const VERSIONS_MAX = 512

/** A block. All pages of a list show the versions that were stored by its time. */
export interface Snapshot {
  readonly height: number
  readonly timeMs: number
}

export interface Listed extends Pick<ProposedVersion, 'subject' | 'record' | 'version' | 'bytes'> {
  /** Its place in the list. */
  readonly position: SortKey
  readonly isNewest: boolean
  readonly isUnopened?: boolean
  /** Null if the timeline is not sure of the version's type or fields. */
  readonly outline?: string | null
}

export type Proposed = ProposedVersion & Pick<Listed, 'position'>

/** Whether the token's scopes could withhold a record of this type that the node finds permitted. */
export const scopesMayWithhold = ({ filter, scopeLinks }: RequestReading, type: string): boolean =>
  filter?.limits(type) === true || (scopeLinks !== undefined && mayHaveLinks(type))

function refuseOldNode(error: unknown): never {
  if (errorCode(error) !== 'RPC_PARAMS_INVALID') throw error
  throw new Refusal(
    503,
    'GATEWAY_UNAVAILABLE',
    "for lists and polling, upgrade the institution's node",
  )
}

/**
 * Fetches the newest block, and a superset of the patients whom the caller may read. `subjects` is
 * null if they are too many to name.
 */
export async function fetchListStart({
  context,
  caller,
}: RequestReading): Promise<{ readonly newest: Snapshot; readonly subjects: Uint8Array[] | null }> {
  const { client } = context.institution
  // An application's account may be at another institution. Its charts are known and only the block
  // is needed, so the institution's account is named instead.
  const reader = toHex((caller.charts ? client : caller.client).signer().id)
  const params = { reader, purpose: caller.purpose, subjects: [], startsList: true }
  const { asOf, list } = await client
    .callSigned(
      'custody_readable',
      { ...params, consistency: 'linearizable' },
      { signal: context.signal },
    )
    .catch(refuseOldNode)
  const { timeMs, grantors } = list!
  return {
    newest: { height: asOf.height, timeMs },
    subjects: grantors === null ? null : grantors.map((each) => fromHex(each)),
  }
}

/**
 * Keeps the versions that the caller may open now, in their order, so that no access decision names
 * a withheld one. A version is dropped if the caller may open one of its `newer` versions.
 */
export async function permittedAmong(
  { context, caller }: RequestReading,
  proposed: readonly Proposed[],
): Promise<Listed[]> {
  const unchecked = proposed.flatMap((each) =>
    [each, ...each.newer].map(({ record, version }) => ({
      subject: toHex(each.subject),
      record: toHex(record),
      version,
    })),
  )
  const permitted = new Set<string>()
  const newest = new Map<string, number>()
  while (unchecked.length > 0) {
    const versions = unchecked.splice(0, VERSIONS_MAX)
    const charts = await readableCharts(context, caller, { versions }).catch(refuseOldNode)
    for (const { record, version } of charts.flatMap(({ records }) => records)) {
      permitted.add(versionKey(record, version))
      newest.set(record, Math.max(version, newest.get(record) ?? 0))
    }
  }
  const isPermitted = ({ record, version }: Pick<Listed, 'record' | 'version'>): boolean =>
    permitted.has(versionKey(record, version))
  return proposed
    .filter((each) => isPermitted(each) && !each.newer.some(isPermitted))
    .map((each) => ({ ...each, isNewest: newest.get(toHex(each.record)) === each.version }))
}
