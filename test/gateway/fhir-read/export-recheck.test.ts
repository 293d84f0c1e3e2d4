// How a download groups its questions to the node. `feeds.long.test.ts` asks a real one.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { stillPermitted } from '../../../gateway/fhir/export/recheck.ts'
import { SteleError } from '../../../primitives/error.ts'

const SEED = Number(process.env.STELE_TEST_SEED ?? 1)
const caller = { client: { signer: () => ({ id: new Uint8Array(32) }) }, recheck: async () => {} }

/** Each chart is a list that says of each record whether it is open. Returns the number of calls. */
async function recheck(all, isNodeOld) {
  let calls = 0
  async function callSigned(_method, { subject: only, charts }) {
    calls++
    if (charts && isNodeOld) throw new SteleError({ code: 'RPC_PARAMS_INVALID', message: 'old' })
    assert.ok(!charts || (charts.length <= 64 && charts.every((c) => c.records.length <= 512)))
    const items = (charts ?? [{ subject: only }]).map(({ subject, records }) => ({
      subject,
      records: (records ?? Object.keys(all[subject]))
        .filter((record) => all[subject][record])
        .map((record) => ({ record, version: 1 })),
    }))
    return { items: items.filter(({ records }) => records.length > 0), next: null }
  }
  const lines = all.flatMap((chart, subject) =>
    chart.map((isOpen, record) => ({ subject: `${subject}`, version: `${record}/1`, isOpen })),
  )
  const permitted = await stillPermitted({ institution: { client: { callSigned } } }, caller, lines)
  for (const { subject, version, isOpen } of lines)
    assert.equal(permitted.get(subject).has(version), isOpen)
  return calls
}

t.test('each line gets the answer for its own patient, also from an older node', async (t) => {
  const charts = fc.array(fc.array(fc.boolean()), { maxLength: 300, size: 'max' })
  const holds = async (all, isNodeOld) => void (await recheck(all, isNodeOld))
  await t.resolves(fc.assert(fc.property(charts, fc.boolean(), holds), { seed: SEED, numRuns: 40 }))
})

t.test('one call checks 64 patients or 512 records', async (t) => {
  t.equal(await recheck(Array.from({ length: 640 }, () => [true])), 10)
  t.equal(await recheck([Array.from({ length: 1_025 }, () => true)]), 3)
})
