// MLLP framing, acknowledgement modes, and what the listener decides without a ledger.
import { readFileSync } from 'node:fs'
import { connect } from 'node:tls'
import * as fc from 'fast-check'
import t from 'tap'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { acknowledgementsOf } from '../../../gateway/mllp/acknowledge.ts'
import { frameOf, FrameReader } from '../../../gateway/mllp/frames.ts'
import { serveMllp } from '../../../gateway/mllp/listener.ts'
import { createLogger } from '../../../host/logger.ts'
import { readHeader } from '../../../interop/hl7v2/ack.ts'
import { createAuthority } from '../../helpers/networks/certificates.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { exchange, framed } from '../../helpers/clients/mllp.ts'

// The first message loads the converter and the importer.
const SLOW = { timeout: 300_000 }
t.setTimeout(0)
const dataDir = testDirectory(t)

const header = (id, modes = '|') => `MSH|^~\\&|A|B|C|D|20260101||ADT^A01|${id}|P|2.5.1|||${modes}\r`

t.test('frames come out the same however packets cut them', async (t) => {
  const message = fc.uint8Array({ maxLength: 40 }).map((all) => all.filter((byte) => byte !== 0x1c))
  const padding = fc.constantFrom('', '\n', ' \r\n\0')
  const property = fc.property(
    fc.array(fc.tuple(message, padding)),
    fc.array(fc.integer({ min: 1, max: 60 }), { minLength: 1 }),
    fc.integer({ min: 1, max: 12 }),
    (sent, sizes, bytesMax) => {
      const stream = Buffer.concat(sent.flatMap(([each, gap]) => [frameOf(each), Buffer.from(gap)]))
      const reader = new FrameReader(bytesMax)
      const frames = []
      for (let at = 0, n = 0; at < stream.length; n++)
        frames.push(...reader.read(stream.subarray(at, (at += sizes[n % sizes.length]))))
      const expected = sent.map(([each]) => [[...each.slice(0, bytesMax)], each.length > bytesMax])
      const got = frames.map(({ bytes, isTooLarge }) => [[...bytes], isTooLarge])
      return JSON.stringify(got) === JSON.stringify(expected)
    },
  )
  await t.resolves(fc.assert(property, { seed: 26, numRuns: 300 }))
})

t.test('MSH-15 and MSH-16 choose the acknowledgements', async (t) => {
  const failure = { code: 'HL7_MALFORMED', message: 'no' }
  const outcomes = [undefined, { ...failure, isPassing: false }, { ...failure, isPassing: true }]
  const table = {
    '|': ['AA', 'AE', 'AR'],
    'AL|NE': ['CA', 'CR', 'CE'],
    'AL|AL': ['CA AA', 'CR', 'CE'],
    'AL|ER': ['CA', 'CR', 'CE'],
    'NE|AL': ['AA', 'AE', 'AR'],
    'ER|SU': ['AA', 'CR', 'CE'],
    'SU|ER': ['CA', 'AE', 'AR'],
    'NE|NE': ['', '', ''],
  }
  for (const [modes, expected] of Object.entries(table)) {
    const codesOf = (outcome) =>
      acknowledgementsOf(readHeader(Buffer.from(header('1', modes))), outcome)
        .map((ack) => /MSA\|(\w+)/.exec(String(ack))[1])
        .join(' ')
    t.same(outcomes.map(codesOf), expected, modes)
  }
})

t.test('a warning accepts, and a wrong processing id rejects with 202', async (t) => {
  const answers = (text, ...outcome) =>
    acknowledgementsOf(readHeader(Buffer.from(text)), ...outcome).map((ack) =>
      String(ack).split('\r').slice(1, -1).join(' '),
    )
  const held = [undefined, { code: 'MESSAGE_HELD', message: 'held' }]
  const warning = 'ERR|||0^Message accepted^HL70357|W|MESSAGE_HELD|||held'
  t.same(answers(header('1'), ...held), [`MSA|AA|1 ${warning}`])
  t.same(answers(header('1', 'AL|AL'), ...held), [`MSA|CA|1 ${warning}`, `MSA|AA|1 ${warning}`])
  t.match(answers(header('1').replace(/2\.5[.\d]*/, '2.3'), ...held), ['MSA|AA|1|held ERR|^^^0&'])
  const training = { code: 'HL7_PROCESSING_ID', message: 'training', isPassing: false }
  t.match(answers(header('1'), training), ['MSA|AR|1 ERR|||202^'])
  t.match(answers(header('1', 'AL|AL'), training), ['MSA|CR|1 ERR|||202^'])
})

async function listen(t, mllp = {}, config = {}) {
  const [port] = await freePorts(1)
  const clients = [{ id: 'engine', name: 'Engine', scopes: 'system/*.c' }]
  const logger = createLogger('error')
  const settings = { clients, dataDir, file: (path) => path, ...config }
  const context = new GatewayContext(settings, {
    institution: { senders: [] },
    logger,
    masterKey: new Uint8Array(32),
  })
  const close = await serveMllp(context, { host: '127.0.0.1', port, client: 'engine', ...mllp })
  t.teardown(() => close().then(() => context.stop()))
  return port
}

t.test('bad messages are answered in order, and the connection goes on', SLOW, async (t) => {
  const port = await listen(t)
  const acks = await exchange(
    port,
    Buffer.concat(
      [
        'not HL7',
        header('large') + 'x'.repeat(32 * 2 ** 20),
        `${header('cut')}PID|||1${header('next')}PID|||2`,
        header('ack').replace('ADT^A01', 'ACK'),
        `BHS|^~\\&\r${header('one')}${header('two')}BTS|2`,
      ].map(framed),
    ),
  )
  t.same(
    acks.map(({ code, controlId, text }) => `${code} ${controlId} ${/HL7_\w+/.exec(text)}`),
    [
      'AE  HL7_MALFORMED',
      'AE large HL7_TOO_LARGE',
      'AE cut HL7_MALFORMED',
      'AE one HL7_NO_PATIENT',
      'AE two HL7_NO_PATIENT',
    ],
  )
  const request = Buffer.concat([Buffer.from('POST / HTTP/1.1\r\n\r\n'), framed(header('1'))])
  t.same(await exchange(port, request), [], 'a frame inside an HTTP request is not read')
})

t.test('a listener that would be open to strangers does not start', async (t) => {
  await t.rejects(listen(t, { client: 'other' }), { code: 'CONFIG_INVALID' })
  await t.rejects(listen(t, { host: '0.0.0.0' }), { code: 'GATEWAY_TLS_REQUIRED' })
  const tls = { certificate: 'a.pem', key: 'b.pem' }
  await t.rejects(listen(t, { host: '0.0.0.0' }, { tls }), { code: 'GATEWAY_TLS_REQUIRED' })
})

t.test("with TLS, only a sender with the authority's certificate is heard", SLOW, async (t) => {
  const folder = testDirectory(t)
  const { ca, issue } = createAuthority(folder)
  const own = issue('own')
  const stranger = createAuthority(folder, 'other').issue('stranger')
  const port = await listen(t, { clientCa: ca }, { tls: issue('gateway') })
  const heard = (pair) => {
    const shown = pair && { cert: readFileSync(pair.certificate), key: readFileSync(pair.key) }
    const socket = connect({ host: '127.0.0.1', port, ca: readFileSync(ca), ...shown })
    // A refusal is an alert, a reset or a plain close.
    return exchange(port, framed(header('1')), socket).then(
      (acks) => acks.length,
      () => 0,
    )
  }
  t.same([await heard(own), await heard(stranger), await heard(undefined)], [1, 0, 0])
})
