// Checks the libraries and the notices of an installation.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

const read = (...path) => readFileSync(join(...path), 'utf8')

function packagesOf(...path) {
  return Object.entries(JSON.parse(read(...path)).packages)
    .filter(([place]) => !['', 'node_modules/stele'].includes(place))
    .map(([place, entry]) => ({ ...entry, id: `${place}@${entry.version} ${entry.integrity}` }))
}

export function checkVersions(t, root, project) {
  // Node's types are also a peer dependency, for the SDK's declarations.
  const tested = packagesOf(root, 'package-lock.json')
    .filter(({ id, dev }) => !dev || /^node_modules\/(@types\/node|undici-types)@/.test(id))
    .filter(({ cpu }) => cpu?.includes(process.arch) ?? true)
    .filter(({ os }) => os?.includes(process.platform) ?? true)
  const installed = packagesOf(project, 'node_modules/.package-lock.json')
  t.strictSame(
    installed.map(({ id }) => id).sort(),
    tested.map(({ id }) => id).sort(),
    'the tested versions are installed, and nothing for development or another processor',
  )
  t.notMatch(read(project, 'node_modules/stele/dist/package-lock.json'), '"resolved"')
}

export function checkNotices(t, project) {
  const shipped = (path) => read(project, 'node_modules/stele', path)
  for (const system of ['LOINC', 'SNOMED CT', 'RxNorm', 'CPT', 'ICD-11', 'ATC', 'UCUM'])
    t.match(shipped('NOTICE'), system)
  t.ok(shipped('dist/portal/licenses.txt').includes(shipped('NOTICE')), 'the portal serves NOTICE')
  const withoutTerms = shipped('dist/program/licenses.txt')
    .split(/^## (?=\S+ \d\S* \()/m)
    .slice(1)
    .filter((entry) => !/Apache-2\.0|permission|permitted/i.test(entry))
  t.strictSame(withoutTerms, [], 'each bundled library has its terms')
}
