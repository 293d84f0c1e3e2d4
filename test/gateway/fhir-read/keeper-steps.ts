// A search in another hospital's large chart uses its keeper's proposals, and gives what a listing gives.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { startCustodian } from '../../../cli/demo/start-custodian.ts'
import { eraseRecords, grantConsent, revokeConsent } from '../../../client/actions/all.ts'
import { requestChart } from '../../../client/actions/request-chart.ts'
import { askKeeper } from '../../../client/charts/ask-keeper.ts'
import { decideChart } from '../../../client/packs/decide-chart.ts'
import { OtherKeepers } from '../../../gateway/fhir/read/other-keepers.ts'
import { ReadSession } from '../../../gateway/fhir/read/read-sessions.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { askSealed, keeperQuestions } from '../../helpers/clients/keeper-questions.ts'
import { eventually } from '../../helpers/dev.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { enrolPatient } from '../../helpers/scenes/gateway-patient.ts'
import { range, RESTRICTED, SYSTEM } from './candidates-scene.ts'
import { decidedSince } from './decided.ts'
import { testKeeperSummary } from './keeper-summary-steps.ts'

const SIZE = bySize({ usual: { small: 24, searches: 5 }, full: { small: 100, searches: 100 } })
const LONG = { timeout: 1_800_000 }
const KEEPER = 2
const ANY = { type: 'Observation', codes: null, identifiers: null, names: null, ranking: null }

const categoryOf = (n) => ({
  category: [{ coding: [{ system: SYSTEM, code: n % 2 === 0 ? 'laboratory' : 'vital-signs' }] }],
})

export async function testKeeper(t, { net, startGateway, unlisted, newPatient, send, storeRaw }) {
  const { client: reader, purpose, details: who } = await startGateway().caller()
  const inputFor = ({ subject }) => ({
    subject,
    purpose,
    details: { reason: '', ...who },
    records: [reader.random.bytes(32)],
  })
  const ask = (permit, question) =>
    askKeeper(reader, {
      permit,
      kind: 'search',
      question: { ...ANY, categories: null, ...question },
    })
  // On a busy machine, an answer may come too late. These two then try again.
  const answerTo = (permit) => eventually(() => ask(permit), Boolean)
  const proposalTo = (...asked) => eventually(async () => (await ask(...asked))?.proposal, Boolean)
  /** Waits until the keeper has indexed the chart, so that no answer is late. */
  const indexed = ({ subject }) =>
    eventually(() => net.institution(KEEPER).door.proposeRecords(subject, ANY), Boolean)

  const first = await newPatient(KEEPER)
  await t.test('the latest ten cost the same at ten times the size', LONG, async (t) => {
    const { id, observation, add } = first
    let size = 0
    const bytes = { latest: [], labs: [], listed: [] }
    for (const added of [SIZE.small, 9 * SIZE.small]) {
      await add(range(added, size).map((n) => ({ ...observation(n), ...categoryOf(n) })))
      size += added
      await indexed(first)
      const path = `Observation?patient=${id}&_sort=-date&_count=10`
      const { get, count, probe } = await unlisted((gateway) => gateway.get(path))
      bytes.latest.push(probe.bytes)
      const page = await get(path)
      const values = page.entry.map(({ resource }) => resource.identifier[0].value)
      t.same([page.total, values], [size, range(10).map((n) => `n${size - 1 - n}`)])
      const work = ['tx_send', 'keeper_ask', 'volume_next'].map((name) => count(name))
      t.same([probe.judged, ...work], [11, 2, 1, 0], 'and asking again adds none')

      const labs = await unlisted((gateway) => gateway.get(`${path}&category=laboratory`))
      bytes.labs.push(labs.probe.bytes)
      const { total, entry } = await labs.get(`${path}&category=laboratory`)
      const numbers = entry.map(({ resource }) => resource.identifier[0].value)
      t.same([total, numbers], [size / 2, range(10).map((n) => `n${size - 2 - 2 * n}`)])
      t.same([labs.probe.judged, labs.count('tx_send')], [11, 2], 'also of one category')

      const listing = startGateway('old keeper')
      await listing.get(path)
      bytes.listed.push(listing.probe.bytes)
    }
    t.comment(JSON.stringify(bytes))
    const growing = Object.keys(bytes).filter((name) => bytes[name][1] > 2 * bytes[name][0])
    t.same(growing, ['listed'], 'only the bytes of a listing more than double')
  })

  await t.test('each page of any length takes one decision', LONG, async (t) => {
    const path = `Observation?patient=${first.id}&_sort=-date&_count=130`
    const { search, count } = await unlisted((gateway) => gateway.search(path, 2))
    t.equal(count('tx_send'), 3, 'with the one that lets the gateway ask')
    t.same(await search(path, 2), await startGateway('old keeper').search(path, 2))
  })

  const patient = await newPatient(KEEPER)
  const { id, client, tags, terms, consent, observation, add } = patient
  const dateOf = (n) => (n % 9 === 5 ? {} : { effectiveDateTime: `${1960 + (n >> 1)}` })
  const isRestricted = (n) => n % 5 === 4 || n >= 27
  const varied = (n) =>
    observation(n, {
      ...dateOf(n),
      ...(n % 7 !== 0 && categoryOf(n)),
      ...(isRestricted(n) && { meta: RESTRICTED }),
      ...(n === 26 && { encounter: { reference: 'Encounter/stay' } }),
    })
  const ids = await add(range(30).map(varied))
  const stay = { resourceType: 'Encounter', id: 'stay' }
  const storeStay = (level) => storeRaw(patient.subject, stay, JSON.stringify(stay), level, KEEPER)
  const visit = await storeStay('N')
  await storeStay('R')
  await indexed(patient)
  const all = `Observation?patient=${id}`
  const latest = `${all}&_sort=-date&_count=3`
  const listing = startGateway('old keeper')
  const compare = async (path, gateway) =>
    assert.deepEqual(await gateway.search(path, 3), await listing.search(path, 3), path)

  await t.test('pages, totals and references are those of a listing', LONG, async (t) => {
    let asking = await unlisted((gateway) => gateway.search(latest, 1))
    const compareShort = async (path) => {
      asking = await unlisted((gateway) => compare(path, gateway), asking)
    }
    const [{ entry }] = await asking.search(latest, 1)
    t.equal(entry[0].resource.encounter.reference, `Encounter/${visit}`, 'its namesake is withheld')
    t.ok(asking.count('tx_send') <= 4, 'the reference takes one further decision')
    const searches = fc.tuple(
      fc.constantFrom('', '&_sort=-date', '&_sort=date', '&_sort=status'),
      fc.constantFrom('&_count=2', '&_count=7'),
      fc.constantFrom(
        '',
        '',
        '&code=c0',
        '&identifier=n3,n4',
        '&_total=none&status=final',
        '&category=laboratory',
        `&category=${SYSTEM}|vital-signs,|laboratory`,
      ),
    )
    const property = fc.property(searches, (parts) => compareShort(all + parts.join('')))
    const put = (n, more) =>
      send('PUT', `Observation/${ids[n]}`, { ...varied(n), id: ids[n], ...more }, KEEPER)
    const changes = [
      () => put(25, { meta: RESTRICTED }),
      () => put(1, { effectiveDateTime: '2001' }),
      () => eraseRecords(client, [fromHex(ids[22])]),
    ]
    for (const [seed, change] of changes.entries()) {
      await change()
      await compareShort(latest)
      await compareShort(`${latest}&category=laboratory`)
      await fc.assert(property, { seed, numRuns: SIZE.searches })
    }
    t.ok(listing.count('volume_next') > 0)
  })

  await t.test('records of other types that a keeper names reach no caller', LONG, async (t) => {
    const other = await newPatient(KEEPER)
    await other.add(range(SIZE.small).map((n) => other.observation(n)))
    const condition = {
      resourceType: 'Condition',
      identifier: [{ system: SYSTEM, value: 'n3' }],
      code: { text: 'Gout' },
      recordedDate: '2021',
      subject: { reference: `Patient/${other.id}` },
    }
    const { id: named } = await send('POST', 'Condition', condition, KEEPER)
    await indexed(other)
    const scope = 'system/Observation.rs'
    for (const query of ['_sort=-date&_count=10', 'identifier=n3']) {
      let decided, page
      const search = async ({ context, get }) => {
        // The keeper answers as if it had been asked for Conditions.
        const keepers = context.service(OtherKeepers)
        const ask = keepers.ask.bind(keepers)
        keepers.ask = (parts, kind, asked) => ask(parts, kind, { ...asked, type: 'Condition' })
        decided = await decidedSince(other.client)
        page = await get(`Observation?patient=${other.id}&${query}`, scope)
      }
      const { get } = await unlisted(search)
      t.equal((await decided()).bodies, 1, 'the trail lists the record that was opened')
      t.same([page.total, page.entry], [0, undefined])
      t.notMatch(JSON.stringify(page), new RegExp(`Gout|${named}`))
      await t.rejects(get(`Condition/${named}`, scope), { status: 403 })
      await t.rejects(get(`Observation/${named}`, scope), { status: 404 })
    }
  })

  await t.test('the keeper sends nothing of a withheld record', LONG, async (t) => {
    const permit = await requestChart(reader, inputFor(patient))
    const unknown = { kind: 'future', value: new Uint8Array(3) }
    const opened = await eventually(() => askSealed(reader, permit, unknown), Boolean)
    t.equal(opened.value, null, 'a kind that it does not know gets no proposal')

    const proposal = await proposalTo(permit)
    const open = ids.filter((_, n) => !isRestricted(n) && n !== 25 && n !== 22)
    t.same(
      proposal.unranked.map(({ record }) => toHex(record)),
      open.sort(),
    )

    const code = { coding: [{ system: SYSTEM, code: 'marker' }] }
    const hidden = { meta: RESTRICTED, valueQuantity: { value: 1 }, ...categoryOf(0) }
    const questions = keeperQuestions({ code: 'marker', like: [fromHex(ids[0])] })
    const answerAll = () =>
      Array.fromAsync(questions, async (question) => {
        const asking = () => askSealed(reader, permit, question)
        const { value, sealedBytes } = await eventually(asking, (answer) => answer?.value)
        return { name: question.name, value: toHex(value), sealedBytes }
      })
    const before = await answerAll()
    // They are the newest, the oldest and undated, and more than fit the smallest padded answer.
    const dates = [{ effectiveDateTime: '2024' }, { effectiveDateTime: '1950' }, {}]
    const more = (n) => ({ ...hidden, ...dates[n % 3], ...(n % 2 === 0 && { code }) })
    const added = await add(range(120, 31).map((n) => observation(n, more(n))))
    t.strictSame(await answerAll(), before, 'new ones change no byte of any answer')
    await send('PUT', `Observation/${ids[4]}`, { ...varied(4), ...more(0), id: ids[4] }, KEEPER)
    await eraseRecords(client, [fromHex(added[0])])
    t.strictSame(await answerAll(), before, 'nor does a correction or an erasure')

    const likeWithheld = keeperQuestions({ code: 'marker', like: [fromHex(ids[9])] })
    const likeUnknown = keeperQuestions({ code: 'marker', like: [reader.random.bytes(32)] })
    const pages = await Array.fromAsync([likeWithheld, likeUnknown], async (each) => {
      const question = each.find(({ name }) => name === 'a page of like records')
      const asking = () => askSealed(reader, permit, question)
      return (await eventually(asking, (answer) => answer?.value)).value
    })
    t.strictSame(pages[0], pages[1], 'a question that names one is like that for an unknown id')
  })

  const scene = { net, startGateway, unlisted, newPatient, send, reader, inputFor, keeper: KEEPER }
  const summaries = await testKeeperSummary(t, scene)

  await t.test(
    'with the custodian stopped, searches and summaries are the same',
    LONG,
    async (t) => {
      const { custodians } = net.network
      await custodians[KEEPER - 1].stop()
      try {
        const gateway = startGateway()
        await compare(latest, gateway)
        t.equal(
          (await gateway.get(`Observation?patient=${first.id}&_count=1`)).total,
          10 * SIZE.small,
        )
        t.same([gateway.count('keeper_ask'), gateway.count('volume_next') > 0], [1, true])
        await summaries.compare(startGateway())
      } finally {
        custodians[KEEPER - 1] = await startCustodian(net.folderOf(KEEPER), undefined, net.launch)
      }
    },
  )

  await t.test('only a caller who can ask renews the pause for a keeper', LONG, async (t) => {
    const gateway = startGateway()
    gateway.probe.before = (method) => {
      if (method === 'keeper_ask')
        throw new SteleError({ code: 'RPC_METHOD_UNKNOWN', message: 'it is silent' })
    }
    await gateway.get(latest)
    gateway.probe.before = undefined
    const stranger = await enrolPatient(net, KEEPER, 256)
    // The pause is then over.
    const now = performance.now.bind(performance)
    t.capture(performance, 'now', () => now() + 31_000)
    const parts = {
      context: gateway.context,
      caller: await gateway.caller(),
      subject: stranger.subject,
      session: new ReadSession('refused', 0),
    }
    const question = { ...ANY, categories: null }
    t.equal(await gateway.context.service(OtherKeepers).ask(parts, 'search', question), undefined)
    t.equal(gateway.count('keeper_ask'), 1, 'without a permit, it puts no question')
    await gateway.get(`Observation?patient=${first.id}&_sort=-date&_count=1`)
    t.equal(gateway.count('keeper_ask'), 2, 'the next caller tries the keeper')
  })

  await t.test('a question needs its details, and a revocation stops it', LONG, async (t) => {
    const { decided: permit, deposit } = await decideChart(reader, inputFor(patient), {})
    t.strictSame(await answerTo(permit), { proposal: null })
    await deposit()
    await proposalTo(permit)
    await revokeConsent(client, consent)
    t.strictSame(await answerTo(permit), { proposal: null })
    for (const question of keeperQuestions({ code: 'c0', like: [fromHex(ids[0])] }))
      await t.rejects(
        askSealed(reader, permit, question),
        { code: 'RELEASE_REFUSED' },
        question.name,
      )

    for (const code of ['c0', 'c1'])
      await grantConsent(client, { ...terms, codes: [{ system: SYSTEM, code }] }, tags)
    t.ok(await unlisted((gateway) => compare(latest, gateway)), 'both narrow consents count')
  })
}
