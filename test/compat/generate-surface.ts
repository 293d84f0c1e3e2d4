/**
 * Writes `surface.json` and `undocumented.json` from the released code and its user docs.
 *
 * Usage: node test/compat/generate-surface.ts CHECKOUT
 */
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { namesIn, shownIn } from './leaving-names.ts'
import { folderOf, NAMED_RELEASE, releasedCheckout } from './release.ts'
import { collectHelp, collectSurface } from './surface.ts'

const USER_DOCS = ['README.md', 'docs/**/*.md', 'docs/examples/*', 'examples/**/README.md']

const checkout = releasedCheckout(NAMED_RELEASE)
const surface = await collectSurface(checkout)
const pages = globSync(USER_DOCS, { cwd: checkout, exclude: ['docs/contributors/**'] }).map(
  (file) => readFileSync(join(checkout, file), 'utf8'),
)
const isShown = shownIn([...pages, ...(await collectHelp(checkout))].join('\n'))
const names = new Set(Object.keys(surface).flatMap(namesIn))
const undocumented = [...names].filter((name) => !isShown(name)).sort()
for (const [file, content] of Object.entries({ surface, undocumented }))
  writeFileSync(
    join(folderOf(NAMED_RELEASE), `${file}.json`),
    `${JSON.stringify(content, null, 2)}\n`,
  )
