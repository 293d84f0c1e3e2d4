/** Turns the points of files into signed batches, and stores them in a patient's chart. */
import type { Client } from '../../../client/create-client.ts'
import type { PortalAddress } from '../../../client/gateway/call.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { createSigner, type Signer } from '../../../primitives/signature.ts'
import type { Point } from '../../../primitives/terminology/measures.ts'
import { flushDevices, listDevices, registerDevice, sendBatch, type Device } from './api.ts'
import { BATCH_LIMITS, pointFault, secretOfSigner, signBatch } from './batch.ts'
import type { Batch, Destination, Reading } from './batch.ts'

export interface SentPoints {
  readonly points: number
  readonly batches: number
  /** Points that the gateway would refuse, such as the total of a day that has not ended. */
  readonly leftOut: number
}

/** The device that holds a patient's imported files. */
export interface ImportDevice {
  /** Its private key, which can add readings and read nothing. */
  readonly secret: Uint8Array
  readonly to: Destination
  /** Sends a batch, and makes room first if the gateway's spool is full. */
  readonly deliver: (batch: Batch) => Promise<unknown>
}

/** The first key in the patient's series that she has not reported stolen, and its device if any. */
function usableKey(
  patient: Signer,
  devices: readonly Device[],
): { secret: Uint8Array; key: string; known: Device | undefined } {
  for (let thefts = 0; ; thefts++) {
    const about = thefts === 0 ? 'imported files' : `imported files after theft ${thefts}`
    const secret = secretOfSigner(patient, about)
    const key = toHex(createSigner(secret).publicKey)
    const known = devices.find((each) => each.key === key)
    if (known?.state !== 'stolen') return { secret, key, known }
  }
}

/** Registers the device whose key derives from the patient's. `label` names a new one. Safe to repeat. */
export async function openImportDevice(
  client: Client,
  at: PortalAddress,
  label: string,
): Promise<ImportDevice> {
  const { devices } = await listDevices(client, at)
  const { secret, key, known } = usableKey(client.signer().signer, devices)
  await registerDevice(client, at, { key, label: known?.label ?? label })
  const deliver = (batch: Batch): Promise<unknown> =>
    sendBatch(at, batch).catch(async (error: unknown) => {
      if (errorCode(error) !== 'DEVICE_SPOOL_FULL') throw error
      await flushDevices(client, at)
      return sendBatch(at, batch)
    })
  return { secret, to: { chain: toHex(client.chain.id), member: at.member }, deliver }
}

/** Sorts points into batches by measure and source, and signs and delivers each that is full. */
export class BatchSender {
  readonly #signer: Signer
  readonly #to: Destination
  readonly #deliver: ImportDevice['deliver']
  readonly #open = new Map<string, Pick<Batch, 'measure' | 'source'> & { points: Reading[] }>()
  readonly #sent = { points: 0, batches: 0, leftOut: 0 }

  constructor(signer: Signer, to: Destination, deliver: ImportDevice['deliver']) {
    this.#signer = signer
    this.#to = to
    this.#deliver = deliver
  }

  async add(points: readonly Point[]): Promise<void> {
    for (const { measure, startMs, endMs, value, source: written = '' } of points) {
      const point = [Math.round(startMs), Math.round(endMs), value] as const
      if (pointFault(measure, point, Date.now()) !== undefined) {
        this.#sent.leftOut++
        continue
      }
      const source = written.replaceAll(/\p{Cc}/gu, ' ').slice(0, BATCH_LIMITS.sourceCharsMax)
      const name = `${measure} ${source}`
      if (!this.#open.has(name)) this.#open.set(name, { measure, source, points: [] })
      if (this.#open.get(name)!.points.push(point) === BATCH_LIMITS.pointsMax)
        await this.#close(name)
    }
  }

  /** Delivers the batches that are not full, and returns the counts so far. */
  async finish(): Promise<SentPoints> {
    for (const name of this.#open.keys()) await this.#close(name)
    return { ...this.#sent }
  }

  async #close(name: string): Promise<void> {
    const content = this.#open.get(name)!
    this.#open.delete(name)
    await this.#deliver(signBatch(this.#signer, this.#to, content))
    this.#sent.points += content.points.length
    this.#sent.batches++
  }
}

export const importSender = ({ secret, to, deliver }: ImportDevice): BatchSender =>
  new BatchSender(createSigner(secret), to, deliver)
