/** Reads who may act for a patient, and what they have asked for, with state proofs. */
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import {
  appointmentRow,
  nominationRow,
  STOPPED_EPOCH,
  UNLIMITED,
} from '../../../primitives/calls/appointments.ts'
import type { Appointment, Nomination } from '../../../primitives/calls/appointments.ts'
import {
  actingRepresentatives,
  familyRow,
  NO_FAMILY,
  PETITION_TIMES,
  petitionRow,
  petitionState,
} from '../../../primitives/calls/guardians.ts'
import type {
  Circle,
  Family,
  Petition,
  PetitionAim,
  Petitioners,
  PetitionState,
  Representative,
} from '../../../primitives/calls/guardians.ts'
import { overruleRow } from '../../../primitives/calls/overrules.ts'
import { decode } from '../../../primitives/codec.ts'
import { errorCode } from '../../../primitives/error.ts'
import {
  appointmentKey,
  FAMILY_LIST_LIMITS,
  familyKey,
  isOpenPetition,
  nominationKey,
  openCircleKey,
  overruleKey,
  petitionKey,
} from '../../../primitives/rows/family-rows.ts'
import type { RpcPetitionList } from '../../../primitives/rpc-types.ts'
import { provenAccount, signedOf } from '../../charts/sources.ts'
import { withTransport } from '../../create-client.ts'
import type { Client, SignedOptions } from '../../create-client.ts'
import { catchUp } from '../../notices/catch-up.ts'
import { clientError } from '../../errors.ts'
import { fingerprintOf, type PublicKeys } from '../../family/fingerprint.ts'
import { bytesOf } from '../../hex.ts'
import { unlessSilent } from '../../transports/silence.ts'
import { getStateProof } from '../get-state-proof.ts'

/** Time for each node after the first to list its petitions. */
const OTHER_NODE_MS = 3_000

export interface PetitionView {
  readonly id: Uint8Array
  readonly subject: Uint8Array
  readonly aim: PetitionAim['kind'] | 'appointment'
  /** Whom staff ask to appoint. */
  readonly appointment: Nomination['aim']['value'] | null
  /** The new keys, in a recovery or hand-over. */
  readonly keys: PublicKeys | null
  /** Of the new keys, in a recovery or hand-over. Compare it with the patient before approving. */
  readonly fingerprint: string | null
  readonly state: PetitionState
  /** It has an effect or can still get one, and a veto would end it unless `overrulesVeto` is set. */
  readonly open: boolean
  /** Set on an open recovery that the governance key has approved. Only guardians can veto it. */
  readonly overrulesVeto?: true
  readonly by: Petitioners
  readonly approvals: readonly Uint8Array[]
  readonly needed: number
  readonly startedMs: number
  /** The end of the delay. Null while approvals are missing. */
  readonly readyMs: number | null
  /** When it expires. For access, this is when the guardians can read no longer. */
  readonly untilMs: number
}

export type RepresentativeView = Representative & Pick<Appointment, 'level' | 'byStaff'>

export interface FamilyView {
  readonly subject: Uint8Array
  readonly circle: Circle | null
  /** Officers can neither recover the account nor appoint, because she leaves that to her guardians. */
  readonly barsOfficers: boolean
  /** Those who can act now. */
  readonly representatives: readonly RepresentativeView[]
  /** The patient's institution attests death or incapacity. */
  readonly attested: boolean
  readonly officersBarredUntilMs: number
  /**
   * The positions that give nothing until they are given again, because their account has been
   * recovered since. Accounts are in hex. It is the node's word, and absent if there are none.
   */
  readonly lapsed?: RpcPetitionList['lapsed']
  /** Newest first: the open ones and a few closed ones. */
  readonly petitions: readonly PetitionView[]
  /** No node could read all of the audit archive, so petitions older than 90 days may be missing. */
  readonly incomplete?: true
}

export interface WardView extends Omit<FamilyView, 'petitions' | 'incomplete'> {
  /** The institution that enrolled the patient. */
  readonly member: number
  readonly isGuardian: boolean
  readonly isRepresentative: boolean
}

/**
 * The family of `subject`, by default the signing account, which may be suspended. A proof cannot
 * show that a list is complete, so every node is asked for petitions, and one honest node is enough.
 * Throws `RPC_NOT_FOUND` to a caller who has no part in it, and `UPGRADE_VOTE_MISSING`.
 */
export async function getFamily(
  client: Client,
  options: SignedOptions & { readonly subject?: Uint8Array } = {},
): Promise<FamilyView> {
  const signed = signedOf(options)
  const subject = options.subject ?? client.signer(options.account).id
  const params = { subject: toHex(subject), consistency: 'linearizable' } as const
  let lapsed: FamilyView['lapsed']
  let isComplete = false
  const ask = async (asked: Client, limits = {}): Promise<[string, Client][]> => {
    const answer = await asked.callSigned('family_petitions', params, {
      ...signed,
      ...limits,
    })
    const { items, nominations = [] } = answer
    if (asked === client) lapsed = answer.lapsed
    isComplete ||= !answer.incomplete
    const { openMax, closedMax } = FAMILY_LIST_LIMITS
    return [...items, ...nominations].slice(0, openMax + closedMax).map((id) => [id, asked])
  }
  const askOther = (asked: Client): ReturnType<typeof ask> =>
    unlessSilent(
      client.transport,
      asked.transport,
      ask(asked, { timeoutMs: OTHER_NODE_MS, retries: 0 }),
    )
  const others = client.transport.nodes().slice(1)
  const [first, further] = await Promise.all([
    ask(client),
    Promise.allSettled(others.map((node) => askOther(withTransport(client, node)))),
  ])
  const listed = new Map(first)
  const unlisted = new Map(
    further
      .flatMap((each) => (each.status === 'fulfilled' ? each.value : []))
      .filter(([id]) => !listed.has(id)),
  )
  // The node that lists a petition must prove it. One that invents an id is ignored.
  const prove = async ([hex, lister]: [string, Client]) => {
    const id = bytesOf('items', hex, 32)
    return { id, row: await provenPetition(lister, id, signed) }
  }
  const extra = await Promise.allSettled([...unlisted].map(prove))
  const rows = extra.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []))
  for (const each of listed) rows.push(await prove(each))
  const { family, nowMs } = await provenFamily(client, subject, signed)
  const views = rows
    .filter(({ row }) => equalBytes(row.subject, subject))
    // A family row that is older than a petition must not make it look void.
    .map(({ id, row }) => petitionView(id, row, notBefore(family, row), nowMs))
    .sort((a, b) => b.startedMs - a.startedMs)
  const petitions = await Promise.all(views.map((each) => markOverruling(client, each, signed)))
  return {
    ...(await familyView(client, subject, { family, nowMs }, signed)),
    petitions,
    ...(lapsed && { lapsed }),
    ...(!isComplete && { incomplete: true }),
  }
}

/** Throws `RPC_NOT_FOUND` for an unknown id, and to a caller who has no part in the petition. */
export async function getPetition(
  client: Client,
  id: Uint8Array,
  options: SignedOptions = {},
): Promise<PetitionView> {
  const signed = signedOf(options)
  await catchUp(client, signed)
  const row = await provenPetition(client, id, signed)
  const { family, nowMs } = await provenFamily(client, row.subject, signed)
  return markOverruling(client, petitionView(id, row, notBefore(family, row), nowMs), signed)
}

export interface WardOptions extends SignedOptions {
  /** Called if the node cannot read all of its archive. Wards of over 90 days may then be missing. */
  readonly onIncomplete?: () => void
}

/** The patients of whom the signing account is a guardian or representative. */
export async function listWards(client: Client, options: WardOptions = {}): Promise<WardView[]> {
  const signed = signedOf(options)
  const own = client.signer(options.account).id
  const { items, incomplete } = await client.callSigned(
    'family_wards',
    { consistency: 'linearizable' },
    signed,
  )
  if (incomplete) options.onIncomplete?.()
  const wards: WardView[] = []
  for (const hex of items.slice(0, FAMILY_LIST_LIMITS.wardsMax)) {
    const subject = bytesOf('items', hex, 32)
    const proven = await provenFamily(client, subject, signed).catch((error: unknown) => {
      // The patient dismissed the caller a moment ago.
      if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
    })
    if (proven === undefined) continue
    const view = await familyView(client, subject, proven, signed)
    const isGuardian = view.circle?.guardians.some((each) => equalBytes(each, own)) === true
    const isRepresentative = view.representatives.some(({ account }) => equalBytes(account, own))
    if (!isGuardian && !isRepresentative) continue
    const { member } = await provenAccount(client, subject, signed)
    wards.push({ ...view, member, isGuardian, isRepresentative })
  }
  return wards
}

async function provenFamily(
  client: Client,
  subject: Uint8Array,
  signed: SignedOptions,
): Promise<{ readonly family: Family; readonly nowMs: bigint }> {
  const { value, timeMs } = await getStateProof(client, { key: familyKey(subject) }, signed)
  const family = value === undefined ? NO_FAMILY : decode(familyRow, value)
  // An idle chain makes no blocks, so its newest time may be long ago.
  return { family, nowMs: BigInt(Math.max(timeMs, client.nowMs())) }
}

/** Undefined also if the node refuses the proof, as it does for a table that it does not know yet. */
async function provenIfShown(
  client: Client,
  key: Uint8Array,
  signed: SignedOptions,
): Promise<Uint8Array | undefined> {
  try {
    return (await getStateProof(client, { key }, signed)).value
  } catch (error) {
    if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
    return undefined
  }
}

async function provenPetition(
  client: Client,
  id: Uint8Array,
  signed: SignedOptions,
): Promise<Petition | Nomination> {
  const petition = await provenIfShown(client, petitionKey(id), signed)
  if (petition !== undefined) return decode(petitionRow, petition)
  const { value } = await getStateProof(client, { key: nominationKey(id) }, signed)
  if (value !== undefined) return decode(nominationRow, value)
  throw clientError('CLIENT_PETITION_UNKNOWN', { details: { petition: toHex(id) } })
}

/** Sets `overrulesVeto` if the account's overrule names this petition. */
async function markOverruling(
  client: Client,
  view: PetitionView,
  signed: SignedOptions,
): Promise<PetitionView> {
  if (!view.open || view.aim !== 'recovery' || view.by !== 'officers') return view
  const row = await provenIfShown(client, overruleKey(view.subject), signed)
  const named = row && decode(overruleRow, row).petition
  return named && equalBytes(named, view.id) ? { ...view, overrulesVeto: true } : view
}

const notBefore = (family: Family, { epoch }: Petition | Nomination): Family =>
  epoch > family.epoch && epoch !== STOPPED_EPOCH ? { ...family, epoch } : family

async function familyView(
  client: Client,
  subject: Uint8Array,
  { family, nowMs }: { readonly family: Family; readonly nowMs: bigint },
  signed: SignedOptions,
): Promise<Omit<FamilyView, 'petitions'>> {
  const representatives: RepresentativeView[] = []
  for (const each of actingRepresentatives(family, nowMs)) {
    const row = await provenIfShown(client, appointmentKey(subject, each.account), signed)
    const { level, byStaff } = row === undefined ? UNLIMITED : decode(appointmentRow, row)
    representatives.push({ ...each, level, byStaff })
  }
  const barsOfficers =
    family.circle !== null &&
    (await provenIfShown(client, openCircleKey(subject), signed)) === undefined
  return {
    subject,
    circle: family.circle,
    barsOfficers,
    representatives,
    attested: family.attested,
    officersBarredUntilMs: Number(family.officersBarredUntil),
  }
}

function petitionView(
  id: Uint8Array,
  row: Petition | Nomination,
  family: Family,
  nowMs: bigint,
): PetitionView {
  const { subject, aim, by, approvals, needed, startedMs, readyMs } = row
  const { approvalMs, accessMs, completionMs } = PETITION_TIMES
  const openMs = aim.kind === 'access' ? accessMs : completionMs
  const state = petitionState(row, family, nowMs)
  return {
    id,
    subject,
    aim: aim.kind,
    appointment: aim.kind === 'appointment' ? aim.value : null,
    keys: 'signKey' in aim.value ? aim.value : null,
    fingerprint: 'signKey' in aim.value ? fingerprintOf(aim.value) : null,
    state,
    open: isOpenPetition(state),
    by,
    approvals,
    needed,
    startedMs: Number(startedMs),
    readyMs: readyMs === null ? null : Number(readyMs),
    untilMs: Number(readyMs === null ? startedMs + approvalMs : readyMs + openMs),
  }
}
