/**
 * Carries a patient's refusals, which are her consent directives that deny, from her erased or lost
 * accounts to a new one (ADR 0146).
 *
 * Those are her former accounts. A refusal names records by tags, which differ for each account, so
 * it is restated from the tags' meanings (`restate.ts`). A copy is `exact`, or `widened` to refuse
 * more if a meaning is lost. Its origin is a keyed hash of the old refusal, by which the ledger
 * carries it once.
 */
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../client/create-client.ts'
import { sendMeanings } from '../../client/directives/meanings.ts'
import { meansTheSame } from '../../client/directives/stored.ts'
import { resultOf } from '../../client/failed-call.ts'
import { origins } from '../../contracts/consent/carried.ts'
import { directiveCounts, liveLists } from '../../contracts/consent/directives.ts'
import {
  hasStandIn,
  leavesHerRoom,
  sizeOf,
  STAND_IN,
} from '../../contracts/consent/carried-room.ts'
import { accounts } from '../../contracts/identity/accounts.ts'
import type { Reader } from '../../contracts/runtime/table.ts'
import { remoteState, type RemoteState } from '../../datasets/remote-state.ts'
import { isOptOut } from '../../primitives/calls/directives/opt-out.ts'
import { CARRYING_PROTOCOL, OPT_OUT_PROTOCOL } from '../../primitives/protocol.ts'
import { fingerprintKeyOf } from '../../privacy/fingerprint-key.ts'
import type { TagDictionary } from '../../privacy/tags.ts'
import {
  allDirectives,
  createdHeightOf,
  isOwnPatient,
  deriveOrigin,
  readFormerRefusals,
} from './former-refusals.ts'
import type { CarryParts, FormerRefusal } from './former-refusals.ts'
import { saveMeanings } from './kept-meanings.ts'
import { restate, type Restated } from './restate.ts'

interface RefusalCopy extends Restated {
  readonly origin: Uint8Array
}

/**
 * Gives an account each refusal of `formers` that it has never had. Safe to repeat: a refusal that
 * she has lifted stays lifted. Returns false if any must wait for the vote on a protocol.
 */
export async function carryRefusals(
  services: CarryParts,
  patient: Uint8Array,
  formers: readonly Uint8Array[],
): Promise<boolean> {
  const { client, signal } = services
  const { tags } = await services.remainsOf(patient)
  // An account without a tag key takes no records, so it needs no refusals.
  if (tags === undefined) return true
  const state = remoteState(client, 'linearizable')
  const bindingAccounts = await state.read((reader) =>
    selectBindingAccounts(reader, client, patient, formers),
  )
  const refusals = await readFormerRefusals(services, state, patient, bindingAccounts)
  const nowMs = client.nowMs()
  const copies = refusals.flatMap((refusal) => restateRefusal(refusal, tags, nowMs))
  const copiesToSend = await state.read((reader) => {
    const newCopies = withoutAlreadyCarried(reader, patient, copies, nowMs)
    const fitting = fitToDirectiveLimit(reader, patient, newCopies, tags)
    // Fitting may add a stand-in, which may itself have been carried before.
    return withoutAlreadyCarried(reader, patient, fitting, nowMs)
  })
  if (copiesToSend.length === 0) return true
  const { protocol = 1 } = await client.call('node_info', {})
  if (protocol < CARRYING_PROTOCOL) {
    const hasOptedOut = isOptOut(
      refusals.map(({ terms }) => terms),
      BigInt(nowMs),
    )
    if (hasOptedOut && protocol >= OPT_OUT_PROTOCOL) await carryOptOut(client, state, patient)
    return false
  }
  // Her new wallet describes the copies by their tags' meanings, and a later account needs those
  // too, so they are stored first.
  const meanings = await saveMeanings(
    services,
    patient,
    tags,
    copiesToSend.map(({ terms }) => terms),
  )
  if (meanings.size > 0)
    await sendMeanings(
      client,
      patient,
      fingerprintKeyOf(tags),
      { meanings, sequence: 0 },
      { signal },
    )
  for (const copy of copiesToSend) await sendCopy(client, patient, copy)
  return true
}

/**
 * Selects the former accounts whose refusals bind this one. All do while she has not claimed it.
 * After that only the older ones do: if this account came first, she has made her choices here.
 */
function selectBindingAccounts(
  reader: Reader,
  client: Client,
  patient: Uint8Array,
  formers: readonly Uint8Array[],
): readonly Uint8Array[] {
  if (!isOwnPatient(reader, client, patient)) return []
  const row = reader.get(accounts, patient)!
  const isUnclaimed = row.signKeys.length === 0
  if (isUnclaimed) return formers
  return formers.filter((former) => createdHeightOf(reader, former) < row.createdHeight)
}

/** Restates a refusal under the new account's tag key, as one or two directives. */
function restateRefusal(refusal: FormerRefusal, tags: TagDictionary, nowMs: number): RefusalCopy[] {
  // A start in the past decides nothing, and would help to link the two accounts.
  const rules = refusal.terms.rules.map((rule) =>
    rule.from <= nowMs ? { ...rule, from: 0n } : rule,
  )
  return restate({ ...refusal.terms, rules }, refusal.meanings, tags).map((each, part) => ({
    terms: each.terms,
    carried: refusal.isWidened ? 'widened' : each.carried,
    origin: deriveOrigin(fingerprintKeyOf(tags), refusal.id, part),
  }))
}

/**
 * Leaves out the copies that were carried before, and the exact ones whose terms the account has had
 * from another source. Equal widened copies all stay, because each stands for a choice to make again.
 */
function withoutAlreadyCarried(
  reader: Reader,
  patient: Uint8Array,
  copies: readonly RefusalCopy[],
  nowMs: number,
): RefusalCopy[] {
  const earlierTerms = allDirectives(reader, patient).map(({ terms }) => terms)
  const copiesToSend: RefusalCopy[] = []
  for (const copy of copies) {
    if (reader.get(origins, patient, copy.origin) !== undefined) continue
    const isRepeat = earlierTerms.some((terms) => meansTheSame(terms, copy.terms, nowMs))
    if (isRepeat && copy.carried === 'exact') continue
    copiesToSend.push(copy)
    earlierTerms.push(copy.terms)
  }
  return copiesToSend
}

/**
 * Selects the copies that fit in the account's list of directives. Several accounts can hold more
 * refusals than one. A refusal of all reading stands in for the rest.
 */
export function fitToDirectiveLimit(
  reader: Reader,
  patient: Uint8Array,
  copiesToSend: RefusalCopy[],
  tags: TagDictionary,
): RefusalCopy[] {
  const liveDirectives = reader.get(liveLists, patient) ?? []
  const fitsInList = (copies: readonly RefusalCopy[]): boolean =>
    leavesHerRoom([...liveDirectives, ...copies.map(({ terms }) => sizeOf(terms))])
  const fittingCopies: RefusalCopy[] = []
  for (const copy of copiesToSend)
    if (fitsInList([...fittingCopies, copy])) fittingCopies.push(copy)
  if (fittingCopies.length === copiesToSend.length || hasStandIn(liveDirectives))
    return fittingCopies
  const origin = deriveOrigin(fingerprintKeyOf(tags), patient)
  return [{ terms: STAND_IN, carried: 'widened', origin }, ...fittingCopies]
}

/** Puts one restated refusal on the ledger. It is no error if the ledger already has it. */
async function sendCopy(client: Client, patient: Uint8Array, copy: RefusalCopy): Promise<void> {
  const args = { ...copy, patient }
  try {
    await sendAndWait(client, { contract: 'consent', call: 'carryRefusal', args })
  } catch (error) {
    // An earlier attempt has arrived after all.
    if (resultOf(error) !== 'CARRIED_ALREADY') throw error
  }
}

/**
 * Carries her opt-out before protocol 5. Protocol 4 can carry only the opt-out from break-glass,
 * and only to a blank account.
 */
async function carryOptOut(client: Client, state: RemoteState, patient: Uint8Array): Promise<void> {
  const isBlank = await state.read((reader) => {
    const row = reader.get(accounts, patient)!
    const isOwn = row.member === reader.get(accounts, client.signer().id)!.member
    return isOwn && row.signKeys.length === 0 && reader.get(directiveCounts, patient) === undefined
  })
  if (!isBlank) return
  try {
    await sendAndWait(client, { contract: 'consent', call: 'carryOptOut', args: { patient } })
  } catch (error) {
    // She has claimed the account meanwhile, or an earlier attempt has arrived after all.
    if (resultOf(error) !== 'ACCOUNT_NOT_BLANK') throw error
  }
}
