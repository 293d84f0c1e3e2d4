// A coin account follows from the wallet, and its address survives copying but no typo.
import * as fc from 'fast-check'
import t from 'tap'
import { coinAddress, coinClient, parseCoinAddress } from '../../main/sdk/portal.ts'
import { statementCsv } from '../../main/sdk/portal.ts'
import { exportBackup, importWallet } from '../../client/wallet-file.ts'
import { createWallet } from '../../client/wallet.ts'
import { parseStudy } from '../../add-ons/studies/datasets/study-file.ts'
import { bytes32 } from '../helpers/contract-world.ts'

const chain = { id: bytes32('chain') }
const wallet = createWallet({
  chain: chain.id,
  relations: [{ index: 0, member: 1, seed: bytes32('seed') }],
})
const clientOf = (each) => coinClient({ chain, transport: {} }, each)
const address = coinAddress(clientOf(wallet))

t.test('a backup has the same coin account, whose keys are not the clinical ones', async (t) => {
  wallet.addRelation(2)
  t.equal(coinAddress(clientOf(importWallet(exportBackup(wallet)))), address)
  const { id, signer, sealKeys } = clientOf(wallet).signer()
  t.same(parseCoinAddress(chain.id, ` ${address.replace(/.{20}/g, '$&\n')}`).account, id)
  t.notSame(signer.publicKey, wallet.keys(0).signer.publicKey)
  t.notSame(sealKeys.publicKey, wallet.keys(0).sealKeys.publicKey)
})

t.test('a typo, other text and another network are refused', async (t) => {
  const isRefused = (text, id = chain.id) => {
    try {
      return !parseCoinAddress(id, text)
    } catch (error) {
      return error.code === 'COIN_ADDRESS_INVALID'
    }
  }
  const typo = fc
    .tuple(fc.nat(address.length - 1), fc.string({ maxLength: 1 }))
    .map(([at, typed]) => address.slice(0, at) + typed + address.slice(at + 1))
  const other = fc.oneof(typo, fc.string()).filter((text) => text !== address)
  await fc.assert(
    fc.property(other, (text) => isRefused(text)),
    { seed: 30, numRuns: 500 },
  )
  t.ok(isRefused(address, bytes32('other chain')))
})

t.test("a member's name cannot run as a formula in a statement", async (t) => {
  const line = { timeMs: 0, reason: 'payment', party: 2, amount: 5, change: -5, balance: 1 }
  const csv = statementCsv({ lines: [{ ...line, reference: 'ab' }] }, () => '=1+1,"x"')
  t.equal(csv.split('\r\n')[1], `1970-01-01T00:00:00.000Z,payment,"'=1+1,""x""",5,-5,1,ab`)
})

t.test('a study has a reward only if its file says so, and only for a table', async (t) => {
  const columns = [{ name: 'sex', kind: 'sex' }]
  const file = { name: 'a', title: 'A', description: 'B', sites: [1], columns }
  const parse = (more) => parseStudy(JSON.stringify({ ...file, ...more }))
  t.notMatch(JSON.stringify(parse()), 'reward')
  t.same(parse({ reward: { coins: 5 } }).reward, { coins: 5 })
  for (const coins of [0, 1.5, 1e13]) t.throws(() => parse({ reward: { coins } }), /reward\.coins/)
  const series = { start: '2026-01-05', epsilon: 1, budget: 2 }
  t.throws(() => parse({ reward: { coins: 5 }, series }), /only for a table/)
})
