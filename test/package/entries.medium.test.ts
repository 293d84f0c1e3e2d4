// Goal: the entry points export what they promise, and the browsers' Argon2id equals Node's own.
import { argon2Sync } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { portableArgon2id } from '../../client/keystore/argon2.ts'
import * as entry from '../../main/sdk/node.ts'

t.setTimeout(290_000)

const ROOT = resolve(import.meta.dirname, '../..')

t.test('stele/node has every name of the seven public paths', async (t) => {
  const paths =
    'genesis-file keys custodian-keys record-import institution wallet-store custodian-config'
  for (const path of paths.split(' ')) {
    const exported = Object.entries(await import(`../../node/${path}.ts`))
    t.ok(
      exported.length > 0 && exported.every(([name, value]) => Reflect.get(entry, name) === value),
      path,
    )
  }
})

t.test('Argon2id in JavaScript gives the bytes of the native one', async (t) => {
  const cost = fc.record({
    memoryKiB: fc.integer({ min: 64, max: 300 }),
    passes: fc.integer({ min: 1, max: 3 }),
    parallelism: fc.integer({ min: 1, max: 8 }),
  })
  const salt = fc.uint8Array({ minLength: 16, maxLength: 16 })
  const same = fc.property(
    fc.string({ unit: 'binary' }),
    salt,
    cost,
    async (message, nonce, cost) => {
      const native = argon2Sync('argon2id', {
        ...cost,
        message,
        nonce,
        memory: cost.memoryKiB,
        tagLength: 48,
      })
      return native.equals(await portableArgon2id(message, nonce, cost, 48))
    },
  )
  await t.resolves(fc.assert(same, { seed: 1, numRuns: 25 }))
})

// The page is made from the source text. This compares it with what the entries export when run.
t.test('the reference lists exactly the exports of each entry', async (t) => {
  const page = readFileSync(join(ROOT, 'docs/reference/interfaces/sdk-exports.md'), 'utf8')
  const rows = [...page.matchAll(/^\| \[`(\w+).*? \| `stele(\S*)` \|/gm)]
  const { exports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  for (const [subpath, { 'stele-source': source }] of Object.entries(exports)) {
    if (source === undefined) continue
    const listed = rows.filter(([, , from]) => `.${from}` === subpath).map(([, name]) => name)
    t.strictSame(listed.sort(), Object.keys(await import(join(ROOT, source))), subpath)
  }
})

// install.long.test.ts and test/docs/sdk-cases.ts run it.
t.test('docs/integrators/sdk.md shows the whole example', async (t) => {
  const example = readFileSync(join(ROOT, 'docs/examples/first-record.ts'), 'utf8')
  const page = readFileSync(join(ROOT, 'docs/integrators/sdk.md'), 'utf8')
  t.ok(page.includes(`\`\`\`ts\n${example}\`\`\``))
})
