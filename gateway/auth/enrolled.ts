/**
 * Finds the ledger account of a caller, or enrols one, and remembers it in the store `callers`.
 *
 * Read-back is a client's right to read its institution's own charts. A network mark is a permanent
 * note on the network, which outlives the gateway's store (see rollback/network-marks.ts).
 */
import { keysFromSeeds } from '../../client/account.ts'
import { getDirectories, type StaffEntry } from '../../client/actions/staff/get-directories.ts'
import { rethrowUnlessBeforeUpgrade } from '../../institution/core/before-upgrade.ts'
import type { Card } from '../../institution/enrolment/card-file.ts'
import { cardId, enrol } from '../../institution/enrolment/enrolment.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { Role } from '../../primitives/calls/attributes.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import type { Store } from '../core/store.ts'
import { NetworkMarks } from '../rollback/network-marks.ts'
import { CREDENTIAL_KINDS, wantedFor, type CredentialKind, type History } from './certifications.ts'
import { readStanding } from './standing.ts'

/** What the configuration or the identity provider says about a caller. */
export interface Profile {
  /** Never changes for one caller, such as `client lab`. */
  readonly id: string
  readonly kind: 'service' | 'clinician'
  readonly name: string
  readonly role: Role | undefined
  readonly readBack: boolean
  /** The id of the profile whose account it uses, if it has none of its own. */
  readonly accountOf?: string | undefined
  /** Whether this is the account of a clinician's applications, rather than her own sign-in. */
  readonly isStandIn?: boolean
  /** When the identity provider issued the token, in seconds. */
  readonly issuedAtS?: number | undefined
}

/** A stored caller. Its `role`, `readBack` and `untilMs` are what release 0.2.0 last certified. */
export interface Enrolled extends Profile {
  /** In hex. Empty until the first enrolment has finished. */
  readonly account: string
  readonly untilMs: number
  readonly granted?: readonly CredentialKind[]
  /** The staff directory has yet to get the name. */
  readonly isUnlisted?: boolean
  /** The person's earlier accounts whose bars this account has taken over, in hex. */
  readonly inheritedFrom?: readonly string[]
}

export const callersOf = (context: GatewayContext): Promise<Store<Enrolled>> =>
  context.store('callers', NO_PATIENTS)

/** Derives a caller's keys from the gateway's key file and the id of its profile. */
export function callerKeys(
  secret: (label: string) => Uint8Array,
  id: string,
): { readonly keys: ReturnType<typeof keysFromSeeds>; readonly card: Card } {
  const keys = keysFromSeeds(secret(`caller sign ${id}`), secret(`caller seal ${id}`))
  const signKey = ed25519KeyId(keys.signer.publicKey)
  return { keys, card: { signKey, sealKey: keys.sealKeys.publicKey, tagKey: new Uint8Array(32) } }
}

/**
 * Returns what was certified for a caller. A row without `granted` had all that its profile wants.
 */
export function historyOf({ role, readBack, untilMs, granted }: Enrolled): History {
  const values = wantedFor(role, readBack)
  return {
    granted: granted ?? CREDENTIAL_KINDS.filter((credential) => values[credential] !== undefined),
    unmarked: { values, untilMs },
  }
}

/** Names the network mark that records a caller's account, in hex. */
const enrolmentMark = (id: string): string => `caller ${id}`

/** Whether the caller was ever enrolled. It works even after the gateway has lost its store. */
export async function wasEnrolled(context: GatewayContext, id: string): Promise<boolean> {
  const { card } = callerKeys((label) => context.secret(label), id)
  const { custodian } = context.institution
  if ((await custodian.enrolment(cardId(card))) !== undefined) return true
  return context.service(NetworkMarks).has(enrolmentMark(id))
}

/** Enrols a caller unless it has an account. It opens no store. */
export async function enrolCaller(
  context: GatewayContext,
  { id, kind, readBack }: Profile,
): Promise<{ readonly account: Uint8Array; readonly isNew: boolean }> {
  const { institution } = context
  const { card } = callerKeys((label) => context.secret(label), id)
  // A recovered custodian has forgotten all enrolments, so we look for the account on the network
  // before we enrol another.
  if ((await institution.custodian.enrolment(cardId(card))) === undefined) {
    let account = await context.service(NetworkMarks).read<string>(enrolmentMark(id))
    if (account === undefined && readBack) account = await findReadBackAccount(context, card)
    if (account !== undefined) return { account: fromHex(account), isNew: false }
  }
  return enrol(institution, kind, card)
}

/**
 * Finds an account by its key among those with read-back. A client that was approved before its
 * first request has no mark, so only this list knows it.
 */
async function findReadBackAccount(
  { institution: { client } }: GatewayContext,
  { signKey }: Card,
): Promise<string | undefined> {
  const fresh = { consistency: 'linearizable' } as const
  const listed = await client
    .callSigned('identity_readBack', fresh)
    .catch(rethrowUnlessBeforeUpgrade)
  for (const { account } of listed?.items ?? []) {
    const { signKeys } = await client.callSigned('identity_account', { account, ...fresh })
    if (signKeys[0]?.key === toHex(signKey)) return account
  }
  return undefined
}

/** Returns the stored caller, enrolled if need be. Hold the store's lock for `profile.id`. */
export async function findOrEnrol(context: GatewayContext, profile: Profile): Promise<Enrolled> {
  const { id, kind, name, role, readBack } = profile
  const store = await callersOf(context)
  const stored = await store.get(id)
  if (stored !== undefined && stored.account !== '') return stored
  // Without `granted`, the caller's credentials count as granted before (see `historyOf`).
  const rebuiltRow = { id, kind, name, role, readBack, account: '', untilMs: 0 }
  const newRow = { ...rebuiltRow, granted: [], isUnlisted: true }
  // A first enrolment stores its row before it begins, so that an interrupted one is not taken for
  // one whose row was lost. A stored row without an account is such an interrupted one.
  const isFirstEnrolment = stored !== undefined || !(await wasEnrolled(context, id))
  if (isFirstEnrolment) await store.put(id, newRow)
  const { account, isNew } = await enrolCaller(context, profile)
  await context.service(NetworkMarks).add(enrolmentMark(id), toHex(account))
  // An account that exists without a row means that the row was lost, and whatever the account
  // lacks then counts as withdrawn. The exception is one that only the approval of read-back made.
  const hadAccount = !isFirstEnrolment && !isNew
  const isOnlyApproved = hadAccount && readBack && (await hasNoRoleLicenceOrName(context, account))
  const wasRowLost = hadAccount && !isOnlyApproved
  const enrolled = { ...(wasRowLost ? rebuiltRow : newRow), account: toHex(account) }
  if (wasRowLost && kind === 'clinician')
    enrolled.name = (await entryOf(context, account))?.name ?? ''
  await store.put(id, enrolled)
  return enrolled
}

/**
 * Whether the account has no role, licence or name yet. The command that approves read-back enrols
 * a client before the gateway has seen it.
 */
async function hasNoRoleLicenceOrName(
  context: GatewayContext,
  account: Uint8Array,
): Promise<boolean> {
  const { held } = await readStanding(context, account)
  if (held.role !== undefined || held.licence !== undefined) return false
  return (await entryOf(context, account)) === undefined
}

/** Reads the account's entry in this institution's staff directory. */
export async function entryOf(
  { institution: { client, member } }: GatewayContext,
  account: Uint8Array,
): Promise<StaffEntry | undefined> {
  const [directory] = await getDirectories(client, { members: [member], accounts: [account] })
  return directory?.staff[0]
}
