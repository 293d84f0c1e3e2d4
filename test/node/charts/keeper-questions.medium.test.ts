// A keeper's node takes a question only under a permit in force, and within its reader's limits.
import { randomBytes } from 'node:crypto'
import { setImmediate as turn } from 'node:timers/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { askKeeper } from '../../../client/charts/ask-keeper.ts'
import { releaseRefused } from '../../../node/charts/permits.ts'
import { answerWaitMs, QuestionDesk } from '../../../node/charts/questions/question-desk.ts'
import { QUESTION_LIMITS, QuestionQuota } from '../../../node/charts/questions/question-quota.ts'
import { QuestionRelay } from '../../../node/charts/questions/question-relay.ts'
import { fromHex, toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { receiptSchema } from '../../../primitives/receipt.ts'
import { KEEPER_KINDS } from '../../../privacy/keeper-kinds.ts'
import { signedAnswer, signedQuestion } from '../../../privacy/keeper-messages.ts'
import { isSigned, openAnswer, openQuestion } from '../../../privacy/keeper-messages.ts'
import { questionId, sealAnswer, sealQuestion } from '../../../privacy/keeper-messages.ts'
import { createSealKeyPair } from '../../../privacy/seal.ts'
import { bytes32, signerOf } from '../../helpers/contract-world.ts'
import { ConsentWorld } from '../../helpers/worlds/consent-world.ts'

const [keeperKeys, readerKeys] = [1, 2].map(() => createSealKeyPair({ bytes: randomBytes }))
const keeperKey = keeperKeys.publicKey
const operator = signerOf('operator')
const contentOf = (text) => ({ kind: 'search', value: utf8Bytes(text) })

t.test('messages are bound to their parties, and their lengths tell no code', async (t) => {
  const chain = bytes32('chain')
  const asker = {
    permit: bytes32('p'),
    subject: bytes32('s'),
    reader: bytes32('r'),
    isRepeated: false,
  }
  const keys = { signer: signerOf('reader'), keeperKey }
  const [short, long] = await Promise.all(
    ['a', 'code '.repeat(300)].map((text) => sealQuestion(chain, asker, contentOf(text), keys)),
  )
  t.equal(short.body.sealed.length, long.body.sealed.length)
  t.same(await openQuestion(chain, short, keeperKeys.secretKey), contentOf('a'))
  t.same([isSigned(chain, short), isSigned(bytes32('other'), short)], [true, false])
  for (const field of ['permit', 'subject', 'reader']) {
    const moved = { ...short, body: { ...short.body, [field]: bytes32('other') } }
    t.notOk(isSigned(chain, moved))
    await t.rejects(openQuestion(chain, moved, keeperKeys.secretKey), { code: 'SEAL_OPEN_FAILED' })
  }
  t.notOk(isSigned(chain, { ...short, body: { ...short.body, isRepeated: true } }))
  await t.rejects(sealQuestion(chain, asker, contentOf('a'.repeat(2 ** 15)), keys))

  const answerWith = (value, signer = operator) =>
    sealAnswer(
      chain,
      short,
      { height: 7n, value, isAtWork: false },
      { operator: signer, readerKey: readerKeys.publicKey },
    )
  const [none, some] = await Promise.all([answerWith(null), answerWith(new Uint8Array(3000))])
  t.equal(none.body.sealed.length, some.body.sealed.length)
  const opening = { operatorKey: operator.publicKey, readerKeys }
  t.same(await openAnswer(chain, short, none, opening), {
    height: 7n,
    value: null,
    isAtWork: false,
  })
  t.equal(await openAnswer(chain, long, none, opening), undefined, 'to another question')
  const forged = await answerWith(null, signerOf('relay'))
  t.equal(await openAnswer(chain, short, forged, opening), undefined, 'by another signer')
})

t.test('a reader asks once more if the keeper is at work, and then waits longer', async (t) => {
  const chain = bytes32('chain')
  const operator = signerOf('operator')
  const page = { chosen: [], sinceMs: null }
  async function askWith(...answers) {
    const asked = []
    async function callSigned(_, params, { timeoutMs }) {
      const given = answers[asked.length]
      const value = given === page ? encode(KEEPER_KINDS.page.answer, page) : null
      const content = { height: 7n, value, isAtWork: given === 'at work' }
      const question = decode(signedQuestion, fromHex(params.question))
      asked.push([question.body.isRepeated, timeoutMs])
      t.ok(timeoutMs > answerWaitMs(question), 'she takes any answer that the node passes on')
      const keys = { operator, readerKey: readerKeys.publicKey }
      return {
        answer: toHex(encode(signedAnswer, await sealAnswer(chain, question, content, keys))),
      }
    }
    const signer = () => ({ id: bytes32('reader'), signer: signerOf('reader') })
    const answer = await askKeeper(
      { chain: { id: chain }, signer, callSigned },
      {
        permit: { decision: { request: bytes32('permit'), subject: bytes32('chart') }, readerKeys },
        keeper: { operatorKey: operator.publicKey, operatorSealKey: keeperKeys.publicKey },
        kind: 'page',
        question: { types: null, like: [], beforeMs: null, count: 1 },
      },
    )
    return [answer?.proposal, asked]
  }
  const first = [false, 3_000]
  const repeated = [true, 21_800]
  t.strictSame(await askWith('declined'), [null, [first]])
  t.same(await askWith('at work', page), [page, [first, repeated]])
  t.strictSame(await askWith('at work', 'declined'), [null, [first, repeated]])
  t.strictSame(await askWith('at work', 'at work'), [null, [first, repeated]], 'it is not silent')
})

/** The nodes of the keeper, member 1, and of the reader, member 2, over one world. */
function createScene(t) {
  const world = new ConsentWorld()
  const stopping = new AbortController()
  const { signal } = stopping
  t.teardown(() => stopping.abort())
  const receipts = new Map()
  const handlers = new Map()
  const finality = { finalHeight: 1 }
  const scene = {
    world,
    signal,
    finality,
    hasDetails: true,
    isCutOff: false,
    isRepeated: false,
    relayed: [],
    consent: world.grant(),
  }
  world.store(['a', { name: 'b', confidentiality: 'R' }])
  const relayAt = (node) => {
    const sync = {
      handle: (_, handler) => handlers.set(node, handler),
      async request(to, _, body) {
        if (scene.isCutOff) throw new SteleError({ code: 'P2P_UNREACHABLE', message: 'it is down' })
        scene.relayed.push(body)
        return handlers.get(to)(node, body)
      },
    }
    const parts = {
      applier: { reached: async () => {} },
      book: { get: () => undefined, watch: () => () => {} },
      clock: { nowMs: () => Number(world.timeMs), monotonicMs: () => Number(world.timeMs) },
      config: { node },
      executor: { tip: { height: 1000 } },
      finality,
      ledger: { lastHeight: () => 1000 },
      network: { sync },
      rules: {
        chain: world.chain,
        members: { voters: [1, 2].map((n) => ({ node: n, member: n })) },
      },
      store: { locate: (id) => ({ height: 1, id }), receipt: ({ id }) => receipts.get(toHex(id)) },
      world: { view: () => world.state, height: 1000 },
    }
    const requireDetails = async ({ decision }) => {
      if (!scene.hasDetails) throw releaseRefused(decision.request, 'SHARES_DETAILS_MISSING')
    }
    const desk = new QuestionDesk({ parts, requireDetails, signal })
    const relay = new QuestionRelay(parts, desk, silentLogger)
    relay.start()
    return relay
  }
  return Object.assign(scene, {
    desk: relayAt(1).desk,
    relay: relayAt(2),
    permit(actor = world.doctor, changes = {}) {
      const { receipt, decision } = world.ask(actor, changes)
      receipts.set(toHex(decision.request), encode(receiptSchema, receipt))
      return decision.request
    },
    question(permit, { account: reader, signer } = world.doctor, subject = world.patient.account) {
      const keys = { signer, keeperKey }
      const asker = { permit, subject, reader, isRepeated: scene.isRepeated }
      return sealQuestion(world.chain, asker, contentOf('a'), keys)
    },
    answerTo: (question) => ({
      body: { question: questionId(world.chain, question), sealed: new Uint8Array(1) },
      signature: new Uint8Array(64),
    }),
  })
}
const refusal = (reason) => ({ code: 'RELEASE_REFUSED', details: { reason } })

t.test('a question wakes the custodian, and the call waits for the answer', async (t) => {
  const { world, desk, relay, signal, consent, ...scene } = createScene(t)
  const permit = scene.permit()
  t.equal(await relay.ask(await scene.question(permit)), null, 'no custodian has listened')
  const question = await scene.question(permit)
  const late = await scene.question(permit)
  const listening = desk.next(60_000, signal)
  const asking = relay.ask(question)
  t.match(await listening, [{ member: 2, question }])
  t.same(await desk.next(0, signal), [], 'it is handed out once')
  const entries = ['a', 'b', 'c'].map((name) => ({ record: world.recordId(name), version: 1 }))
  const judge = (each) => desk.judge(questionId(world.chain, each), { revision: 1, entries })
  t.same((await judge(question)).open, [true, false, false])
  t.ok(desk.answer(scene.answerTo(question)))
  t.same(await asking, scene.answerTo(question))
  await t.rejects(judge(question), refusal('QUESTION_ENDED'))
  await t.rejects(relay.ask(question), refusal('QUESTION_LIMIT'), 'a repeat is refused')
  await t.rejects(desk.ask(question), refusal('QUESTION_LIMIT'), "also by the keeper's node")

  const revoked = relay.ask(late)
  await desk.next(60_000, signal)
  world.revoke(consent)
  await t.rejects(judge(late), refusal('BASIS_GONE'))
  desk.answer(scene.answerTo(late))
  await t.rejects(revoked, refusal('BASIS_GONE'), 'the answer does not leave after a revocation')
})

t.test(
  'only a repeated question waits for a slow custodian, and only while that listens',
  async (t) => {
    const scene = createScene(t)
    const { world, desk, relay, signal } = scene
    const permit = scene.permit()
    const first = await scene.question(permit)
    scene.isRepeated = true
    const repeated = await scene.question(permit)
    const abandoned = await scene.question(permit)
    await desk.next(0, signal)
    const [asking, repeating, abandoning] = [first, repeated, abandoned].map((each) =>
      relay.ask(each),
    )
    t.equal(await asking, null)
    // Any question that waited only as long as the first has ended by the end of another such wait.
    scene.isRepeated = false
    t.equal(await relay.ask(await scene.question(permit)), null)
    t.ok(desk.answer(scene.answerTo(repeated)))
    t.same(await repeating, scene.answerTo(repeated))
    world.timeMs += 3_000n
    const later = sleep(10_000, 'it still waits', { ref: false })
    t.equal(await Promise.race([abandoning, later]), null, 'the custodian has gone')
  },
)

t.test('a question without its own permit in force reaches no custodian', async (t) => {
  const scene = createScene(t)
  const { world, desk, relay, signal, permit, question } = scene
  const other = world.staff('other')
  const stranger = world.enroll(1, 'patient', 'stranger')
  const good = permit()
  const handedOut = []
  void desk.next(60_000, signal).then((items) => handedOut.push(...items))
  async function refuses(asked, reason) {
    await t.rejects(relay.ask(await asked), refusal(reason))
    await t.rejects(desk.ask(await asked), refusal(reason), 'if a node relays it all the same')
  }
  await refuses(question(good, { ...world.doctor, signer: other.signer }), 'QUESTION_NOT_SIGNED')
  await refuses({ ...(await question(good)), signature: new Uint8Array(64) }, 'QUESTION_NOT_SIGNED')
  await refuses(question(good, other), 'RELEASE_NO_PERMIT')
  await refuses(question(permit(other), other), 'RELEASE_NO_PERMIT')
  await refuses(question(good, world.doctor, stranger.account), 'RELEASE_NO_PERMIT')
  await refuses(question(permit(world.doctor, { part: 'descriptor' })), 'RELEASE_NO_PERMIT')
  scene.finality.finalHeight = 0
  await refuses(question(good), 'RELEASE_NOT_FINAL')
  scene.finality.finalHeight = 1
  await t.rejects(relay.desk.ask(await question(good)), refusal('QUESTION_OTHER_KEEPER'))
  scene.hasDetails = false
  await t.rejects(relay.ask(await question(good)), refusal('SHARES_DETAILS_MISSING'))
  scene.hasDetails = true
  scene.isCutOff = true
  t.equal(await relay.ask(await question(good)), null, "the keeper's node is down")
  scene.isCutOff = false
  world.timeMs += 3_600_000n
  await refuses(question(good), 'PERMIT_ENDED')
  await turn()
  t.same(handedOut, [])
})

t.test("a reader's node relays only what is within her permit and her limit", async (t) => {
  const { world, desk, relay, signal, permit, question, answerTo, relayed } = createScene(t)
  const other = world.staff('other')
  const denied = await question(permit(other), other)
  await t.rejects(relay.ask(denied), refusal('RELEASE_NO_PERMIT'))
  t.equal(relayed.length, 0, 'it takes nothing from what her colleagues share')

  const { open } = QUESTION_LIMITS.reader
  const good = permit()
  const questions = await Promise.all(Array.from({ length: 3 * open }, () => question(good)))
  void desk.next(60_000, signal)
  const asking = Promise.allSettled(questions.map((each) => relay.ask(each)))
  await turn()
  for (const each of questions) desk.answer(answerTo(each))
  await asking
  t.equal(relayed.length, open)
})

t.test("a refusal of one reader's call is not the keeper's silence", async (t) => {
  const chain = { id: bytes32('chain') }
  const decision = { request: bytes32('p'), subject: bytes32('s') }
  const fields = ['type', 'codes', 'categories', 'identifiers', 'names', 'ranking']
  const asked = {
    permit: { decision, readerKeys },
    keeper: { operatorKey: operator.publicKey, operatorSealKey: keeperKey },
    kind: 'search',
    question: Object.fromEntries(fields.map((name) => [name, null])),
  }
  function answerAfter(code) {
    const signer = () => ({ id: bytes32('r'), signer: signerOf('reader') })
    const callSigned = () => Promise.reject(new SteleError({ code, message: 'refused' }))
    return askKeeper({ chain, signer, callSigned }, asked)
  }
  for (const code of ['RELEASE_REFUSED', 'RPC_RATE_LIMITED', 'RPC_UNAUTHENTICATED'])
    t.strictSame(await answerAfter(code), { proposal: null }, code)
  t.equal(await answerAfter('RPC_METHOD_UNKNOWN'), undefined)
})

t.test('one reader or member uses up only its own limit', async (t) => {
  const { reader, member, windowMs } = QUESTION_LIMITS
  const quota = new QuestionQuota()
  let serial = 0
  const take = (name, of, nowMs = 0) =>
    quota.take(`${serial++}`, { reader: name, member: of }, nowMs)
  const times = (length, work) => Array.from({ length }, (_, n) => work(n)).filter(Boolean)
  const open = times(100, () => take('ann', 2))
  t.equal(open.length, reader.open)
  open.push(...times(100, (n) => take(`colleague ${n}`, 2)))
  t.equal(open.length, member.open)
  t.ok(take('bob', 3))
  for (const release of open) release()
  const takeAndEnd = (name, nowMs) => {
    const release = take(name, 2, nowMs)
    release?.()
    return release
  }
  t.equal(times(1000, () => takeAndEnd('ann')).length, reader.inWindow - reader.open)
  const others = times(member.inWindow, (n) => takeAndEnd(`temp ${n}`))
  t.equal(others.length, member.inWindow - member.open - reader.inWindow + reader.open)
  t.ok(take('cy', 3))
  t.ok(takeAndEnd('ann', windowMs))
})
