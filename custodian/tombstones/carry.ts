/** Carries a patient's refusals from her former accounts to a new one (ADR 0146). */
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
import { isOptOut } from '../../primitives/calls/opt-out.ts'
import { CARRYING_PROTOCOL, OPT_OUT_PROTOCOL } from '../../primitives/protocol.ts'
import { fingerprintKeyOf } from '../../privacy/fingerprint-key.ts'
import type { TagDictionary } from '../../privacy/tags.ts'
import {
  allDirectives,
  createdHeightOf,
  isOwnPatient,
  originOf,
  readFormerRefusals,
} from './former-refusals.ts'
import type { CarryParts, FormerRefusal } from './former-refusals.ts'
import { fileMeanings } from './kept-meanings.ts'
import { restate, type Restated } from './restate.ts'

interface Copy extends Restated {
  readonly origin: Uint8Array
}

/**
 * Gives an account each refusal of `formers` that it has never had. Safe to repeat: a refusal that
 * she has lifted stays lifted. Returns false if any must wait for the vote on a protocol.
 */
export async function carryRefusals(
  parts: CarryParts,
  patient: Uint8Array,
  formers: readonly Uint8Array[],
): Promise<boolean> {
  const { client, signal } = parts
  const { tags } = await parts.remainsOf(patient)
  // An account without a tag key takes no records.
  if (tags === undefined) return true
  const state = remoteState(client, 'linearizable')
  const binding = await state.read((reader) => bindingFormers(reader, client, patient, formers))
  const refusals = await readFormerRefusals(parts, state, patient, binding)
  const nowMs = client.nowMs()
  const copies = refusals.flatMap((refusal) => copiesOf(refusal, tags, nowMs))
  const due = await state.read((reader) => {
    const fitting = withinRoom(reader, patient, neverHad(reader, patient, copies, nowMs), tags)
    return neverHad(reader, patient, fitting, nowMs)
  })
  if (due.length === 0) return true
  const { protocol = 1 } = await client.call('node_info', {})
  if (protocol < CARRYING_PROTOCOL) {
    const isOut = isOptOut(
      refusals.map(({ terms }) => terms),
      BigInt(nowMs),
    )
    if (isOut && protocol >= OPT_OUT_PROTOCOL) await carryOptOut(client, state, patient)
    return false
  }
  // Her new wallet names the copies by these, and a second return needs them too.
  const meanings = await fileMeanings(
    parts,
    patient,
    tags,
    due.map(({ terms }) => terms),
  )
  if (meanings.size > 0)
    await sendMeanings(
      client,
      patient,
      fingerprintKeyOf(tags),
      { meanings, sequence: 0 },
      { signal },
    )
  for (const copy of due) await sendCopy(client, patient, copy)
  return true
}

/** A patient who already held this account when a former one was made has made her choices here. */
function bindingFormers(
  reader: Reader,
  client: Client,
  patient: Uint8Array,
  formers: readonly Uint8Array[],
): readonly Uint8Array[] {
  if (!isOwnPatient(reader, client, patient)) return []
  const row = reader.get(accounts, patient)!
  if (row.signKeys.length === 0) return formers
  return formers.filter((former) => createdHeightOf(reader, former) < row.createdHeight)
}

function copiesOf(refusal: FormerRefusal, tags: TagDictionary, nowMs: number): Copy[] {
  // A start in the past decides nothing, and would help to link the two accounts.
  const rules = refusal.terms.rules.map((rule) =>
    rule.from <= nowMs ? { ...rule, from: 0n } : rule,
  )
  return restate({ ...refusal.terms, rules }, refusal.meanings, tags).map((each, part) => ({
    terms: each.terms,
    carried: refusal.isWidened ? 'widened' : each.carried,
    origin: originOf(fingerprintKeyOf(tags), refusal.id, part),
  }))
}

/**
 * Leaves out the copies that were carried before, and the exact ones whose terms the account has had
 * from another source. Equal widened copies all stay, because each stands for a choice to make again.
 */
function neverHad(
  reader: Reader,
  patient: Uint8Array,
  copies: readonly Copy[],
  nowMs: number,
): Copy[] {
  const had = allDirectives(reader, patient).map(({ terms }) => terms)
  const due: Copy[] = []
  for (const copy of copies) {
    if (reader.get(origins, patient, copy.origin) !== undefined) continue
    const isRepeat = had.some((terms) => meansTheSame(terms, copy.terms, nowMs))
    if (isRepeat && copy.carried === 'exact') continue
    due.push(copy)
    had.push(copy.terms)
  }
  return due
}

/** Several accounts can hold more refusals than one. A refusal of all reading stands in for the rest. */
export function withinRoom(
  reader: Reader,
  patient: Uint8Array,
  due: Copy[],
  tags: TagDictionary,
): Copy[] {
  const listed = reader.get(liveLists, patient) ?? []
  const fit = (copies: readonly Copy[]): boolean =>
    leavesHerRoom([...listed, ...copies.map(({ terms }) => sizeOf(terms))])
  const chosen: Copy[] = []
  for (const copy of due) if (fit([...chosen, copy])) chosen.push(copy)
  if (chosen.length === due.length || hasStandIn(listed)) return chosen
  const origin = originOf(fingerprintKeyOf(tags), patient)
  return [{ terms: STAND_IN, carried: 'widened', origin }, ...chosen]
}

async function sendCopy(client: Client, patient: Uint8Array, copy: Copy): Promise<void> {
  const args = { ...copy, patient }
  try {
    await sendAndWait(client, { contract: 'consent', call: 'carryRefusal', args })
  } catch (error) {
    // An earlier attempt has arrived after all.
    if (resultOf(error) !== 'CARRIED_ALREADY') throw error
  }
}

/** Protocol 4 can carry only the opt-out from break-glass, and only to a blank account. */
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
