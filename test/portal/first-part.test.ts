// What a large chart shows while it is read.
import { setTimeout as nextTurn } from 'node:timers/promises'
import t from 'tap'
import { withFirstPart } from '../../portal/chart/first-part.ts'

const results = (length) => Array.from({ length }, () => 'Observation')

/** The count of records read, and the types, in each part that is shown. */
async function partsOf(pauseMs, ...pages) {
  const parts = []
  let n = 0
  async function read({ keep }) {
    for (const page of pages) {
      await nextTurn(pauseMs)
      for (const resourceType of page)
        keep({ record: Uint8Array.of(++n >> 8, n), section: 1, descriptor: { resourceType } })
    }
  }
  await withFirstPart(read, ({ resources, readCount }) =>
    parts.push(`${readCount}: ${resources.map(({ descriptor }) => descriptor.resourceType)}`),
  )
  await nextTurn()
  return parts
}

t.test('lists grow between pages, and hold no result', async (t) => {
  const later = ['Condition', 'Flag', 'Consent', 'Device', 'Encounter', 'Procedure']
  const pages = [['Patient', ...results(600)], later, ['DiagnosticReport']]
  t.strictSame(await partsOf(600, ...pages), ['601: Patient', `607: Patient,${later}`])
  const counting = [results(500), results(7), []]
  t.strictSame(await partsOf(600, ...counting), ['500: ', '507: '], 'results only count')
  t.strictSame(await partsOf(1, ['Patient'], ['Condition']), [], 'a small chart comes whole')
  t.strictSame(await partsOf(1, ['Patient', ...results(600)]), [], 'no part follows the whole')
})
