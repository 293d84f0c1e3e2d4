// Rounded ranges keep Mondrian's classes, cover their rows and hide the extremes of a column.
import * as fc from 'fast-check'
import t from 'tap'
import {
  anonymize,
  checkRelease,
  classesOfRows,
  cellText,
  queryError,
  tableFromColumns,
} from '../../../../contracts/anonymization/kernel/index.ts'

function release(type, cells, k, ranges = 'rounded') {
  const other = cells.map((_, row) => String(row % 3))
  const table = tableFromColumns([
    { name: 'x', cells },
    { name: 'y', cells: k === 2 ? other : other.map(() => '0') },
  ])
  const definition = {
    attributes: [
      { name: 'x', role: 'quasi-identifier', type, ranges: ranges ?? undefined },
      { name: 'y', role: 'quasi-identifier', type: 'integer' },
    ],
    policy: { k },
    algorithm: { name: 'mondrian', mode: 'hierarchy' },
  }
  const rows = cells.map((cell, row) => [cell, k === 2 ? other[row] : '0'])
  return { table, definition, rows, made: anonymize(table, definition) }
}
const labels = (type, cells) =>
  release(type, cells.split(' '), 3).made.quasi[0].values.map(cellText)

t.test('ends that few rows have become bounds of bands', async (t) => {
  t.same(labels('integer', '18 27 33 58 71 101'), ['10..39', '50..109'])
  t.same(labels('integer', '0 1 2 7 7 7'), ['0..4', '7'], 'a value that k rows share stays')
  t.same(labels('decimal', '-3.7 -1.2 0.4 2.2 5.1 6.3'), ['-4..0.9', '2..6.9'])
  t.same(labels('date', '2023-11-17 2024-01-09 2024-02-11 2024-04-20 2024-05-02 2024-12-31'), [
    '2023-11-01..2024-02-29',
    '2024-04-01..2025-01-31',
  ])
  t.same(labels('date', '1921-03-04 1950-06-07 1988-02-02'), ['1921-01-01..1988-12-31'])
  t.same(labels('date', '0001-01-01 5000-05-05 9999-12-31'), ['0001-01-01..9999-12-31'])
})

t.test('for any column the classes stay, do not overlap, and hide rare extremes', async (t) => {
  const texts = {
    integer: String,
    decimal: (n) => String(n / 100),
    date: (n) => new Date(n * 86_400_000).toISOString().slice(0, 10),
  }
  const numbers = fc.array(fc.oneof(fc.integer({ min: -3, max: 12 }), fc.nat(30_000)), {
    minLength: 4,
    maxLength: 40,
  })
  const types = fc.constantFrom('integer', 'decimal', 'date')
  const property = fc.property(types, numbers, fc.integer({ min: 2, max: 4 }), (type, list, k) => {
    const { table, definition, rows, made } = release(type, list.map(texts[type]), k)
    const plain = release(type, list.map(texts[type]), k, null).made
    const sizes = new Int32Array(made.classSizes.length)
    for (const index of classesOfRows(made, definition, ['x', 'y'], rows)) sizes[index]++
    const max = Math.max(...list)
    const isRare = list.filter((n) => n === max).length < k
    const ends = made.quasi[0].values.flatMap((value) => cellText(value).split('..'))
    const options = { seed: new Uint8Array(32), queries: 3, dimensions: 1 }
    return (
      checkRelease(made, definition).ok &&
      sizes.join() === made.classSizes.join() &&
      sizes.toSorted().join() === plain.classSizes.toSorted().join() &&
      ends.includes(texts[type](max)) !== isRare &&
      queryError(table, definition, made, options).median.den > 0n
    )
  })
  await t.resolves(fc.assert(property, { seed: 21, numRuns: 400 }))
})
