// Collects the licences of the libraries that a bundle contains, which must be shipped with it.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const PACKAGE_FOLDER = /^\/(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/

/** For a package without a licence file: whom it names as its owner, and the standard text. */
function standardNotice(folder, { name, author, license }) {
  const readme = readdirSync(folder).find((file) => /^readme/i.test(file))
  const stated = readme && /^Copyright .*/m.exec(readFileSync(join(folder, readme), 'utf8'))?.[0]
  const owner = stated ?? `By ${author?.name ?? (author || `the authors of ${name}`)}`
  if (/^(?:MIT OR )?Apache-2\.0(?: OR MIT)?$/.test(license))
    return [owner, "Used under Apache-2.0, whose text is in Stele's file LICENSE."]
  const path = join(import.meta.dirname, `licences/${license}.txt`)
  if (!existsSync(path)) throw new Error(`${name} has no licence file; check it, and add ${path}`)
  return [owner, readFileSync(path, 'utf8').trim()]
}

/** `modules` are the absolute paths of the bundled files. */
export function licenceNotices(modules) {
  const folders = new Set(modules.flatMap((path) => PACKAGE_FOLDER.exec(path)?.[0] ?? []))
  const notices = [...folders].map((folder) => {
    const read = (name) => readFileSync(join(folder, name), 'utf8')
    const { name, version, author, license = 'see below' } = JSON.parse(read('package.json'))
    const texts = readdirSync(folder, { withFileTypes: true })
      .filter((entry) => entry.isFile() && /^(?:licen[cs]e|notice|copying)/i.test(entry.name))
      .map((entry) => read(entry.name).trim())
    if (texts.length === 0) texts.push(...standardNotice(folder, { name, author, license }))
    return [`## ${name} ${version} (${license})`, ...texts].join('\n\n')
  })
  return `# Libraries in this bundle\n\n${[...new Set(notices)].sort().join('\n\n')}\n`
}
