import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import * as fc from 'fast-check'
import t from 'tap'
import { answerer, ask, dial, listen } from '../../../cli/commands/network/channel.ts'
import { formatCode, newCode, parseCode } from '../../../cli/commands/network/code.ts'
import { checkOffer } from '../../../cli/commands/network/join.ts'
import { composeGenesis } from '../../../cli/support/member-file.ts'
import { newSeed } from '../../../keystore/keys.ts'
import { cardOf } from '../../../keystore/member-card.ts'
import { DEFAULT_PARAMETERS } from '../../../primitives/genesis.ts'
import { createSigner } from '../../../primitives/signature.ts'

const sixteen = fc.uint8Array({ minLength: 16, maxLength: 16 })
const codes = await fc.sample(
  fc.record(
    {
      isFounding: fc.boolean(),
      host: fc.oneof(fc.domain(), fc.ipV4()),
      port: fc.integer({ min: 1, max: 65_535 }),
      pin: sixteen,
      secret: sixteen,
      expires: fc.nat(),
    },
    { noNullPrototype: true },
  ),
  { seed: 43, numRuns: 20 },
)

t.test('a code survives an e-mail', async (t) => {
  for (const code of codes) {
    const text = formatCode(code)
    const pasted = [
      text,
      `code         ${text}\r\n`,
      `“${text.toUpperCase()}”.`,
      text.replaceAll(/.{30}/g, '$&=\r\n> '),
      text.replaceAll('-', '\u00a0–\u200b').replaceAll('ff', 'ﬀ').replaceAll('0', 'O'),
    ]
    t.same(
      pasted.map(parseCode),
      pasted.map(() => code),
    )
  }
})

t.test('a cut or mistyped code is refused', async (t) => {
  const text = formatCode(codes[0]!)
  // The last character may be mostly padding.
  for (let at = 0; at < text.length - 1; at++) {
    const typo = text.slice(0, at) + (text[at] === 'x' ? 'y' : 'x') + text.slice(at + 1)
    for (const bad of [text.slice(0, at), typo])
      t.throws(() => parseCode(bad), { code: 'JOIN_CODE_INVALID' })
  }
})

t.test('the channel needs the secret and the pinned key', async (t) => {
  const inviter = createSigner(newSeed())
  const guest = createSigner(newSeed())
  const code = {
    ...newCode({ isFounding: true, host: '127.0.0.1', port: 0 }, inviter.publicKey, 1),
  }
  const callers: Uint8Array[] = []
  const failures: unknown[] = []
  const echo = answerer(
    code,
    inviter,
    async ({ key, body }) => {
      callers.push(key)
      return body
    },
    (error) => failures.push(error),
  )
  const server = await listen('/ip4/127.0.0.1/tcp/0', echo)
  t.teardown(() => void server.close())
  code.port = (server.address() as AddressInfo).port
  const send = async (change: object, size = 1) =>
    ask(await dial(code), { ...code, ...change }, guest, new Uint8Array(size))

  await once((await dial(code)).end('GET / HTTP/1.1\r\n\r\n').resume(), 'close')
  await t.rejects(send({ secret: new Uint8Array(16) }), { code: /ALERT/ })
  await t.rejects(send({}, 512 * 1024))
  t.match(failures, [{ code: 'JOIN_UNREACHABLE' }])
  t.equal((await send({}, 100_000)).length, 100_000)
  t.same(callers, [guest.publicKey])
  await t.rejects(send({ pin: new Uint8Array(16) }), { code: 'JOIN_MISMATCH' })
  await t.rejects(listen(`/ip4/127.0.0.1/tcp/${code.port}`, echo), { code: 'JOIN_PORT_BUSY' })
})

t.test('a founder refuses a genesis file that differs from what it is shown', async (t) => {
  const card = (member: number) =>
    cardOf(
      { member, node: member, name: `m${member}`, addresses: [`/ip4/127.0.0.1/tcp/${member}`] },
      { governance: newSeed() },
      { sign: newSeed(), seal: newSeed() },
      { transport: newSeed(), attestation: newSeed() },
    )
  const first = card(1)
  const own = card(2)
  const { genesis } = composeGenesis('north', 'production', Date.now(), [first, own])
  t.doesNotThrow(() => checkOffer({ genesis, roster: null }, own, true))
  for (const change of [
    { members: [first, card(2)] },
    { members: [first, { ...own, operatorSealKey: first.operatorSealKey }] },
    { members: [first, { ...own, nodes: [{ ...own.nodes[0]!, addresses: [] }] }] },
    { parameters: DEFAULT_PARAMETERS },
    { kind: 'development' as const },
    { v: 1 },
    { timeMs: genesis.timeMs + 86_400_000n },
  ])
    t.throws(() => checkOffer({ genesis: { ...genesis, ...change }, roster: null }, own, true), {
      code: 'JOIN_MISMATCH',
    })
  t.throws(() => checkOffer({ genesis, roster: { height: 1, nodes: [] } }, own, true), {
    code: 'JOIN_MISMATCH',
  })
})
