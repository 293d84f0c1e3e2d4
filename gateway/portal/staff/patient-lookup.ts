/** Finds patients for the staff's patient page, where merged accounts count as one person. */
import { mergedAccounts } from '../../../client/actions/merges.ts'
import type { DeskPatient, FoundPatients } from '../../../client/portal/patient-lookup.ts'
import { fold, wordsOf } from '../../../clinical/names.ts'
import { mainNumber } from '../../../custodian-api/patients/patient-matching.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { isUnclaimed } from '../../../institution/enrolment/unclaimed.ts'
import { readShownIdentity } from '../../../institution/identity/name-in-use.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { withoutErased } from '../../core/own-patients.ts'

const ACCOUNTS_MAX = 50
const LOOKUPS_AT_ONCE = 8

export async function lookUpPatients(
  institution: Institution,
  text: string,
): Promise<FoundPatients> {
  const matches = await matchingAccounts(institution, text.trim().toWellFormed())
  const listed = await withoutErased(institution, matches.slice(0, ACCOUNTS_MAX))
  const people = new Map<string, DeskPatient>()
  await forEachBounded(listed, LOOKUPS_AT_ONCE, async ({ account }) => {
    const person = await describePerson(institution, account)
    people.set(person.account, person)
  })
  const patients = [...people.values()].sort(
    (a, b) => a.name.localeCompare(b.name) || a.birthDate.localeCompare(b.birthDate),
  )
  return { patients, hasMore: matches.length > ACCOUNTS_MAX }
}

/**
 * Finds accounts by number or name, optionally followed by `born YYYY-MM-DD`. Exact matches come
 * first. The custodian gives only a few of those, so a search by name follows.
 */
export async function matchingAccounts(
  { custodian }: Pick<Institution, 'custodian'>,
  text: string,
): Promise<{ readonly account: Uint8Array }[]> {
  const [, name = text, day] = /^(.+) born (\d{4}-\d\d-\d\d)$/.exec(text) ?? []
  const words = wordsOf(name)
  const born = day === undefined ? [] : [[{ from: day, to: day }]]
  // A stored birth date may be only a year or a month, so a prefix of the day is enough.
  const exactMatches = (await custodian.searchPatients(name)).filter(
    ({ birthDate }) => day === undefined || day.startsWith(birthDate),
  )
  const nameMatches =
    words.length === 0
      ? []
      : await custodian.findByName({ names: [[{ words, isInside: false }]], born })
  const all = [...exactMatches.map(({ account }) => account), ...(nameMatches ?? [])]
  return [...new Map(all.map((account) => [toHex(account), { account }])).values()]
}

/** Describes an account and those merged with it as one person, under the surviving account. */
async function describePerson(
  { client, custodian }: Institution,
  account: Uint8Array,
): Promise<DeskPatient> {
  const merged = await mergedAccounts(client, account)
  const identities = await Promise.all(
    merged.accounts.map((id) => readShownIdentity(custodian, id)),
  )
  const accounts = await Promise.all(
    merged.accounts.map(async (id) => ({
      account: toHex(id),
      hasJoined: !(await isUnclaimed(client, id)),
    })),
  )
  const [name = '', ...others] = new Set(identities.flatMap(({ names }) => names))
  return {
    account: toHex(merged.survivor),
    accounts,
    name,
    otherNames: others.filter((other) => fold(other) !== fold(name)),
    birthDate: identities.flatMap(({ birthDates }) => birthDates)[0] ?? '',
    numbers: [...new Set(identities.flatMap((identity) => mainNumber(identity)?.value ?? []))],
    hasJoined: accounts.some(({ hasJoined }) => hasJoined),
    deceased: identities.some(({ deceased }) => deceased),
  }
}
