// Keeps the manual readable for a newcomer: a short changelog, one guide on old releases, plain
// words for patients and clinicians, and short table cells.
import { readFileSync, readdirSync } from 'node:fs'
import t from 'tap'
import { ROOT } from '../../docs/generate/sources.ts'

const RELEASE_WORDS_MAX = 600
const CHANGELOG_WORDS_MAX = 2200
const GUIDE_WORDS_MAX = 80_000
const CELL_WORDS_MAX = 60
const UPGRADING = 'docs/operators/upgrading.md'
const NOT_A_GUIDE = /^docs\/(reference\/|contributors\/adr\/|errors\.md$)/
/** Matches "0.2.0" and "release 0.2", but neither an IP address nor "0.4.0-dev". */
const RELEASE = /(?<![\w.@])0\.[1-9]\.0(?!\.?\d|-dev)|\breleases?\s+0\.\d/gi
const PROTOCOL_OR_FORMAT = /\b(protocol|format)s?\s+\d\b/gi
const PRIVATE_TERM =
  /\b(alias(es)?|read-back|(blob|catalogue|custodian|dealing|descriptor|key\s+share|pack|tag\s+key|tombstone|vault|watermark)s?)\b/gi

const read = (path: string) => readFileSync(new URL(path, ROOT), 'utf8')
const countWords = (text: string) => text.split(/\s+/).filter((word) => /\w/.test(word)).length

/** Returns a page without its code blocks and link targets. */
function prose(page: string): string {
  return read(page)
    .replaceAll(/^ *```.*?^ *```/gms, '')
    .replaceAll(/\]\([^)]*\)/g, ']')
}

function occurrences(pages: string[], pattern: RegExp): string[] {
  return pages.flatMap((page) => (prose(page).match(pattern) ?? []).map((hit) => `${page}: ${hit}`))
}

const guides = readdirSync(new URL('docs/', ROOT), { recursive: true, encoding: 'utf8' })
  .map((path) => `docs/${path}`)
  .filter((path) => path.endsWith('.md') && !NOT_A_GUIDE.test(path))

t.test('each release in the changelog is short, and has the same three parts', async (t) => {
  const releases = read('CHANGELOG.md').split(/^## /m).slice(1)
  t.ok(releases.length > 0)
  for (const release of releases) {
    const [name] = release.split('\n')
    const words = countWords(release)
    t.same(release.match(/^#+ .*/gm), ['### Before you upgrade', '### New', '### Changed'], name)
    t.ok(words <= RELEASE_WORDS_MAX, `${name} has ${words} of at most ${RELEASE_WORDS_MAX} words`)
  }
})

t.test('the guides and the changelog stay short, as `wc -w` counts', async (t) => {
  const length = (pages: string[]) => pages.flatMap((page) => read(page).match(/\S+/g)).length
  t.ok(length(guides) < GUIDE_WORDS_MAX, `the guides have ${length(guides)} words`)
  const changelog = length(['CHANGELOG.md'])
  t.ok(changelog < CHANGELOG_WORDS_MAX, `the changelog has ${changelog} words`)
})

t.test('only the guide to upgrading names old releases, protocols and formats', async (t) => {
  const others = guides.filter((page) => page !== UPGRADING)
  t.match(prose(UPGRADING), new RegExp(RELEASE.source), 'the pattern finds releases')
  t.same(occurrences(others, RELEASE), [])
  // Contributors maintain the code that still runs old protocols and reads old formats.
  const forUsers = others.filter((page) => !page.startsWith('docs/contributors/'))
  t.same(occurrences(forUsers, PROTOCOL_OR_FORMAT), [])
})

t.test('guides for patients and clinicians use none of our private terms', async (t) => {
  const pages = guides.filter((page) => /^docs\/(patients|clinicians)\//.test(page))
  t.ok(pages.length > 0)
  t.same(occurrences(pages, PRIVATE_TERM), [])
})

t.test('table cells in the guides are short', async (t) => {
  const longCells = guides.flatMap((page) =>
    (prose(page).match(/^ *\|.*/gm) ?? [])
      .flatMap((row) => row.split(/(?<!\\)\|/))
      .filter((cell) => countWords(cell) > CELL_WORDS_MAX)
      .map((cell) => `${page}:${cell.slice(0, 60)}`),
  )
  t.same(longCells, [])
})
