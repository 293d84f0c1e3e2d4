// The end of a log is read without its earlier rows, and no late row is missed.
import t from 'tap'
import { readLateRows } from '../../client/charts/log-tail.ts'
import { chartState, listRows } from '../../node/api/charts/chart-rows.ts'
import { ConsentWorld } from '../helpers/worlds/consent-world.ts'

/** Counts the rows above a height, and the rows that were sent to find them. */
async function readAbove(world, height) {
  const subject = world.patient.account
  let sent = 0
  const client = {
    async callSigned(_method, { from }) {
      const rows = listRows(world.reader, subject, from, false)
      sent += rows.length
      return { ...chartState(world.reader, subject), rows }
    },
  }
  const rows = await readLateRows(client, subject, (row) => row.height > height, {})
  return { late: rows.length, sent }
}

t.test('the cost follows the late rows', async (t) => {
  const world = new ConsentWorld()
  t.same(await readAbove(world, 0n), { late: 0, sent: 0 })
  const heights = Array.from({ length: 80 }, (_, at) => {
    world.store([`result ${at}`])
    return BigInt(world.height)
  })
  for (const count of [0, 1, 3, 4, 17, 79]) {
    const { late, sent } = await readAbove(world, heights.at(-1 - count))
    t.equal(late, count)
    t.ok(sent <= 6 * count + 1, `${sent} rows for ${count}`)
  }
  t.equal((await readAbove(world, 0n)).late, 80)
})

t.test('an import that began early hides no late row', async (t) => {
  const world = new ConsentWorld()
  const id = world.fresh(16)
  for (let part = 0; part < 5; part++)
    t.equal(world.store([`part ${part}`], { import: { id, part, last: false } }), 'OK')
  const height = BigInt(world.height)
  t.equal((await readAbove(world, 0n)).late, 0, 'an incomplete import is not in force')
  t.equal(world.store(['last'], { import: { id, part: 5, last: true } }), 'OK')
  world.store(['later'])
  t.equal((await readAbove(world, height)).late, 2)
})
