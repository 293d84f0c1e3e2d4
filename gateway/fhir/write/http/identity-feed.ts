/** PIXm's identity feed (ITI-104): registration revises and merges by `PUT Patient?identifier=`. */
import { listMergeHistory } from '../../../../client/actions/merges.ts'
import { toIdentity } from '../../../../custodian-api/patients/patient-identity.ts'
import { mayBeOnePerson } from '../../../../institution/identity/identify.ts'
import { asList, asObject, valuesAt } from '../../../../interop/fhir/json.ts'
import { identifiersOf, parseSearch, type Identifier } from '../../../../interop/fhir/search.ts'
import { fromHex, toHex } from '../../../../primitives/bytes.ts'
import type { Caller } from '../../../auth/caller.ts'
import { mayMerge } from '../../../auth/may-merge.ts'
import type { GatewayContext } from '../../../core/context.ts'
import { changeMerge } from '../../../core/merges.ts'
import { Refusal } from '../../../core/refusal.ts'
import { allAccountsOf } from '../../readable.ts'
import { extractIdentity } from '../patients/find-patient.ts'
import { awaitQueuedMessages } from '../patients/named-patients.ts'
import { conditionIsOwnIdentifier } from '../shared/bundle-references.ts'
import { Lookups } from '../shared/lookups.ts'
import type { ParsedWrite, Write } from '../shared/write.ts'
import type { Written } from '../shared/written.ts'
import { requireWritten, transact } from '../transact.ts'

/** Whether a write is a conditional update of a Patient by one of her own identifiers. */
export const isIdentityFeed = ({ write, refusal }: ParsedWrite): boolean =>
  write.type === 'Patient' && write.isUpdate && !refusal && conditionIsOwnIdentifier(write)

/** Finds the account with these identifiers. Undefined if there is none, or more than one. */
async function findOnlyAccount(
  { institution }: GatewayContext,
  identifiers: readonly Identifier[],
): Promise<string | undefined> {
  const [account, other] = await institution.custodian.findAccounts(toIdentity({ identifiers }))
  return account && !other ? toHex(account) : undefined
}

const findByCondition = (
  context: GatewayContext,
  { condition }: Write,
): Promise<string | undefined> =>
  findOnlyAccount(context, parseSearch(`Patient?${condition}`)!.identifiers)

/**
 * Turns the write into an update by id, which may correct the account, if only the name or only the
 * birth date differs. If both differ, the identifier is wrong instead.
 */
async function asRevision(context: GatewayContext, caller: Caller, write: Write): Promise<Write> {
  const id = mayMerge(context, caller) ? await findByCondition(context, write) : undefined
  if (id === undefined) return write
  const claim = await extractIdentity(new Lookups(context, caller), write)
  const compared = await context.institution.custodian.claimIdentity(fromHex(id), claim, 'check')
  const other = compared.differing[0] === 'name' ? 'birthDate' : 'name'
  const isRevised = compared.differing.length === 1 && compared.agreeing.includes(other)
  return isRevised ? { ...write, id } : write
}

/**
 * Returns the reason not to merge two accounts, if there is one. A number may be mistyped, and a
 * feed repeats itself after staff have undone its mistake.
 */
async function findReasonNotToMerge(
  { institution: { client, custodian } }: GatewayContext,
  from: string,
  into: string,
): Promise<string | undefined> {
  const lastMergeChange = (await listMergeHistory(client, fromHex(from))).findLast(
    ({ change }) => change !== 'released',
  )?.change
  if (lastMergeChange === 'unmerged' || lastMergeChange === 'declined')
    return 'a merge of this patient was undone or declined; use $merge'
  const detailsOf = async (account: string) => (await custodian.patient(fromHex(account))).identity
  const a = await detailsOf(from)
  const b = await detailsOf(into)
  // As in a revision, either the name or the birth date may differ.
  if (a.birthDates.some((date) => b.birthDates.includes(date)) || mayBeOnePerson([a], [b]))
    return undefined
  return 'neither the names nor the birth dates agree'
}

type MergeOutcome =
  | { readonly kind: 'not asked' | 'merged' }
  | { readonly kind: 'not merged'; readonly reason: string }

const notMerged = (reason: string): MergeOutcome => ({ kind: 'not merged', reason })

/** Merges a Patient that is not active into the one that its `replaced-by` link names. */
async function mergeIfReplaced(
  context: GatewayContext,
  caller: Caller,
  write: Write,
): Promise<MergeOutcome> {
  const survivors = asList(write.resource['link'])
    .filter((link) => asObject(link)?.['type'] === 'replaced-by')
    .flatMap((link) => identifiersOf(valuesAt(link, 'other.identifier')))
  if (survivors.length === 0 || write.resource['active'] === true) return { kind: 'not asked' }
  if (!mayMerge(context, caller)) return notMerged('this client may not merge')
  const from = await findByCondition(context, write)
  const into = await findOnlyAccount(context, survivors)
  if (!from || !into) return notMerged('each identifier must name exactly one patient here')
  // The list has all accounts that are merged with `from`, the survivor first.
  const mergedAccounts = await allAccountsOf(context, from)
  if (mergedAccounts.includes(into)) return { kind: 'merged' }
  if (mergedAccounts[0] !== from) return notMerged('this patient is merged in another way')
  const doubt = await findReasonNotToMerge(context, from, into)
  if (doubt !== undefined) return notMerged(doubt)
  const by = { account: toHex(caller.client.signer().id), name: caller.details.who }
  try {
    const { state } = await changeMerge(context, { from, into, action: 'merge', by })
    if (state === 'merged') return { kind: 'merged' }
    return notMerged('both accounts have a wallet, and both must agree')
  } catch (error) {
    if (error instanceof Refusal && !error.retryable) return notMerged(error.message)
    throw error
  }
}

/** Stores the Patient, and then merges her if the resource says that another replaces her. */
export async function feedIdentity(
  context: GatewayContext,
  caller: Caller,
  write: Write,
): Promise<Written> {
  await awaitQueuedMessages(context, caller, [write])
  const revision = await asRevision(context, caller, write)
  const [outcome] = await transact(context, caller, [{ write: revision }], { isAtomic: true })
  const written = requireWritten(outcome!)
  const merge = await mergeIfReplaced(context, caller, write)
  const mergeWarnings = merge.kind === 'not merged' ? [`nothing was merged: ${merge.reason}`] : []
  return { ...written, warnings: written.warnings.concat(mergeWarnings) }
}
