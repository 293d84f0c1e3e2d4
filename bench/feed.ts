/** Messages a second over MLLP. Each sender waits for an acknowledgement before it sends again. */
import { randomUUID } from 'node:crypto'
import { on } from 'node:events'
import { connect } from 'node:net'
import { startDevGateway } from '../cli/demo/sample-gateways.ts'
import { freePorts } from '../cli/devnet/free-ports.ts'
import { frameOf, FrameReader } from '../gateway/mllp/frames.ts'
import { setYamlValue } from '../host/yaml-writer.ts'
import type { Cleanup } from './cleanup.ts'
import { startSampleNetwork } from './gateway-network.ts'
import { timeMs } from './measure.ts'
import type { Sizes } from './options.ts'
import type { Row } from './report.ts'

const GOALS = [
  { connections: 1, atLeast: 30 },
  { connections: 8, atLeast: 150 },
]
const STAY_MESSAGES = 20
const PANEL = ['2951-2^Sodium', '2823-3^Potassium', '2075-0^Chloride', '1963-8^Bicarbonate']

export async function measureFeed(
  { runs, writes }: Sizes,
  cleanup: Cleanup,
  say: (text: string) => void,
): Promise<Row[]> {
  const { gateways, nodes } = await startSampleNetwork(cleanup)
  const port = (await freePorts(1))[0]!
  await gateways[0]!.child.stop()
  await setYamlValue(gateways[0]!.config, ['mllp'], { port, client: 'development' })
  gateways[0] = await startDevGateway(nodes[0]!.folder)
  say('MLLP, warming up')
  await messagesPerSecond(port, 8, writes)
  const rows: Row[] = []
  for (const { connections, atLeast } of GOALS) {
    const figure = `MLLP messages on ${connections} connection${connections > 1 ? 's' : ''}`
    say(figure)
    const values: number[] = []
    while (values.length < runs) values.push(await messagesPerSecond(port, connections, writes))
    rows.push({ figure, unit: '/s', values, goal: { atLeast } })
  }
  return rows
}

/** Sends at least `count` messages. Each connection has patients of its own. */
export async function messagesPerSecond(
  port: number,
  connections: number,
  count: number,
): Promise<number> {
  const stays = Math.ceil(count / connections / STAY_MESSAGES)
  const feeds = Array.from({ length: connections }, () =>
    Array.from({ length: stays }, stay).flat(),
  )
  const ms = await timeMs(() => Promise.all(feeds.map((messages) => send(port, messages))))
  return (1000 * feeds.flat().length) / ms
}

async function send(port: number, messages: readonly string[]): Promise<void> {
  const socket = connect({ port, host: '127.0.0.1', noDelay: true })
  const reader = new FrameReader(2 ** 20)
  let answered = 0
  const sendNext = (): boolean => socket.write(frameOf(Buffer.from(messages[answered]!)))
  sendNext()
  try {
    for await (const [chunk] of on(socket, 'data', { close: ['close'] })) {
      for (const { bytes } of reader.read(chunk as Buffer)) {
        const ack = Buffer.from(bytes).toString().replaceAll('\r', '\n')
        if (!ack.includes('\nMSA|AA|') || ack.includes('\nERR|')) throw new Error(ack)
        if (++answered === messages.length) return
        sendNext()
      }
    }
    throw new Error('the gateway closed the connection')
  } finally {
    socket.destroy()
  }
}

/** A new patient's admission, a transfer, 14 panels, 3 corrections and the discharge. */
function stay(): string[] {
  const id = randomUUID().slice(0, 13)
  const timeOf = (step: number): string => `20260301${String(step).padStart(2, '0')}0000-0500`
  const visit = (bed: number, end = ''): string =>
    `PV1|1|I|W4^${bed}^A${'|'.repeat(16)}V${id}^^^BENCH^VN${'|'.repeat(25)}${timeOf(0)}|${end}`
  return Array.from({ length: STAY_MESSAGES }, (_, step) => {
    const message = (sender: string, type: string, ...segments: string[]): string =>
      [
        `MSH|^~\\&|${sender}|BENCH|STELE|HUB|${timeOf(step)}||${type}|${id}-${step}|P|2.5.1`,
        `PID|1||${id}^^^BENCH^MR||Marlow^Ines||19700101|F`,
        ...segments,
      ].join('\r')
    if (step === 0) return message('REG', 'ADT^A01', visit(1))
    if (step === 10) return message('REG', 'ADT^A02', visit(2))
    if (step === STAY_MESSAGES - 1) return message('REG', 'ADT^A03', visit(2, timeOf(step)))
    const [order, status, tests] = step % 6 === 0 ? [step - 1, 'C', [PANEL[0]]] : [step, 'F', PANEL]
    return message(
      'LAB',
      'ORU^R01',
      `OBR|1||${id}-${order}^LAB|24326-1^Electrolytes^LN|||${timeOf(order)}${'|'.repeat(15)}${timeOf(step)}|||${status}`,
      ...tests.map((test, i) => `OBX|${i + 1}|NM|${test}^LN||${step + i}.1|mmol/L|||||${status}`),
    )
  })
}
