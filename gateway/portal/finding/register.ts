/**
 * Searches the institution's register for one of its clinicians. The register also knows the
 * patients and the names that she may not read, and none of them may affect the answer.
 */
import { FINDING_LIMITS } from '../../../client/portal/finding/terms.ts'
import type { CardList, PatientCard, SoughtTerms } from '../../../client/portal/finding/terms.ts'
import { wordsOf } from '../../../clinical/names.ts'
import { fitsQuery, searchable } from '../../../custodian-api/messages/name-query.ts'
import type { NameQuery } from '../../../custodian-api/messages/name-query.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { readShownIdentity } from '../../../institution/identity/name-in-use.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { OWN_NUMBER_SYSTEM } from '../../../privacy/search/terms.ts'
import type { GatewayContext } from '../../core/context.ts'
import { PatientCards } from './cards.ts'

const CHECKED_AT_ONCE = 512
const DESCRIBED_AT_ONCE = 8

/** Undefined without a name, since an empty one would fit everybody. */
function nameQueryOf({ name = '', birthDates }: SoughtTerms): NameQuery | undefined {
  const words = wordsOf(name.toWellFormed())
  if (words.length === 0) return undefined
  const spans = birthDates.map((date) =>
    date.includes('-') ? { from: date, to: date } : { from: `${date}-01-01`, to: `${date}-12-31` },
  )
  return { names: [[{ words, isInside: false }]], born: spans.length === 0 ? [] : [spans] }
}

/** Finds the accounts that the ledger's lookup would find by the same terms. */
async function exactMatches(
  { custodian }: Institution,
  { number, name, birthDates }: SoughtTerms,
): Promise<Uint8Array[]> {
  const lookups = name
    ? birthDates.map((birthDate) =>
        custodian.findByNameAndBirth({ name: name.toWellFormed(), birthDate }),
      )
    : []
  if (number !== undefined) {
    const bar = number.indexOf('|')
    const system = bar === -1 ? OWN_NUMBER_SYSTEM : number.slice(0, bar).toWellFormed()
    lookups.push(custodian.findByNumber({ system, value: number.slice(bar + 1).toWellFormed() }))
  }
  return (await Promise.all(lookups)).flat()
}

/** Whether a part of a name fits the name in use, or another that her Patient still has. */
async function fitsPatient(
  { custodian }: Institution,
  account: Uint8Array,
  query: NameQuery,
): Promise<boolean> {
  const { names, birthDates } = await readShownIdentity(custodian, account)
  const fits = (some: readonly string[]): boolean =>
    fitsQuery(searchable(some, birthDates.slice(0, 1)), query)
  const inUse = names.slice(0, 1)
  return fits(inUse) || fits([...inUse, ...((await custodian.unusedNames(account)) ?? [])])
}

/** Yields the accounts whose charts the reader may read, a few at a time, until she hangs up. */
async function* readableAmong(
  { institution, signal }: GatewayContext,
  reader: Uint8Array,
  accounts: readonly string[],
  hangUp: AbortSignal,
): AsyncGenerator<string[]> {
  const asked = { reader: toHex(reader), purpose: 'TREAT', consistency: 'linearizable' } as const
  for (let at = 0; at < accounts.length; at += CHECKED_AT_ONCE) {
    hangUp.throwIfAborted()
    const params = { ...asked, subjects: accounts.slice(at, at + CHECKED_AT_ONCE) }
    const { items } = await institution.client.callSigned('custody_readable', params, { signal })
    const readable = items.map(({ subject }) => subject)
    while (readable.length > 0) {
      hangUp.throwIfAborted()
      yield readable.splice(0, DESCRIBED_AT_ONCE)
    }
  }
}

export async function searchRegister(
  context: GatewayContext,
  reader: Uint8Array,
  terms: SoughtTerms,
  hangUp: AbortSignal,
): Promise<CardList> {
  const { institution } = context
  const query = nameQueryOf(terms)
  const [exactAccounts, byName = []] = await Promise.all([
    exactMatches(institution, terms),
    query && institution.custodian.findByName(query),
  ])
  const exact = new Set(exactAccounts.map((account) => toHex(account)))
  const candidates = [...new Set([...exact, ...byName.map((account) => toHex(account))])]
  const cards = new PatientCards(context, reader)

  async function cardOf(hex: string): Promise<PatientCard | undefined> {
    const account = fromHex(hex)
    if (!(await cards.isPatientOpen(account))) return undefined
    const fits = exact.has(hex) || (await fitsPatient(institution, account, query!))
    return fits ? cards.of(account, { isInTrail: false }) : undefined
  }

  const found = new Map<string, PatientCard>()
  for await (const accounts of readableAmong(context, reader, candidates, hangUp)) {
    for (const card of await Promise.all(accounts.map(cardOf)))
      if (card !== undefined) found.set(card.account, card)
    if (found.size > FINDING_LIMITS.hitsMax) break
  }
  return {
    cards: [...found.values()].slice(0, FINDING_LIMITS.hitsMax),
    hasMore: found.size > FINDING_LIMITS.hitsMax,
  }
}
