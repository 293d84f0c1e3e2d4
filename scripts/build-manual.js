// Builds the manual's site into dist/docs, unless its sources are unchanged. It is plain JavaScript,
// because npm runs it on install with whatever Node the user has.
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ASSETS, findSources, ROOT } from './manual/sources.js'

const target = join(ROOT, 'dist/docs')
const STAMP = 'SOURCES'

if (!existsSync(join(ROOT, 'docs/README.md'))) {
  process.stderr.write('stele: the manual was not built, because docs/ is missing\n')
  process.exit(0)
}

const sources = findSources()
const recipe = readdirSync(join(ROOT, 'scripts/manual')).map((name) => `scripts/manual/${name}`)
const hash = createHash('sha256')
for (const path of [...sources.keys(), ...Object.keys(ASSETS), ...recipe.sort(), 'package.json'])
  hash.update(`${path}\0`).update(readFileSync(join(ROOT, path)))
const stamp = `${hash.digest('hex')}\n`
const isBuilt = () =>
  existsSync(join(target, STAMP)) && readFileSync(join(target, STAMP), 'utf8') === stamp

if (!isBuilt()) {
  const { indexPages, renderPages } = await import('./manual/render.js')
  const folder = `${target}.${process.pid}`
  try {
    await renderPages(sources, folder)
    await indexPages(folder)
    writeFileSync(join(folder, STAMP), stamp)
    // Another process may have built the same sources meanwhile, and may be serving them.
    if (!isBuilt()) {
      rmSync(target, { recursive: true, force: true })
      renameSync(folder, target)
    }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
