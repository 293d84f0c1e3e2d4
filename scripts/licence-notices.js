// Collects the licences of the libraries that a bundle contains, which must be shipped with it.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const PACKAGE_FOLDER = /^\/(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/

/** `modules` are the absolute paths of the bundled files. */
export function licenceNotices(modules) {
  const folders = new Set(modules.flatMap((path) => PACKAGE_FOLDER.exec(path)?.[0] ?? []))
  const notices = [...folders].map((folder) => {
    const read = (name) => readFileSync(join(folder, name), 'utf8')
    const { name, version, license = 'see below' } = JSON.parse(read('package.json'))
    const texts = readdirSync(folder, { withFileTypes: true })
      .filter((entry) => entry.isFile() && /^(?:licen[cs]e|notice|copying)/i.test(entry.name))
      .map((entry) => read(entry.name).trim())
    return [`## ${name} ${version} (${license})`, ...texts].join('\n\n')
  })
  return `# Libraries in this bundle\n\n${[...new Set(notices)].sort().join('\n\n')}\n`
}
