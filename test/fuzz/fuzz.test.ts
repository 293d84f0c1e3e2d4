// A short seeded run of the contract fuzzer, its options, and the independence of its model.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { fuzz } from './command.ts'

t.setTimeout(300_000)

t.test('a few seeds give no finding, and get past the first checks', async (t) => {
  const { status, stdout, stderr } = await fuzz('--seed', '674', '--runs', '4', '--json')
  t.equal(status, 0, 'no finding', { stdout, stderr })
  const { runs, calls, permits, rechecks } = JSON.parse(stdout)
  t.equal(runs, 4)
  t.ok(Object.values(calls).filter(({ OK }) => OK > 0).length >= 40, 'many calls take effect')
  t.ok(calls['access.requestVolume'].OK > 0, 'charts are read by volumes')
  t.ok(calls['charts.registerRound'].OK > 0, 'packs share rounds')
  t.ok(calls['identity.merge'].OK > 0, 'accounts are merged')
  t.ok(calls['emergency.switchOutageReads'].OK > 0, 'reading in an outage is switched')
  t.ok(Object.keys(permits).length >= 3, 'charts are read in several capacities')
  t.ok(rechecks.passed > 0 && rechecks.refused > 0, 'permits hold, and end')
})

t.test('wrong options are explained', async (t) => {
  t.match(await fuzz('--runs', '0'), { status: 2, stderr: /--runs needs a whole number from 1/ })
  t.match(await fuzz('--keep', '3'), { status: 2, stderr: /--keep needs --seed/ })
  t.match(await fuzz('--without', 'luck'), { status: 2, stderr: /no fix is called "luck"/ })
})

t.test('the model imports nothing from the product', async (t) => {
  const imports = globSync(join(import.meta.dirname, '{model/*,finding}.ts')).flatMap((file) =>
    [...readFileSync(file, 'utf8').matchAll(/\b(?:from |import[ (])'(.*?)'/g)].map(
      ([, path]) => path,
    ),
  )
  t.ok(imports.includes('./directives.ts'))
  t.same(
    imports.filter((path) => !/^(?:node:|\.\/[\w-]+\.ts$|\.\.\/finding\.ts$)/.test(path)),
    [],
  )
})
