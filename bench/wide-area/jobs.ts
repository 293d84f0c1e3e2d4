/** The jobs that wait for other members. Member 1 writes, and member 2 reads. */
import { setTimeout as sleep } from 'node:timers/promises'
import { fromHex } from '../../client/index.ts'
import { patientBundle } from '../charts/chart-bundle.ts'
import { newNumber, send, stay, STAY_MESSAGES } from '../hospital/feed-sender.ts'
import { pulse, type Entry } from '../hospital/fhir-data.ts'
import type { GatewayNetwork } from '../hospital/gateway-network.ts'

/** The part that is measured. It runs once. */
export type Job = () => Promise<unknown>

/** Time for the work that follows an acknowledgement, such as indexing. */
const SETTLE_MS = 1000

const isClinical = ({ resource }: Entry): boolean =>
  !['Claim', 'ExplanationOfBenefit'].includes(resource.resourceType)

const patientIn = (answer: string): string => /Patient\/([0-9a-f]{64})/.exec(answer)![1]!

/** A new patient, whose resources come in one transaction. */
export function newBundle(net: GatewayNetwork, visits?: number) {
  const all = (JSON.parse(patientBundle(visits).text) as { entry: Entry[] }).entry
  const entry = all.filter(isClinical).map((each) => ({
    ...each,
    request: { method: 'POST', url: each.resource.resourceType },
  }))
  const text = JSON.stringify({ resourceType: 'Bundle', type: 'transaction', entry })
  return {
    count: entry.length,
    store: async (): Promise<string> => patientIn(await net.fhir(1, '', text)),
  }
}

export const writeOne = (net: GatewayNetwork, patient: string, n: number): Promise<string> =>
  net.fhir(1, 'Observation', JSON.stringify(pulse(patient, n)))

/** Returns the id of a new patient, whose chart grew by that many single writes. */
export async function growByWrites(net: GatewayNetwork, writes: number): Promise<string> {
  const patient = await newBundle(net, 0).store()
  for (let n = 0; n < writes; n++) await writeOne(net, patient, n)
  return patient
}

/** Returns the id of a new patient, whose chart grew by that many messages. */
export async function growByMessages(
  net: GatewayNetwork,
  port: number,
  messages: number,
): Promise<string> {
  const number = newNumber()
  const stays = Array.from({ length: Math.ceil(messages / STAY_MESSAGES) }, () =>
    stay('charted', number),
  )
  await send(port, stays.flat().slice(0, messages))
  return patientIn(await net.fhir(1, `Patient?identifier=${number}`))
}

/** Gives member 2 a consent. The job opens the whole chart there, and throws if it is too short. */
export async function chartOpening(
  net: GatewayNetwork,
  patient: string,
  resourcesMin: number,
): Promise<Job> {
  await net.consent(fromHex(patient))
  await sleep(SETTLE_MS)
  return async () => {
    const answer = await net.fhir(2, `Patient/${patient}/$everything?_count=1000`)
    if ((JSON.parse(answer) as { entry: unknown[] }).entry.length < resourcesMin)
      throw new Error('the chart is incomplete')
  }
}
