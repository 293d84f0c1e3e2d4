/** The claim steps of the payments demo: City Hospital bills North University for Ana's visit. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Bill, Submission } from '../../main/sdk/portal.ts'
import { readClaimFile } from '../../add-ons/claims/interop/read.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'
import type { Step } from '../shared/run-demo.ts'
import { expectBalance } from './coin-steps.ts'
import type { Scene } from './scene.ts'

const FILES = join(import.meta.dirname, '../claims')
/** The visit: 90.00 less the copay of 20.00, less 10%. The test: 13.50 less 10%. */
const PAYABLE = 63_00 + 12_15
/** What the hospital has after the coin's steps. */
const LEFT_FROM_REWARD = 300

let claim = ''

const run = async ({ stele }: Scene, person: string, ...args: string[]): Promise<Bill> =>
  (await stele.json('claim', ...args, '--as', person)) as unknown as Bill

async function submit(
  { stele }: Scene,
  edit = (text: string): string => text,
): Promise<Submission> {
  writeFileSync(stele.at('visit.837'), edit(readFileSync(join(FILES, 'ana.837'), 'utf8')))
  const { results } = await stele.json('claim', 'submit', stele.at('visit.837'), '--as', 'adler')
  return (results as Submission[])[0]!
}

const refusedAs =
  (code: string, edit: (text: string) => string): Step<Scene>[1] =>
  async (scene, say) => {
    const result = await submit(scene, edit)
    assert.ok('error' in result)
    assert.equal(result.error.code, code)
    say(`${code}: ${result.error.message}`)
  }

export const CLAIM_STEPS: readonly Step<Scene>[] = [
  [
    'the hospital bills a visit in the chart',
    async (scene, say) => {
      const result = await submit(scene)
      assert.ok('claim' in result && result.isNew)
      assert.equal(result.claim.total, 172_50)
      claim = result.claim.id.slice(0, 12)
      say('three lines for 172.50; the ledger has the total and a salted hash')
    },
  ],
  [
    'the patient consents, and the payer checks the records and adjudicates',
    async (scene, say) => {
      await run(scene, 'diaz', 'plan', join(FILES, 'plan.yaml'))
      await run(scene, 'ana', 'allow', '--payer', 'north-university')
      const { state, payable, details } = await run(scene, 'diaz', 'adjudicate', claim)
      assert.deepEqual([state, payable], ['adjudicated', PAYABLE])
      const denials = details!.lines.map(({ decision }) => decision!.denial)
      assert.deepEqual(denials, [undefined, undefined, 'bundled'])
      for (const { code, decision } of details!.lines) say(`${code}: ${decision!.reason}`)
    },
  ],
  [
    'the payer buys coins and pays, and the hospital gets an 835',
    async (scene, say) => {
      const purchase = `coin institution confirm-purchase north-university ${PAYABLE} --reference claims-1`
      await scene.stele.json(...purchase.split(' '), '--as', 'city-hospital')
      assert.equal((await run(scene, 'diaz', 'pay', claim)).state, 'paid')
      // The second time must move nothing.
      assert.equal((await run(scene, 'diaz', 'pay', claim)).state, 'paid')
      await expectBalance(scene, 'city-hospital', LEFT_FROM_REWARD + PAYABLE)
      const text = await scene.stele.run(
        'claim',
        'remittance',
        claim,
        '--format',
        'x12',
        '--as',
        'adler',
      )
      assert.equal(readClaimFile(utf8Bytes(text)).remittances[0]!.total, PAYABLE)
      say(`the hospital has ${PAYABLE} more coins, as the 835 says`)
    },
  ],
  [
    'the same services under a new claim number are refused',
    refusedAs('CLAIM_DUPLICATE', (text) => text.replace('ANA-1001', 'ANA-1002')),
  ],
  [
    'a claim with no service record is refused',
    refusedAs('CLAIM_NO_SERVICE_RECORD', (text) => text.replace('Encounter/8a', 'Encounter/00')),
  ],
  [
    'the patient sees the bill, and disputes it',
    async (scene, say) => {
      const { bills } = await scene.stele.json('claim', 'bills', '--as', 'ana')
      const seen = (bills as Bill[]).map(({ state, details }) => [state, details!.lines.length])
      assert.deepEqual(seen, [['paid', 3]])
      await run(scene, 'ana', 'contest', claim, '--reason', 'wrong-amount')
      const { dispute } = await run(scene, 'diaz', 'resolve', claim, '--answer', 'reject')
      assert.deepEqual(dispute, { number: 1, reason: 'wrong-amount', state: 'rejected' })
      say('the payer relayed the dispute and answered it; the ledger does not name the patient')
    },
  ],
]
