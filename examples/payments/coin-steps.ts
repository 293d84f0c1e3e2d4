/** The coin's steps of the payments demo: a fee, payments, the pool and a study's reward. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { parse } from 'csv-parse/sync'
import { addVolunteers } from '../../add-ons/studies/cli/volunteers.ts'
import type { HeldPayment, Voucher } from '../../main/sdk/portal.ts'
import { retry } from '../../primitives/async/retry.ts'
import type { Step } from '../shared/run-demo.ts'
import type { Scene } from './scene.ts'

const STUDY = join(import.meta.dirname, 'rewarded-study.yaml')
const VOLUNTEERS = 3

/** `line` is split at its spaces. */
const stele = (scene: Scene, who: string, line: string, ...more: string[]) =>
  scene.stele.json(...line.split(' '), ...more, '--as', who)

/** Another member's node can be a block behind, so this asks until the answer is as expected. */
function until<T>(ask: () => Promise<T>, check: (answer: T) => void): Promise<T> {
  const checked = async (): Promise<T> => {
    const answer = await ask()
    check(answer)
    return answer
  }
  return retry(checked, { when: () => true, attempts: 11, pauseMs: 1_000 })
}

interface Balance {
  readonly balance: number
  readonly held: readonly HeldPayment[]
  readonly supply: { readonly pool: number }
}

export async function expectBalance(scene: Scene, who: string, coins: number): Promise<Balance> {
  const line = who === 'ana' ? 'coin balance' : 'coin institution balance'
  const ask = async (): Promise<Balance> => (await stele(scene, who, line)) as unknown as Balance
  return until(ask, ({ balance }) => assert.equal(balance, coins))
}

/** They expect the accounts to be empty at first. */
export const COIN_STEPS: readonly Step<Scene>[] = [
  [
    'Ana pays her monthly fee, and earns coins once',
    async (scene, say) => {
      const address = String((await stele(scene, 'ana', 'coin address'))['address'])
      const line = `coin institution confirm-fee --month ${new Date().toISOString().slice(0, 7)}`
      assert.equal((await stele(scene, 'city-hospital', line, address))['isNew'], true)
      assert.equal((await stele(scene, 'city-hospital', line, address))['isNew'], false)
      assert.equal((await expectBalance(scene, 'ana', 8_000)).supply.pool, 2_000)
      say('Ana has 8,000 coins, and the shared pool 2,000')
    },
  ],
  [
    'Ana holds coins for a visit, and the clinic gets them when she confirms it',
    async (scene, say) => {
      const hold = 'coin hold lakeside-clinic 900 --reference visit-1 --service'
      const escrow = String((await stele(scene, 'ana', hold, 'eye test'))['escrow'])
      await assert.rejects(stele(scene, 'ana', `coin refund ${escrow}`), (error: Error) =>
        JSON.stringify((error as { details?: object }).details).includes('COIN_NOT_DUE'),
      )
      await stele(scene, 'ana', `coin release ${escrow}`)
      assert.deepEqual((await expectBalance(scene, 'lakeside-clinic', 900)).held, [])
      say('no refund before the timeout; then 900 coins for the clinic')
    },
  ],
  [
    'a study offers coins, and each hospital gets one sum when its table is accepted',
    async (scene, say) => {
      const consent = 'consent grant --member 1 --purpose HRESCH --action export --class research'
      const purchase = 'coin institution confirm-purchase north-university 1000 --reference grant-1'
      await addVolunteers(scene.network.directory, VOLUNTEERS)
      await stele(scene, 'ana', `${consent} --days 30`)
      await stele(scene, 'city-hospital', purchase)
      await stele(scene, 'lindqvist', 'study request', STUDY)
      for (const steward of ['weber', 'moreau'])
        await until(() => stele(scene, steward, 'study approve who-we-treat'), assert.ok)
      const { state, message } = await stele(scene, 'lindqvist', 'study status who-we-treat --wait')
      assert.equal(state, 'done', String(message))
      await expectBalance(scene, 'city-hospital', 400)
      assert.deepEqual((await expectBalance(scene, 'north-university', 300)).held, [])
      say('seven patients at the cap of 100 coins each; the other 300 went back to the sponsor')
    },
  ],
  [
    'Ana redeems her voucher once, and exports her statement',
    async (scene, say) => {
      const redeemed = (await stele(scene, 'ana', 'coin redeem'))['items'] as Voucher[]
      assert.deepEqual(
        redeemed.map(({ amount }) => amount),
        [100],
      )
      assert.deepEqual((await stele(scene, 'ana', 'coin redeem'))['items'], [])
      const csv = await until(
        () => scene.stele.run('coin', 'statement', '--csv', '--as', 'ana'),
        (text) => assert.match(text, /,7200,/),
      )
      const rows = parse<Record<string, string>>(csv, { columns: true })
      const lines = rows.map(({ reason, change, party }) => `${reason} ${change} ${party}`.trim())
      const visit = ['hold -900 lakeside-clinic', 'release 0 lakeside-clinic']
      assert.deepEqual(lines, ['fee 8000', ...visit, 'payment 100 city-hospital'])
      for (const line of lines) say(line)
    },
  ],
]
