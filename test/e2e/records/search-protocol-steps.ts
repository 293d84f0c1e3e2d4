// Takes a search apart into its permit, tokens and queries, and checks what the nodes refuse.
import { withTransport } from '../../../client/create-client.ts'
import * as stele from '../../../client/index.ts'
import { provenHospitals } from '../../../client/search/indexes.ts'
import { lookUp } from '../../../client/search/look-up.ts'
import { requestPermit } from '../../../client/search/permit.ts'
import { parseQuery } from '../../../client/search/query.ts'
import { deriveQuery } from '../../../client/search/tokens.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { blindedHash } from '../../../primitives/calls/search.ts'
import { encode } from '../../../primitives/codec.ts'
import { createSigner } from '../../../primitives/signature.ts'
import { evaluateQuestion, permitHash, queryBytes } from '../../../privacy/search/messages.ts'
import { asked, IRON, observation, sugar, SUGAR } from './search-inputs.ts'

const SLOW = { timeout: 280_000 }

export function searchProtocolSteps(t, given) {
  const { scene, group, researcher, doctor, clerk, ana, store, search, find, SUGARS } = given

  /** The steps of a search for sugar at the first hospital, one by one. */
  async function steps() {
    const { client } = researcher
    const [{ index }] = await provenHospitals(client, [1], {})
    const wanted = { purpose: 'HRESCH', query: parseQuery({ where: sugar }) }
    const permit = await requestPermit(
      client,
      group,
      { ...wanted, targets: [{ member: 1, ...index }] },
      {},
    )
    const { query } = await deriveQuery(client, group, permit, {})
    const { event, signer, elements } = permit
    const ask = async (sent, { by = client, key = signer } = {}) => {
      const signature = key.sign(queryBytes(event.search, sent))
      const question = {
        search: event.search,
        queryKey: key.publicKey,
        elements,
        query: sent,
        signature,
      }
      return (await lookUp(by, { ...question, after: null, limit: 10 }, {})).page
    }
    return { permit, query, ask }
  }

  t.test('no node evaluates under a permit that is committed but not final there', async (t) => {
    const { event, blinded, signer } = (await steps()).permit
    const elements = blinded.map(({ element }) => element)
    const fields = { search: event.search, queryKey: signer.publicKey, elements }
    const question = toHex(encode(evaluateQuestion, fields))
    const client = withTransport(researcher.client, stele.http(scene.network.nodes[0].rpc))
    await scene.network.catchUp()
    for (const { parts } of scene.network.nodes) {
      const { finality } = parts
      const get = (_, name) =>
        name === 'finalHeight' ? 0 : (finality[name]?.bind?.(finality) ?? finality[name])
      t.intercept(parts, 'finality', { value: new Proxy({}, { get }) })
    }
    const evaluate = (without) =>
      client.callSigned('search_evaluate', { question, without }, { retries: 0 })
    const code = 'SEARCH_NOT_FINAL'
    const [others] = await Promise.all([evaluate([1]), t.rejects(evaluate([]), { code })])
    t.match(others, { answers: { length: 0 }, refusals: [{ code }, { code }, { code }] })
  })

  t.test('the indexes are proven without a quorum only from a confirmed height on', async (t) => {
    const { client } = scene.hospitals[0]
    async function confirmations(minHeight, statedHeight) {
      let count = 0
      const transport = {
        async request(method, ...rest) {
          if (method === 'identity_account') count++
          const answer = await client.transport.request(method, ...rest)
          return method === 'node_info' && statedHeight
            ? { ...answer, asOf: { height: statedHeight } }
            : answer
        },
      }
      const [{ index }] = await provenHospitals(
        withTransport(client, transport),
        [1],
        {},
        false,
        minHeight,
      )
      t.ok(index.segments.length > 0)
      return count
    }
    t.equal(await confirmations(1), 0)
    t.equal(await confirmations(undefined), 1)
    t.equal(await confirmations(1e9), 1)
    t.equal(await confirmations(1e9, 1e9), 1, 'the proof decides')
  })

  t.test('bad input gets a typed refusal', SLOW, async (t) => {
    for (const where of [[{ colour: 'red' }], [{ code: 'a|' }], [{ identifier: 'a|1' }], []])
      await t.rejects(search(where), { code: 'SEARCH_TERM_INVALID' })
    const refused = stele.search(clerk.client, asked(sugar, { purpose: 'PATRQT' }))
    await t.rejects(refused, { code: 'CLIENT_SEARCH_FORBIDDEN' })

    const { permit, query, ask } = await steps()
    const stranger = createSigner(new Uint8Array(32).fill(7))
    const withTokens = (change) => ({ ...query, tokens: [[query.tokens[0][0].map(change)]] })
    const dated = withTokens(({ key }) => ({ key, dates: new Uint8Array(1728) }))
    await t.rejects(ask({ ...query, terms: [{ field: 'type', clause: 0 }] }), {
      code: 'SEARCH_QUERY_INVALID',
    })
    await t.rejects(ask(dated), { code: 'SEARCH_QUERY_INVALID' })
    await t.rejects(ask(query, { by: doctor.client }), { code: 'SEARCH_PERMIT_INVALID' })
    await t.rejects(ask(query, { key: stranger }), { code: 'SEARCH_PERMIT_INVALID' })
    const page = await ask(query)
    t.equal(page.handles.length, 1)
    t.same(await ask(query), page, 'the same query may be repeated')
    const other = withTokens(() => ({ key: new Uint8Array(32), dates: null }))
    await t.rejects(ask(other), { code: 'SEARCH_PERMIT_USED' })

    const evaluate = (id, queryKey, elements) => {
      const question = toHex(encode(evaluateQuestion, { search: id, queryKey, elements }))
      return researcher.client.callSigned('search_evaluate', { question })
    }
    const { event, blinded, signer } = permit
    const others = blinded.map(() => group.base(5n))
    await t.rejects(evaluate(event.search, signer.publicKey, others), {
      code: 'SEARCH_PERMIT_INVALID',
    })
    for (const byte of [0, 0xff]) {
      const elements = blinded.map(() => new Uint8Array(32).fill(byte))
      const { kind, purpose, targets, fields } = event
      const hash = permitHash(signer.publicKey, blindedHash(elements))
      const args = { kind, purpose, targets, fields, dated: false, blinded: hash }
      const { id } = await stele.sendAndWait(researcher.client, {
        contract: 'search',
        call: 'request',
        args,
      })
      await t.rejects(evaluate(id, signer.publicKey, elements), { code: 'SEARCH_POINT_INVALID' })
    }
  })

  t.test('an earlier token does not find a later import', SLOW, async (t) => {
    const keysIn = ({ handles }) => handles.reduce((sum, { handle }) => sum + handle.length - 3, 0)
    const before = await steps()
    t.equal(keysIn(await before.ask(before.query)), 2)
    const [later] = await store(ana, [observation('ana-later', SUGAR, '2025-02-02')])
    t.equal(keysIn(await before.ask(before.query)), 2)

    const segmentsOf = ({ permit }) => permit.targets[0].segments.map(toHex)
    const [old] = before.query.tokens[0]
    const after = await steps()
    const reused = segmentsOf(after).map((id) => old[segmentsOf(before).indexOf(id)] ?? old[0])
    const { handles } = await after.ask({ ...after.query, tokens: [[reused]] })
    t.ok(keysIn({ handles }) <= 2, 'not even under a permit that names the new segment')
    t.same(await find(sugar), ['ana-later', ...SUGARS])

    await store(ana, [observation('ana-later', IRON, '2025-02-02')])
    t.same(await find(sugar), SUGARS, 'a corrected record loses its old terms')
    const withdrawal = {
      subject: ana.id,
      records: [fromHex(later.record)],
      reason: 'entered-in-error',
    }
    await stele.withdrawRecords(scene.hospitals[0].client, withdrawal)
    t.same(await find([{ code: IRON }]), ['ana-iron'])
  })
}
