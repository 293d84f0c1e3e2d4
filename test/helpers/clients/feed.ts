// Messages of made-up patients, and a staff member's view of the review queue.
import { randomBytes, randomUUID } from 'node:crypto'
import { keysFromSeeds } from '../../../client/account.ts'
import { certifyAttribute } from '../../../client/actions/identity.ts'
import { createClient } from '../../../client/create-client.ts'
import { listHeldMessages } from '../../../client/portal/feed.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { eventually } from '../dev.ts'
import { obx, segment } from '../inputs/hl7v2.ts'
import { exchange, framed } from './mllp.ts'

export const newNumber = (site = 'North') => `${randomUUID().slice(0, 13)}^^^${site}^MR`
export const pid = (numbers, name, born) => `PID|1||${numbers}||${name}||${born}|F`

/** A glucose result, with its value as the control id. A higher value is sent later. */
export const resultOf = (person, value, { order = `order-${value}`, status = 'F' } = {}) =>
  [
    `MSH|^~\\&|LAB|North|Stele|Hub|202503011${Math.floor(value / 10)}0${value % 10}00+0000||ORU^R01|${value}|P|2.5.1`,
    person,
    segment('OBR', { 3: order, 4: '2345-7^Glucose^LN', 7: '202503010815+0000', 25: status }),
    obx('NM', String(value), { 1: '1', 11: status }),
  ].join('\r')

/** Sends on a new connection. Each answer is like `AA` or `AA MESSAGE_HELD`. */
export async function sendAll(port, ...messages) {
  const acks = await exchange(port, Buffer.concat(messages.map(framed)))
  return acks.map(({ code, text }) => `${code} ${/\|[EW]\|(\w+)/.exec(text)?.[1] ?? ''}`.trim())
}

/** The client of a new clerk. */
export async function newClerk(institution) {
  const { client } = institution
  const keys = keysFromSeeds(randomBytes(32), randomBytes(32))
  const card = { signKey: ed25519KeyId(keys.signer.publicKey), sealKey: keys.sealKeys.publicKey }
  const { account } = await enrol(institution, 'clinician', { ...card, tagKey: randomBytes(32) })
  const untilMs = Date.now() + DAY_MS
  await certifyAttribute(client, { account, attribute: 'role', value: 'clerk', untilMs })
  const { chain, transport } = client
  return createClient({ chain, transport, account: { id: account, ...keys } })
}

/** The queue, once nothing is being applied. */
export const settledQueue = (client, at) =>
  eventually(
    () => listHeldMessages(client, at),
    ({ items }) => items.every(({ state }) => state !== 'applying'),
  )

/** How many acknowledged messages a gateway has yet to chart. Undefined until it knows. */
export async function queuedCount({ config }) {
  const { admin } = loadGatewayConfig(config)
  const text = await (await fetch(`http://127.0.0.1:${admin.port}/metrics`)).text()
  if (!/^stele_gateway_queue_blocked 0$/m.test(text)) return undefined
  return Number(/^stele_gateway_queued_messages (\d+)$/m.exec(text)[1])
}
