/** Step 2 in transact.ts: completes a request's writes, and applies the rules for its writer. */
import { toHex } from '../../../../primitives/bytes.ts'
import type { Caller } from '../../../auth/caller.ts'
import type { GatewayContext } from '../../../core/context.ts'
import type { Refusal } from '../../../core/refusal.ts'
import { baseUrlOf } from '../../http.ts'
import type { UnfiledPlace } from '../../unfiled.ts'
import { BundleReferences } from '../shared/bundle-references.ts'
import { Lookups } from '../shared/lookups.ts'
import type { RefusalsByWrite } from '../shared/outcome.ts'
import type { UnfiledPlaces } from '../shared/targets.ts'
import type { ParsedWrite, Write } from '../shared/write.ts'
import { findPersonalDevices } from './devices.ts'
import { findUnfiled } from './find-unfiled.ts'
import { rulesFor } from './write-rules.ts'
import type { WriteRules } from './rule-types.ts'

export interface TransactOptions {
  /** One refusal stops all writes. Otherwise the others are stored. */
  readonly isAtomic: boolean
  /** `meta.security` of the bundle, which holds for every entry. */
  readonly security?: readonly unknown[]
  /** For a bulk import, which takes ids in the server's format as the sender's. */
  readonly isImport?: boolean
  /** A bulk import stores nothing in a chart that has some of its lines from another source. */
  readonly refusesDoubled?: boolean
  /**
   * The writes are the entries of a document, and the first is its Patient. Nothing is stored
   * without that Patient, or in another patient's chart.
   */
  readonly isDocument?: boolean
  /**
   * The caller builds the writes from stored records, so it starts again itself if another writer
   * gets there first (`Overtaken`).
   */
  readonly isAttempt?: boolean
  /** Called for each new account. The account remains even if the request then fails. */
  readonly onEnrolled?: () => void
}

/** The parts of a request that are the same for all later steps. */
export interface AdmittedRequest {
  readonly context: GatewayContext
  readonly caller: Caller
  readonly options: TransactOptions
  /** The writes that were sent, in order and including the refused ones, and then the copies. */
  readonly writes: readonly Write[]
  readonly bundle: BundleReferences
  readonly lookups: Lookups
  readonly rules: WriteRules
  /** The institution's own account, in hex. Its chart holds practitioners and other providers. */
  readonly institutionChart: string
}

export interface Admission {
  readonly request: AdmittedRequest
  readonly refusals: RefusalsByWrite
  readonly unfiledPlaces: UnfiledPlaces
}

/**
 * Adds a copy of each upload and catalogue entry that the writes need, and applies the caller's
 * rules to all. Returns the request for the later steps, and the refusals so far.
 */
export async function admitRequest(
  context: GatewayContext,
  caller: Caller,
  sent: readonly ParsedWrite[],
  options: TransactOptions,
): Promise<Admission> {
  // A document's ids are its author's, so only its references to Binaries count: an upload's id
  // can only be this gateway's. Undefined means all types.
  const onlyType = options.isDocument ? 'Binary' : undefined
  // An application (`grant.author`) gets no copies, because it may not change a chart's copy of a
  // catalogue entry.
  const { copies, places } = caller.grant.author
    ? { copies: [], places: new Map<Write, UnfiledPlace>() }
    : await findUnfiled(context, caller, sent, onlyType)
  const parsed = [...sent, ...copies]
  const original = parsed.map(({ write }) => write)
  const bundle = BundleReferences.index(original, baseUrlOf(context))
  const personal = findPersonalDevices(original, bundle, places)

  const lookups = new Lookups(context, caller)
  const isRelay = options.isImport === true || options.isDocument === true
  const rules = rulesFor({ context, caller, lookups, bundle, isRelay })
  const admitted = await rules.admit(parsed)

  const writes: Write[] = []
  const refusals = new Map<Write, Refusal>()
  const unfiledPlaces = new Map<Write, UnfiledPlace | undefined>()
  for (const [at, before] of original.entries()) {
    const { write: marked, refusal } = admitted[at]!
    const write = personal.has(before) ? { ...marked, isPersonal: true } : marked
    writes.push(write)
    unfiledPlaces.set(write, places.get(before))
    if (refusal !== undefined) refusals.set(write, refusal)
  }
  const institutionChart = toHex(context.institution.client.signer().id)
  const request = {
    context,
    caller,
    options,
    writes,
    bundle: bundle.withWrites(writes),
    lookups,
    rules,
    institutionChart,
  }
  return { request, refusals, unfiledPlaces }
}
