// Renders the manual's pages with Eleventy, and indexes them with Pagefind.
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join, posix, relative } from 'node:path'
import Eleventy from '@11ty/eleventy'
import * as pagefind from 'pagefind'
import { sitePages } from './markdown.js'
import { readContents, readTitle, sidebarFor } from './sidebar.js'
import { ASSETS, readText, ROOT } from './sources.js'

const SEARCH_OPTIONS = {
  keepIndexUrl: true,
  // The pages' texts compress better in fewer files.
  maxFragments: 100,
  // Nobody searches for the bytes of a test vector.
  excludeSelectors: ['.language-hex', '.language-vector'],
}
const PAGEFIND_LICENCE = join(ROOT, 'node_modules/pagefind/LICENSE/LICENSE')
/** Pagefind also brings search boxes of its own, which the site does not use. */
const UNUSED_SEARCH_FILES = /^pagefind-(?:.*ui|highlight)\b|^wasm\.unknown/

/**
 * Returns the kind of a page, by which ranking.js weighs it.
 * @type {(page: string) => string}
 */
function kindOf(page) {
  if (page.startsWith('docs/contributors/adr/')) return 'decision'
  if (page.startsWith('docs/contributors/') || !page.startsWith('docs/')) return 'project'
  if (page.startsWith('docs/reference/') || page === 'docs/errors.md') return 'reference'
  return 'guide'
}

/** @type {(sources: Map<string, string>, folder: string) => Promise<void>} */
export async function renderPages(sources, folder) {
  const contents = readContents(sources)
  function config(eleventy) {
    eleventy.setTemplateFormats('md')
    eleventy.setIncludesDirectory('.')
    eleventy.setNunjucksEnvironmentOptions({ trimBlocks: true, lstripBlocks: true })
    eleventy.amendLibrary('md', (markdown) => markdown.use(sitePages, sources))
    eleventy.addPassthroughCopy(ASSETS)
    for (const [source, address] of sources) {
      if (!source.endsWith('.md')) {
        eleventy.addPassthroughCopy({ [source]: address })
        continue
      }
      eleventy.addTemplate(source, readText(source), {
        // A page is Markdown alone, so `{{ }}` in it stays text.
        templateEngineOverride: 'md',
        layout: 'page.njk',
        permalink: address,
        source,
        title: readTitle(source),
        kind: kindOf(source),
        root: posix.relative(posix.dirname(`/${address}`), '/') || '.',
        sidebar: sidebarFor(sources, contents, source),
        outline: [],
      })
    }
  }
  // Eleventy takes its paths from the working directory.
  process.chdir(ROOT)
  const options = { config, configPath: false, quietMode: true }
  const eleventy = new Eleventy('scripts/manual', relative(ROOT, folder), options)
  // Its errors are thrown all the same.
  eleventy.disableLogger()
  await eleventy.write()
}

/** Pagefind returns its errors instead of throwing them. */
function succeeded(answer) {
  if (answer.errors.length > 0) throw new Error(`Pagefind failed: ${answer.errors.join('; ')}`)
  return answer
}

/** @type {(folder: string) => Promise<void>} */
export async function indexPages(folder) {
  try {
    const { index } = succeeded(await pagefind.createIndex(SEARCH_OPTIONS))
    succeeded(await index.addDirectory({ path: folder }))
    for (const { path, content } of succeeded(await index.getFiles()).files) {
      if (UNUSED_SEARCH_FILES.test(path)) continue
      const file = join(folder, 'search', path)
      mkdirSync(dirname(file), { recursive: true })
      writeFileSync(file, content)
    }
    copyFileSync(PAGEFIND_LICENCE, join(folder, 'search/pagefind-license.txt'))
  } finally {
    await pagefind.close()
  }
}
