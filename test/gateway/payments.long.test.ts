// The payments demo's steps, then vouchers across a crash and the gateway's refusals.
import { readFileSync } from 'node:fs'
import t from 'tap'
import { volunteerClient, volunteersOf } from '../../add-ons/studies/cli/volunteers.ts'
import * as api from '../../main/sdk/portal.ts'
import { createWallet } from '../../client/wallet.ts'
import { parseStudy } from '../../add-ons/studies/datasets/study-file.ts'
import { setScene } from '../../examples/payments/scene.ts'
import { STEPS } from '../../examples/payments/steps.ts'
import { demoCommands } from '../helpers/networks/demo-commands.ts'
import { eventually } from '../helpers/dev.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const STUDY = new URL('../../examples/payments/rewarded-study.yaml', import.meta.url)

const net = await startSampleNetwork(t)
const scene = await setScene(net.network, () => {})
scene.stele = demoCommands(t, net.network.directory, { answers: [1] })
const at = (member) => ({ member, portal: net.gateway(member).portal })
const office = (member) => net.institution(member).client

function newAddress() {
  const wallet = createWallet({ chain: office(1).chain.id })
  wallet.addRelation(1)
  const client = api.coinClient(office(1), wallet)
  return { client, address: api.coinAddress(client) }
}

async function vouchersAt(member) {
  const who = volunteersOf(1).find((each) => each.member === member)
  return api.listVouchers(await volunteerClient(net.institution(member), who), at(member))
}

for (const [title, step] of STEPS)
  await t.test(title, LONG, (t) => t.resolves(step(scene, (line) => t.comment(line))))

await t.test('a voucher pays once, also in a race and after a crash', LONG, async (t) => {
  const [{ code, amount }] = await vouchersAt(2)
  const own = newAddress()
  const redeem = (member, changes) =>
    api.redeemVoucher(at(member), { code, address: own.address, ...changes })
  t.same(await vouchersAt(3), [], 'a patient of another hospital has none')
  await t.rejects(redeem(1), { code: 'COIN_VOUCHER_INVALID' }, 'only its issuer takes it')
  const changed = `${code.slice(0, 70)}${code[70] === '0' ? 1 : 0}${code.slice(71)}`
  await t.rejects(redeem(2, { code: changed }), { code: 'COIN_VOUCHER_INVALID' })
  await t.rejects(redeem(2), { code: 'COIN_ACCOUNT_CLOSED' }, 'member 2 is no confirmer')
  await api.openCoinAccount(office(1), own.address)
  const outcomes = await Promise.all([redeem(2), redeem(2)])
  t.same(outcomes.map(({ isNew }) => isNew).toSorted(), [false, true])
  await net.restartGateway(2)
  t.same(await redeem(2), { isNew: false })
  await t.rejects(redeem(2, { address: newAddress().address }), { code: 'COIN_REFERENCE_USED' })
  t.match(await vouchersAt(2), [{ code, isRedeemed: true }])
  const statement = () => api.getStatement(own.client).catch((error) => error)
  t.match(await eventually(statement, ({ balance }) => balance > 0), { balance: amount })
})

await t.test('a statement is complete, and only for its own account', LONG, async (t) => {
  const own = newAddress()
  const other = newAddress()
  const month = new Date().toISOString().slice(0, 7)
  await Promise.all(
    [own, other].map(({ address }) => api.confirmFee(office(1), { address, month })),
  )
  const pay = (_, i) =>
    api.payCoins(own.client, { to: other.address, amount: 1, reference: `${i}` })
  await Promise.all(Array.from({ length: 20 }, pay))
  t.match(await pay(0, 0), { isNew: false })
  const { lines, omitted } = await api.getStatement(own.client)
  t.same([omitted, lines[0].reference], [0, month])
  t.same(
    lines.map(({ balance }) => balance),
    Array.from({ length: 21 }, (_, i) => 8000 - i),
  )
  for (const last of [3, 6])
    t.same((await api.getStatement(own.client, { last })).lines, lines.slice(-last))
  const account = own.client.signer().id
  const { client: ana } = await net.person('ana')
  for (const client of [other.client, ana])
    await t.rejects(api.getStatement(client, { account }), { code: 'RPC_NOT_FOUND' })
  await t.rejects(api.getInstitutionStatement(ana, at(1)), { code: 'GATEWAY_FORBIDDEN' })
  await t.rejects(api.listVouchers(own.client, at(1)), { code: 'GATEWAY_FORBIDDEN' })
  const fee = { address: own.address, month }
  await t.rejects(api.confirmFeeAsStaff(ana, at(1), fee), { code: 'GATEWAY_FORBIDDEN' })
})

await t.test("a researcher cannot offer more than the gateway's limit", LONG, async (t) => {
  const { client } = await net.person('lindqvist')
  const study = {
    ...parseStudy(readFileSync(STUDY, 'utf8')),
    name: 'dear',
    reward: { coins: 10_001 },
  }
  await api.requestStudy(client, at(4), { text: JSON.stringify(study) })
  const status = () => api.getStudyStatus(client, at(4), 'dear')
  const { code, message } = await eventually(status, ({ state }) => state !== 'running')
  t.same([code, /at most 10000 coins/.test(message)], ['STUDY_REWARD_REFUSED', true])
})
