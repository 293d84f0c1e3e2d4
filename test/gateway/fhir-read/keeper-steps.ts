// A search in another hospital's large chart uses its keeper's proposals, and gives what a listing gives.
import assert from 'node:assert/strict'
import fc from 'fast-check'
import { startCustodian } from '../../../cli/demo/start-custodian.ts'
import { eraseRecords, grantConsent, revokeConsent } from '../../../client/actions/all.ts'
import { requestChart } from '../../../client/actions/request-chart.ts'
import { askKeeper, findKeeper } from '../../../client/charts/ask-keeper.ts'
import { decideChart } from '../../../client/packs/decide-chart.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { openAnswer, sealQuestion } from '../../../privacy/keeper-messages.ts'
import { signedAnswer, signedQuestion } from '../../../privacy/keeper-messages.ts'
import { eventually } from '../../helpers/dev.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { range, RESTRICTED, SYSTEM } from './candidates-scene.ts'
import { testKeeperSummary } from './keeper-summary-steps.ts'

const SIZE = bySize({ usual: { larger: 120, searches: 5 }, full: { larger: 1000, searches: 100 } })
const LONG = { timeout: 1_800_000 }
const KEEPER = 2
const ANY = { type: 'Observation', codes: null, identifiers: null, names: null, ranking: null }

const categoryOf = (n) => ({
  category: [{ coding: [{ system: SYSTEM, code: n % 2 === 0 ? 'laboratory' : 'vital-signs' }] }],
})

export async function testKeeper(t, { net, startGateway, newPatient, send, storeRaw }) {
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
  // On a busy machine, an answer may come too late. These three then try again.
  const answerTo = (permit) => eventually(() => ask(permit), Boolean)
  const proposalTo = (...asked) => eventually(async () => (await ask(...asked))?.proposal, Boolean)
  /** Returns the gateway that did the work without listing the chart. */
  async function unlisted(work, gateway = startGateway(), attempts = 4) {
    await work(gateway)
    if (gateway.count('volume_next') === 0) return gateway
    assert.ok(attempts > 1, 'the chart was listed')
    return unlisted(work, startGateway(), attempts - 1)
  }
  /** Waits until the keeper has indexed the chart, so that no answer is late. */
  const indexed = ({ subject }) =>
    eventually(() => net.institution(KEEPER).door.proposeRecords(subject, ANY), Boolean)

  const first = await newPatient(KEEPER)
  await t.test('the latest ten take two decisions at any size', LONG, async (t) => {
    const { id, observation, add } = first
    let size = 0
    for (const added of [30, SIZE.larger]) {
      await add(range(added, size).map((n) => ({ ...observation(n), ...categoryOf(n) })))
      size += added
      await indexed(first)
      const path = `Observation?patient=${id}&_sort=-date&_count=10`
      const { get, count, probe } = await unlisted((gateway) => gateway.get(path))
      t.comment(`${size} records: ${probe.bytes} bytes`)
      const page = await get(path)
      const values = page.entry.map(({ resource }) => resource.identifier[0].value)
      t.same([page.total, values], [size, range(10).map((n) => `n${size - 1 - n}`)])
      const work = ['tx_send', 'keeper_ask', 'volume_next'].map((name) => count(name))
      t.same([probe.judged, ...work], [11, 2, 1, 0], 'and asking again adds none')

      const labs = await unlisted((gateway) => gateway.get(`${path}&category=laboratory`))
      const { total, entry } = await labs.get(`${path}&category=laboratory`)
      const numbers = entry.map(({ resource }) => resource.identifier[0].value)
      t.same([total, numbers], [size / 2, range(10).map((n) => `n${size - 2 - 2 * n}`)])
      t.same([labs.probe.judged, labs.count('tx_send')], [11, 2], 'also of one category')
    }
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
    const property = fc.asyncProperty(searches, (parts) => compareShort(all + parts.join('')))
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

  await t.test('the keeper sends nothing of a withheld record', LONG, async (t) => {
    const permit = await requestChart(reader, inputFor(patient))
    const { operatorKey, operatorSealKey: keeperKey } = await findKeeper(reader, patient.subject)
    const { id: account, signer } = reader.signer()
    const asker = { permit: permit.request, subject: patient.subject, reader: account }
    const content = { kind: 'future', value: new Uint8Array(3) }
    const question = await sealQuestion(net.chain.id, asker, content, { signer, keeperKey })
    const params = { question: toHex(encode(signedQuestion, question)) }
    const sent = decode(
      signedAnswer,
      fromHex((await reader.callSigned('keeper_ask', params)).answer),
    )
    const keys = { operatorKey, readerKeys: permit.readerKeys }
    const opened = await openAnswer(net.chain.id, question, sent, keys)
    t.equal(opened.value, null, 'a kind that it does not know gets no proposal')

    const proposal = await proposalTo(permit)
    const open = ids.filter((_, n) => !isRestricted(n) && n !== 25 && n !== 22)
    t.same(
      proposal.unranked.map(({ record }) => toHex(record)),
      open.sort(),
    )
    const ranking = { isDescending: true, elements: null, after: null, count: 2 }
    const marked = { codes: ['marker'], ranking }
    const before = [await proposalTo(permit, { ranking }), await proposalTo(permit, marked)]
    const code = { coding: [{ system: SYSTEM, code: 'marker' }] }
    await add([observation(31, { code, effectiveDateTime: '2024', meta: RESTRICTED })])
    const after = [await proposalTo(permit, { ranking }), await proposalTo(permit, marked)]
    t.strictSame(after, before)
    t.same(after[1], { first: [], unranked: [], hasMore: false, further: 0 })
  })

  const scene = { net, startGateway, newPatient, send, reader, inputFor, keeper: KEEPER }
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
          30 + SIZE.larger,
        )
        t.same([gateway.count('keeper_ask'), gateway.count('volume_next') > 0], [1, true])
        await summaries.compare(startGateway())
      } finally {
        custodians[KEEPER - 1] = await startCustodian(net.folderOf(KEEPER), undefined, net.launch)
      }
    },
  )

  await t.test('a question needs its details, and a revocation stops it', LONG, async (t) => {
    const { decided: permit, deposit } = await decideChart(reader, inputFor(patient), {})
    t.strictSame(await answerTo(permit), { proposal: null })
    await deposit()
    await proposalTo(permit)
    await revokeConsent(client, consent)
    t.strictSame(await answerTo(permit), { proposal: null })

    for (const code of ['c0', 'c1'])
      await grantConsent(client, { ...terms, codes: [{ system: SYSTEM, code }] }, tags)
    t.ok(await unlisted((gateway) => compare(latest, gateway)), 'both narrow consents count')
  })
}
