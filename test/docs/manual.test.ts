// Keeps the manual readable for a newcomer: a changelog of one shape, one guide on old releases, and
// plain words for patients and clinicians.
import { readFileSync, readdirSync } from 'node:fs'
import t from 'tap'
import { ROOT } from '../../docs/generate/sources.ts'

const UPGRADING = 'docs/operators/upgrading.md'
const NOT_A_GUIDE = /^docs\/(reference\/|contributors\/adr\/|errors\.md$)/
/** Matches "0.2.0" and "release 0.2", but neither an IP address nor "0.4.0-dev". */
const RELEASE = /(?<![\w.@])0\.[1-9]\.0(?!\.?\d|-dev)|\breleases?\s+0\.\d/gi
const PROTOCOL_OR_FORMAT = /\b(protocol|format)s?\s+\d\b/gi
const PRIVATE_TERM =
  /\b(alias(es)?|read-back|(blob|catalogue|custodian|dealing|descriptor|key\s+share|pack|tag\s+key|tombstone|vault|watermark)s?)\b/gi

const read = (path: string) => readFileSync(new URL(path, ROOT), 'utf8')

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

t.test('each release in the changelog has the same three parts', async (t) => {
  const releases = read('CHANGELOG.md').split(/^## /m).slice(1)
  t.ok(releases.length > 0)
  for (const release of releases) {
    const [name] = release.split('\n')
    t.same(release.match(/^#+ .*/gm), ['### Before you upgrade', '### New', '### Changed'], name)
  }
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
