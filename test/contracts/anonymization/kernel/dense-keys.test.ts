// Combinations are numbered by first appearance, also where their keys would overflow 32 bits.
import { deepStrictEqual } from 'node:assert'
import * as fc from 'fast-check'
import t from 'tap'
import { DenseKeys } from '../../../../contracts/anonymization/kernel/dense-keys.ts'

t.test('the numbers are those of a map of joined cells', async (t) => {
  const bases = fc.array(fc.constantFrom(2, 7, 70_000, 2 ** 30), { minLength: 1, maxLength: 6 })
  const tables = bases.chain((all) => {
    const row = fc.tuple(...all.map((base) => fc.constantFrom(0, 1, base - 1)))
    return fc.tuple(fc.constant(all), fc.array(row, { maxLength: 60, size: 'max' }))
  })
  await fc.assert(
    fc.property(tables, ([all, rows]) => {
      const dense = new DenseKeys(rows.length)
      const keys = new Int32Array(rows.length)
      let range = 1
      for (const [at, base] of all.entries())
        range = dense.append(
          keys,
          Int32Array.from(rows, (row) => row[at]),
          range,
          base,
        )
      const distinct = [...new Set(rows.map(String))]
      deepStrictEqual(dense.renumber(keys, rows.length, range), distinct.length)
      deepStrictEqual(
        [...keys],
        rows.map((row) => distinct.indexOf(String(row))),
      )
    }),
    { numRuns: 200, seed: 27 },
  )
  t.pass()
})
