// The daily budget of lookups: what spends none of it, and what a caller is told once it is spent.
import * as stele from '../../../client/index.ts'
import { CallerAccounts } from '../../../gateway/auth/accounts.ts'
import { callerOf } from '../../../gateway/auth/caller.ts'
import { answer } from '../../../gateway/fhir/interactions/interactions.ts'
import { Lookups } from '../../../gateway/fhir/write/shared/lookups.ts'
import { awaitIndex } from '../../../institution/ingest/flush-index.ts'
import { SEARCH_LIMITS } from '../../../primitives/calls/search.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { eventually } from '../../helpers/dev.ts'

export const SPENT = /lookups at other hospitals are spent until midnight UTC/

export async function lookupSteps(t, { net, context, system, newChart }) {
  // A person's budget is spent in seven transactions, and a system's would take hundreds.
  const profile = {
    id: 'Lena',
    name: 'Lena',
    kind: 'clinician',
    role: 'physician',
    readBack: false,
  }
  const client = await context.service(CallerAccounts).clientOf(profile)
  const [here, there] = await Promise.all([
    newChart(1, 'Nadia', { national: 'N555' }, [client]),
    newChart(2, 'Nadia', { national: 'N555', own: 'B55' }, [client]),
  ])
  for (const member of [1, 2])
    await eventually(() => awaitIndex(net.institution(member).door), Boolean)
  const shared = `${system}:national|N555`
  const onlyThere = `${system}:own|B55`
  const unknown = `${system}:own|B56`
  // A summary has ids of its own, so it is known by her diagnosis.
  const accountHere = new RegExp(`${here.id}|Gout of Nadia 1`)

  const caller = () => callerOf(context, { profile, scope: 'system/*.cruds' })
  const ask = async (url, body) => {
    const posted = body && { params: new URLSearchParams(), body }
    return JSON.stringify((await answer(context, await caller(), url, posted)).resource)
  }
  /** Every request that finds a patient by this identifier. `more` is added to its query. */
  function requestsFor(identifier, more = '') {
    const [domain, value] = identifier.split('|')
    const patient = { resourceType: 'Patient', identifier: [{ system: domain, value }] }
    return {
      search: () => ask(`Patient?identifier=${identifier}${more}`),
      chain: () => ask(`Condition?patient.identifier=${identifier}${more}`),
      lastn: () => ask(`Observation/$lastn?patient.identifier=${identifier}&category=lab${more}`),
      match: () => ask(`Patient/$match?count=5${more}`, patient),
      summary: () => ask(`Patient/$summary?identifier=${identifier}${more}`),
      pix: () => ask(`Patient/$ihe-pix?sourceIdentifier=${identifier}${more}`),
    }
  }
  /** Spends so many lookups, and returns how many are left. */
  async function spend(count) {
    const identifier = Array.from({ length: count }, (_, i) => `${system}:guess|G${i}`)
    const guesses = { kind: 'patient', purpose: 'TREAT', where: [{ identifier }] }
    return (await stele.openSearch(client, guesses)).remaining
  }
  async function findsOnlyHere() {
    for (const [name, request] of Object.entries(requestsFor(shared, '&hospitals=own'))) {
      const text = await request()
      t.match(text, accountHere, name)
      t.notMatch(text, new RegExp(`${there.id}|Nadia 2|B55|not searched`), name)
    }
  }

  // The budget would renew in the middle of the steps.
  await eventually(async () => DAY_MS - (Date.now() % DAY_MS) > 20_000, Boolean)
  await findsOnlyHere()
  t.notMatch(await ask(`${here.patient}/$everything?hospitals=own`), 'Nadia 2')
  t.match(await requestsFor(onlyThere, '&hospitals=own').search(), '"total":0')
  let left = await spend(1)
  t.equal(left, 99, 'hospitals=own has spent nothing')
  t.match(await requestsFor(shared).search(), there.id, 'a plain search finds her other account')
  for (const url of [
    `Patient?identifier=${shared}&hospitals=mine`,
    `Patient?_id=${there.id}&hospitals=own`,
    `Observation?code=${system}|test&hospitals=own`,
    `Patient/$summary?identifier=${shared}&hospitals=own&hospitals=all`,
    `${here.patient}/$everything?hospitals=own&patient=${there.id}`,
  ])
    await t.rejects(ask(url), { status: 400, message: /hospitals/ }, url)

  left = await spend(1)
  t.equal(left, 97, 'the plain search has spent one')
  while (left > 0) left = await spend(Math.min(left, SEARCH_LIMITS.termsMax))

  const refused = { status: 429, message: SPENT }
  const { summary, pix: crossReference, ...searches } = requestsFor(onlyThere)
  await t.rejects(summary(), refused, 'a summary does not call her unknown')
  await t.rejects(crossReference(), refused, 'nor does a cross-reference')
  for (const [name, request] of Object.entries(searches))
    t.match(await request(), SPENT, `${name} says why it found nobody`)
  t.match(await ask(`DocumentReference?patient.identifier=${onlyThere}`), SPENT)
  t.match(await ask(`Patient?identifier=${onlyThere}&_summary=count`), SPENT)
  const refusal = await requestsFor(unknown)
    .summary()
    .catch((error) => error)
  t.match(refusal, refused, 'a number that nobody has gets the same')
  const retryAtMs = Date.now() + 1000 * Number(refusal.retryAfter(1))
  t.equal(Math.round(retryAtMs / 600_000) % (DAY_MS / 600_000), 0, 'Retry-After names midnight')

  const { pix, ...withWarnings } = requestsFor(shared)
  withWarnings.everything = () => ask(`${here.patient}/$everything?hospitals=all`)
  for (const [name, request] of Object.entries(withWarnings)) {
    const text = await request()
    t.match(text, accountHere, `${name} has her account here`)
    t.match(text, SPENT, `${name} says that it may lack others`)
  }
  await t.rejects(pix(), refused, 'a cross-reference has no place for a warning')

  await findsOnlyHere()
  const lookups = new Lookups(context, await caller())
  await t.rejects(lookups.match('Patient', 'hospitals=own'), /only search parameters/)
  const condition = lookups.match('Patient', `identifier=${shared}`)
  t.equal(await condition, here.id, 'a conditional write finds her, and so makes no duplicate')
  t.match(await ask(`${here.patient}/$summary?patient=${there.id}`), 'Nadia 2', 'an id still works')
}
