/** Says who an account is, to a reader whom the ledger would permit to read the chart's Patient. */
import { createHash } from 'node:crypto'
import { mergedAccounts } from '../../../client/actions/merges.ts'
import { decisionOf } from '../../../client/actions/request-access.ts'
import { waitForReceipt } from '../../../client/actions/wait-for-receipt.ts'
import { followChartLog } from '../../../client/charts/log-cache.ts'
import type { FoundCards, PatientCard } from '../../../client/portal/finding/terms.ts'
import { authorityFor } from '../../../contracts/access/authority.ts'
import { sourcesAt } from '../../../contracts/access/sources.ts'
import { indexedPatient } from '../../../contracts/search/hits.ts'
import {
  identityTerms,
  type PatientIdentity,
} from '../../../custodian-api/patients/patient-identity.ts'
import { recordNumbers } from '../../../custodian-api/patients/patient-matching.ts'
import { remoteState, type RemoteState } from '../../../datasets/remote-state.ts'
import { newestTagged } from '../../../institution/charts/log-index.ts'
import { canPack } from '../../../institution/charts/stored-chart.ts'
import { typed } from '../../../institution/charts/tagged-chart.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { readShownIdentity } from '../../../institution/identity/name-in-use.ts'
import { isSsn } from '../../../interop/fhir/patient-numbers.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import type { GatewayContext } from '../../core/context.ts'

/** How long the own node may take to learn of a decision that is final at the reader's. */
const RECEIPT_WAIT_MS = 5_000
const READING = {
  part: 'body',
  action: 'read',
  purpose: 'TREAT',
  capacity: 'self',
  readerKey: new Uint8Array(32),
} as const

const hashOf = (term: string): string => createHash('sha256').update(term).digest('hex')

/** Hashes the identifiers but the SSN, because trying all values finds a short one from its hash. */
function hashIdentifiers(identity: Pick<PatientIdentity, 'identifiers' | 'notes'>): string[] {
  const identifiers = identity.identifiers.filter((each) => !isSsn(each))
  return identityTerms({ ...identity, identifiers }).map(hashOf)
}

/** The cards for one request of one reader. */
export class PatientCards {
  readonly #institution: Institution
  readonly #reader: Uint8Array
  readonly #state: RemoteState

  constructor({ institution, signal }: GatewayContext, reader: Uint8Array) {
    this.#institution = institution
    this.#reader = reader
    this.#state = remoteState(institution.client, 'linearizable', { signal })
  }

  /** Whether this is a patient here, and consent and policy open her Patient for treatment now. */
  async isPatientOpen(subject: Uint8Array): Promise<boolean> {
    const { client, custodian, member } = this.#institution
    const isKept = await this.#state.read((rows) => indexedPatient(rows, member, subject))
    if (!isKept || !(await canPack(client, { subject }))) return false
    const tagKey = await custodian.tagKey(subject)
    if (tagKey === undefined) return false
    const log = await followChartLog(client, subject)
    const entry = newestTagged(log, createTagDictionary(tagKey).tagOf(typed('Patient')))
    if (!entry) return false
    const use = { ...READING, subject, requester: this.#reader }
    return this.#state.read((rows) => {
      const authority = authorityFor(sourcesAt(rows, this.#state.notBefore(client.nowMs())), use)
      return typeof authority !== 'string' && authority.groundFor(entry) !== undefined
    })
  }

  /**
   * The card of the first of her merged accounts whose Patient is open, the survivor leading. Only a
   * hit that is in her trail gets the hashes of her identifiers.
   */
  async of(
    account: Uint8Array,
    { isInTrail }: { readonly isInTrail: boolean },
  ): Promise<PatientCard | undefined> {
    const { client, custodian } = this.#institution
    for (const subject of (await mergedAccounts(client, account)).accounts) {
      if (!(await this.isPatientOpen(subject))) continue
      const identity = await readShownIdentity(custodian, subject)
      return {
        account: toHex(subject),
        name: identity.names[0] ?? '',
        birthDate: identity.birthDates[0] ?? '',
        number: recordNumbers(identity)[0]?.value ?? '',
        identifierHashes: isInTrail ? hashIdentifiers(identity) : [],
      }
    }
    return undefined
  }
}

/** The patient here whom this decision has disclosed to the reader, while its permit lasts. */
async function disclosedPatient(
  { institution, signal }: GatewayContext,
  reader: Uint8Array,
  request: string,
): Promise<Uint8Array | undefined> {
  const { client, member } = institution
  const options = { signal, waitMs: RECEIPT_WAIT_MS }
  const receipt = await waitForReceipt(client, fromHex(request), options).catch((error) => {
    if (!['CLIENT_TIMED_OUT', 'CLIENT_TX_FAILED'].includes(errorCode(error) ?? '')) throw error
  })
  const isHit = receipt?.events.some(
    ({ contract, name }) => contract === 'access' && name === 'found',
  )
  if (!receipt || !isHit) return undefined
  const { requester, subject, until } = decisionOf(receipt)
  if (!equalBytes(requester, reader) || until <= client.nowMs()) return undefined
  const state = remoteState(client, 'linearizable', { signal })
  return (await state.read((rows) => indexedPatient(rows, member, subject))) && subject
}

/** Each hit is in its patient's trail, so another hospital's clinician learns no name unnoticed. */
export async function cardsOfHits(
  context: GatewayContext,
  reader: Uint8Array,
  requests: readonly string[],
): Promise<FoundCards> {
  const cards = new PatientCards(context, reader)
  const cardOf = async (request: string): Promise<PatientCard | null> => {
    const subject = await disclosedPatient(context, reader, request)
    return (subject && (await cards.of(subject, { isInTrail: true }))) ?? null
  }
  return { cards: await Promise.all(requests.map(cardOf)) }
}
