/** The steps of the drug demo. People run commands, and the institutions' systems use the SDK. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { switchOnFeatures } from '../../cli/demo/features.ts'
import type { SampleNetwork } from '../../cli/demo/sample-network.ts'
import { openSampleInstitution } from '../../add-ons/studies/cli/volunteers.ts'
import { erasePatient } from '../../client/actions/erasure/erase.ts'
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../client/create-client.ts'
import { callPortalSigned, type PortalAddress } from '../../client/gateway/call.ts'
import * as drugs from '../../add-ons/drugs/client/index.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { textHash } from '../../primitives/calls/drugs.ts'
import { commandsOn, type NetworkScene } from '../shared/sample-scene.ts'
import type { Say, Step } from '../shared/run-demo.ts'
import { ADD_ONS } from '../../main/add-ons.ts'

const PHARMACY = 1
const CLINIC = 2
const WHOLESALER = 3
const MAKER = 4
const GTIN = '09521004000014'
const SITE = '9521001000000'
const ORDER = `urn:epcglobal:cbv:bt:${SITE}:PO-1`

const codeOf = (serial: string, lot = `LOT-${serial[0]}`): string =>
  `(01)${GTIN}(17)601231(10)${lot}(21)${serial}`
const fileOf = (name: string): string => join(import.meta.dirname, `${name}.jsonld`)
const portalOf = ({ network }: NetworkScene, member: number): PortalAddress => ({
  member,
  portal: network.gateways[member - 1]!.portal,
})

/** Calls the SDK with an institution's own account, at its own gateway. */
async function sdk<P, T>(
  scene: NetworkScene,
  member: number,
  action: (client: Client, at: PortalAddress, params: P) => Promise<T>,
  params?: P,
): Promise<T> {
  const institution = await openSampleInstitution(scene.network.directory, member)
  const answer = action(institution.client, portalOf(scene, member), params as P)
  return answer.finally(() => institution.close())
}

const capture = (scene: NetworkScene, member: number, name: string): Promise<drugs.Captured> =>
  sdk(scene, member, drugs.captureEvents, { document: readFileSync(fileOf(name), 'utf8') })

/** Runs `stele drug` as a person, and shows what it prints. */
async function run(
  { stele }: NetworkScene,
  say: Say,
  as: string,
  ...args: string[]
): Promise<string> {
  const text = await stele.run('drug', ...args, '--as', as)
  for (const line of text.trimEnd().split('\n')) say(`  ${line}`)
  return text
}

export async function setScene(network: SampleNetwork, say: Say): Promise<NetworkScene> {
  await switchOnFeatures(network.directory, ['drugs', 'coin'], ADD_ONS)
  const scene = { network, stele: await commandsOn(network, import.meta.dirname, say) }
  const args = { buyer: PHARMACY, amount: 100n, reference: textHash('bank transfer 1') }
  await sdk(scene, PHARMACY, (client) =>
    sendAndWait(client, { contract: 'coin', call: 'confirmPurchase', args }),
  )
  return scene
}

async function manufacture(scene: NetworkScene, say: Say): Promise<void> {
  await run(scene, say, 'lindqvist', 'product', GTIN, 'Insulin 10 ml', '--celsius', '2..8')
  await assert.rejects(capture(scene, WHOLESALER, '2-wholesaler'), {
    code: 'DRUG_UNKNOWN',
    details: { event: 1, field: 'epcList[0]' },
  })
  assert.match(
    await run(scene, say, 'lindqvist', 'capture', fileOf('1-manufacturer')),
    /4 recorded/,
  )
  const { recorded, known } = await capture(scene, MAKER, '1-manufacturer')
  assert.deepEqual([recorded, known], [0, 4])
}

async function order(scene: NetworkScene, say: Say): Promise<void> {
  const terms = ['--seller', 'st-brigid', '--gtin', GTIN, '--quantity', '3', '--amount', '90']
  assert.match(
    await run(scene, say, 'adler', 'order', 'place', ORDER, ...terms),
    /90 coins in escrow/,
  )
  await capture(scene, WHOLESALER, '2-wholesaler')
  const name = { number: ORDER, buyer: 'city-hospital' }
  assert.equal((await sdk(scene, WHOLESALER, drugs.getOrder, name)).state, 'open')
  const refund = sdk(scene, PHARMACY, drugs.settleOrder, { ...name, how: 'refund' as const })
  await assert.rejects(refund, { code: 'DRUG_ORDER_RUNNING' })
  await capture(scene, PHARMACY, '3-pharmacy')
  assert.match(await run(scene, say, 'adler', 'order', 'show', ORDER), /90 coins paid; 3 of 3/)
}

async function dispense(scene: NetworkScene, say: Say): Promise<void> {
  await run(scene, say, 'adler', 'dispense', codeOf('A1'), 'ana')
  const bens = { code: codeOf('B1'), patient: 'MRN-1003' }
  assert.deepEqual(await sdk(scene, PHARMACY, drugs.dispenseDrug, bens), { isNew: true })
  assert.deepEqual(await sdk(scene, PHARMACY, drugs.dispenseDrug, bens), { isNew: false })
  const again = sdk(scene, PHARMACY, drugs.dispenseDrug, { ...bens, code: codeOf('A1') })
  await assert.rejects(again, { code: 'DRUG_NOT_GENUINE' })
  assert.match(await run(scene, say, 'ana', 'verify', codeOf('A1')), /^genuine\n.*to you/s)
  await sdk(scene, PHARMACY, drugs.setReorderLevel, { site: SITE, gtin: GTIN, level: 2 })
  assert.match(await run(scene, say, 'adler', 'stock'), /Insulin 10 ml +1 +0 +2 +reorder/)
}

async function trace(scene: NetworkScene, say: Say): Promise<void> {
  const code = codeOf('A1')
  assert.match(await run(scene, say, 'adler', 'trace', code), /commission +\(withheld\)/)
  const seenBy = async (member: number): Promise<string> => {
    const { events } = await sdk(scene, member, drugs.traceDrug, { code })
    return events.flatMap(({ step, epcis }) => (epcis ? step : [])).join(' ')
  }
  assert.equal(await seenBy(PHARMACY), 'ship receive dispense')
  assert.equal(await seenBy(MAKER), 'commission pack ship receive')
  assert.equal(
    await seenBy(WHOLESALER),
    'commission pack ship receive unpack ship receive dispense',
  )
  const { events } = await sdk(scene, CLINIC, drugs.traceDrug, { code })
  const params = { kind: 'event', hash: /;(\w+)/.exec(events[0]!.id)![1] }
  const asked = sdk(scene, CLINIC, (client) =>
    callPortalSigned(client, portalOf(scene, MAKER), 'drug_details', params),
  )
  await assert.rejects(asked, { code: 'GATEWAY_FORBIDDEN' })
}

async function catchClone(scene: NetworkScene, say: Say): Promise<void> {
  const verdictAt = async (member: number, code: string): Promise<string> =>
    (await sdk(scene, member, drugs.verifyDrug, { code })).verdict
  assert.equal(await verdictAt(CLINIC, codeOf('A1')), 'already dispensed')
  assert.equal(await verdictAt(CLINIC, codeOf('A9')), 'unknown')
  assert.equal(await verdictAt(WHOLESALER, codeOf('B2')), 'genuine')
  // Some scanners drop the separator after the serial number.
  assert.equal(await verdictAt(WHOLESALER, `01${GTIN}21B210LOT-B`), 'genuine')
  assert.match(
    await run(scene, say, 'rao', 'verify', codeOf('B2')),
    /^duplicate: another institution/,
  )
  await run(scene, say, 'rao', 'report', codeOf('B2'))
  assert.equal(await verdictAt(PHARMACY, codeOf('B2')), 'duplicate')
  // A report only warns the pack's holder.
  assert.match(await run(scene, say, 'castellano', 'verify', codeOf('B2')), /^genuine.*reported/s)
}

async function recall(scene: NetworkScene, say: Say): Promise<void> {
  await run(scene, say, 'lindqvist', 'recall', GTIN, 'LOT-A', '--reason', 'glass in some vials')
  const [seen] = (await sdk(scene, MAKER, drugs.listRecalls)).recalls
  assert.deepEqual(seen!.patients, [])
  assert.deepEqual(seen!.holders, [
    { member: WHOLESALER, held: 2, outgoing: 1, incoming: 0 },
    { member: PHARMACY, held: 1, outgoing: 0, incoming: 0 },
    { member: CLINIC, held: 0, outgoing: 0, incoming: 1 },
  ])
  const calls = await run(scene, say, 'adler', 'recalls')
  assert.ok(calls.includes('Ana Silva') && !calls.includes('Ben'))
  assert.match(
    await run(scene, say, 'ana', 'recalls'),
    /Insulin 10 ml, lot LOT-A, is recalled: glass.*call City Hospital/s,
  )
  assert.match(await run(scene, say, 'ben', 'recalls'), /none of your medicines/)
  const blocked = sdk(scene, PHARMACY, drugs.dispenseDrug, {
    code: codeOf('A2'),
    patient: 'MRN-1003',
  })
  await assert.rejects(blocked, { details: { verdict: 'recalled' } })
}

async function excursion(scene: NetworkScene): Promise<void> {
  await capture(scene, CLINIC, '4-clinic')
  const isFlagged = async (serial: string): Promise<boolean> =>
    (await sdk(scene, CLINIC, drugs.verifyDrug, { code: codeOf(serial) })).isFlagged
  assert.deepEqual([await isFlagged('A3'), await isFlagged('A4')], [true, false])
}

async function erase(scene: NetworkScene): Promise<void> {
  const { accounts } = scene.network.people.find(({ name }) => name === 'ana')!
  await sdk(scene, PHARMACY, (client) =>
    erasePatient(client, { subject: fromHex(accounts[0]!.account) }),
  )
  assert.deepEqual((await sdk(scene, PHARMACY, drugs.listRecalls)).recalls[0]!.patients, [])
}

export const STEPS: readonly Step<NetworkScene>[] = [
  ['the manufacturer makes two lots, and ships them to the wholesaler', manufacture],
  ["a pharmacy's order pays when the goods arrive", order],
  ['Ana and Ben get their medicine', dispense],
  ['only the trading partners and the regulator read an event', trace],
  ['a copied serial number is caught', catchClone],
  ['a recall reaches the holders and Ana, but not Ben', recall],
  ['a shipment that got too warm is flagged', excursion],
  ['when Ana is erased, the pharmacy forgets her medicine', erase],
]
