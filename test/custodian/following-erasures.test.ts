// What follows an erasure or an upgrade goes by evidence, and needs the operator's word.
import t from 'tap'
import { signDecision } from '../../custodian-api/messages/reviews.ts'
import { doorAnswer, ROWS } from '../../custodian-api/wire.ts'
import { findMoves } from '../../custodian/erasure/first-copies.ts'
import { readLeftVisit } from '../../custodian/erasure/left-visits.ts'
import { splitCareAtErasure } from '../../custodian/erasure/older-care.ts'
import { gapsOfVersions } from '../../custodian/links/lost-levels.ts'
import { answerReviewRequest, decideErasureReview } from '../../custodian/server/review-requests.ts'
import { encodeNote, keyedDigest } from '../../institution/charts/entry-note.ts'
import { toHex } from '../../primitives/bytes.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { createSigner } from '../../primitives/signature.ts'
import { createTagDictionary } from '../../privacy/tags.ts'

const bytes = (fill, length = 32) => new Uint8Array(length).fill(fill)
const record = bytes(1)

t.test(
  'a withdrawal that does not open is no move, and is tried again unless erased',
  async (t) => {
    const parts = {
      client: { callSigned: async () => ({ items: [] }) },
      keys: { packs: { getIntact: async () => undefined } },
      signal: new AbortController().signal,
    }
    for (const state of ['erased', 'withdrawn']) {
      const entry = { state, pack: { pack: bytes(2) } }
      const visit = await readLeftVisit(parts, { chart: { waiting: new Map() } }, [
        { record, entry },
      ])
      t.same(findMoves(visit, [{ visit: 'a/', to: 'b' }]), [])
      t.equal(visit.isIncomplete, state === 'withdrawn')
    }
  },
)

t.test("a sender's later version keeps a record, and the custodian's does not", async (t) => {
  const tagKey = bytes(3)
  /** The erasure is at height 10, between the two packs. */
  async function isKept(registeredAt, ...notes) {
    const original = { record: toHex(record) }
    const packed = notes.map((content, position) => ({ content, position }))
    const stored = {
      log: {
        head: { revision: 0 },
        chart: { entries: [] },
        rows: [{ height: 5n }, { height: 15n }],
      },
      originals: new Map([[original.record, original]]),
      byId: () => ({ record, original, packed }),
      noteOf: async ({ content }) => content && encodeNote({ content, changedMs: null }),
      parts: {
        client: { callSigned: async () => ({ items: [{ registeredAt }], nextCursor: null }) },
      },
    }
    return (await splitCareAtErasure(stored, tagKey, 10)).older.length === 0
  }
  const digest = (value) => ({ kind: 'digest', value })
  const first = digest(bytes(4))
  t.same([await isKept(10), await isKept(11)], [false, true], 'format 1')
  t.ok(await isKept(1, first, digest(bytes(5))))
  t.ok(await isKept(1, first, undefined), 'an unknown writer')
  t.notOk(await isKept(1, first, digest(keyedDigest(createTagDictionary(tagKey), first.value))))
  t.notOk(await isKept(1, first, { kind: 'copyOf', value: 1 }))
})

t.test('only a decision that the operator signed erases or unmerges', async (t) => {
  const [signer, other] = [6, 7].map((seed) => createSigner(bytes(seed)))
  const decided = []
  const parts = {
    client: { signer: () => ({ signer }) },
    keys: { reviews: { find: async () => ({ reason: 'erased-merge' }) } },
    mergedErasures: { decide: async (_, status) => void decided.push(status) },
  }
  const decision = { id: bytes(8, 6), status: 'approved' }
  const refused = { code: 'CUSTODIAN_NOT_OPERATOR' }
  await t.rejects(answerReviewRequest(parts, { kind: 'decide', value: decision }), refused)
  await t.rejects(decideErasureReview(parts, signDecision(other, decision)), refused)
  const rejection = signDecision(signer, { ...decision, status: 'rejected' })
  await t.rejects(decideErasureReview(parts, { ...rejection, decision }), refused)
  const answer = ROWS.decideErasureReview.answer.wrap(await decideErasureReview(parts, rejection))
  t.equal(decode(doorAnswer, encode(doorAnswer, answer)).value, null)
  t.same(decided, ['rejected'])
})

t.test('a limit on collection leaves its gap after an amendment or a revocation', async (t) => {
  const version = (sinceMs, action, isBinding = true) => {
    const rule = { effect: 'deny', actions: [action], filters: [{ tags: [], levels: ['R'] }] }
    return { sinceMs, isBinding, terms: { active: true, rules: [rule] } }
  }
  const starts = (...versions) =>
    gapsOfVersions(versions, () => bytes(0, 16)).map(({ sinceMs, untilMs }) => [sinceMs, untilMs])
  t.same(starts(version(1, 'collect'), version(5, 'collect', false)), [[1, 5]])
  t.same(starts(version(1, 'collect'), version(5, 'read'), version(9, 'collect')), [
    [1, 5],
    [9, Infinity],
  ])
})
