/** An MLLP sender, and the hospital stays that it sends. */
import { randomUUID } from 'node:crypto'
import { on } from 'node:events'
import { connect } from 'node:net'
import { frameOf, FrameReader } from '../../gateway/mllp/frames.ts'
import { sleep } from '../measure.ts'

export const STAY_MESSAGES = 20
const RESEND = { afterMs: 1_000, timesMax: 120 }
const PANEL = ['2951-2^Sodium', '2823-3^Potassium', '2075-0^Chloride', '1963-8^Bicarbonate']

/** When the gateway acknowledges. Each way has a sending facility, so one network serves both. */
export const FACILITIES = { charted: 'BENCH', queued: 'BUSY' }
export type Answer = keyof typeof FACILITIES

export const newNumber = (): string => randomUUID().slice(0, 13)

export interface SendOptions {
  /** Resolves when the message at this position is due. */
  readonly beforeEach?: (position: number) => Promise<void>
  /** Whether a message that is rejected for now (`AR`) is sent again, as an interface engine does. */
  readonly resends?: boolean
}

/** Waits for each acknowledgement, and throws unless it accepts the message without a warning. */
export async function send(
  port: number,
  messages: readonly string[],
  { beforeEach, resends = false }: SendOptions = {},
): Promise<void> {
  const socket = connect({ port, host: '127.0.0.1', noDelay: true })
  const reader = new FrameReader(2 ** 20)
  let answered = 0
  let resendsLeft = resends ? RESEND.timesMax : 0
  async function sendNext(): Promise<void> {
    await beforeEach?.(answered)
    socket.write(frameOf(Buffer.from(messages[answered]!)))
  }
  const chunks = on(socket, 'data', { close: ['close'] })
  try {
    await sendNext()
    for await (const [chunk] of chunks) {
      for (const { bytes } of reader.read(chunk as Buffer)) {
        const ack = Buffer.from(bytes).toString().replaceAll('\r', '\n')
        if (ack.includes('\nMSA|AR|') && resendsLeft > 0) {
          resendsLeft--
          await sleep(RESEND.afterMs)
        } else if (!ack.includes('\nMSA|AA|') || ack.includes('\nERR|')) throw new Error(ack)
        else answered++
        if (answered === messages.length) return
        await sendNext()
      }
    }
    throw new Error('the gateway closed the connection')
  } finally {
    socket.destroy()
  }
}

/** A new patient's admission, a transfer, 14 panels, 3 corrections and the discharge. */
export function stay(answer: Answer = 'charted', patient = newNumber()): string[] {
  const id = newNumber()
  const timeOf = (step: number): string => `20260301${String(step).padStart(2, '0')}0000-0500`
  const visit = (bed: number, end = ''): string =>
    `PV1|1|I|W4^${bed}^A${'|'.repeat(16)}V${id}^^^BENCH^VN${'|'.repeat(25)}${timeOf(0)}|${end}`
  return Array.from({ length: STAY_MESSAGES }, (_, step) => {
    const message = (sender: string, type: string, ...segments: string[]): string =>
      [
        `MSH|^~\\&|${sender}|${FACILITIES[answer]}|STELE|HUB|${timeOf(step)}||${type}|${id}-${step}|P|2.5.1`,
        `PID|1||${patient}^^^BENCH^MR||Marlow^Ines||19700101|F`,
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
