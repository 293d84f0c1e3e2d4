// Copies what the container image runs from a built checkout into the folder that the argument
// names. The program is a bundle, so it needs only the packages that the bundle leaves out.
import { cpSync, existsSync, readFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { DEFINITION_FILES, definitionPath } from '../interop/fhir/definition-paths.ts'
import { EXTERNAL } from './bundle-program.js'

const ROOT = join(import.meta.dirname, '..')
/** The rest of dist/ is the SDK, which no command loads. */
const OWN_FILES = [
  'package.json',
  'LICENSE',
  'NOTICE',
  'node/stele',
  // Operators keep their own settings in ops/, so the image takes only the files that it reads.
  'ops/systemd',
  'dist/VERSION',
  'dist/package.json',
  'dist/docs',
  'dist/host/compile-cache.js',
  'dist/main/find-program.js',
  'dist/main/launch.js',
  'dist/main/require-node.js',
  'dist/portal',
  'dist/program',
]
/** Builds for browsers, source maps, and binaries for other systems. Licences stay. */
const UNUSED = [
  /\/@cedar-policy\/cedar-wasm\/(?:esm|web)$/,
  /\.map$/,
  new RegExp(`/prebuilds/(?!linux-${process.arch}$)[^/]+$`),
]
const DEFINITIONS = DEFINITION_FILES.map(definitionPath)

const readManifest = (folder) => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))

/** The folder of the package `name`, as Node finds it from the folder `from`. */
function findPackage(name, from) {
  const folder = join(from, 'node_modules', name)
  if (existsSync(folder)) return folder
  return from === ROOT ? undefined : findPackage(name, dirname(from))
}

/** The folders of the packages that the bundle leaves out, and of all that those depend on. */
function externalPackages() {
  const names = Object.keys(readManifest(ROOT).dependencies).filter((name) => EXTERNAL.test(name))
  const folders = new Set(names.map((name) => join(ROOT, 'node_modules', name)))
  // The loop also visits the folders that it adds.
  for (const folder of folders) {
    const { dependencies, optionalDependencies = {} } = readManifest(folder)
    for (const name of Object.keys({ ...dependencies, ...optionalDependencies })) {
      const found = findPackage(name, folder)
      if (found !== undefined) folders.add(found)
      else if (!(name in optionalDependencies)) throw new Error(`${name} is not installed`)
    }
  }
  return folders
}

function isUsed(path) {
  if (dirname(path) === dirname(DEFINITIONS[0])) return DEFINITIONS.includes(path)
  return !UNUSED.some((pattern) => pattern.test(path))
}

const [, , target] = process.argv
for (const path of OWN_FILES) cpSync(join(ROOT, path), join(target, path), { recursive: true })
for (const folder of externalPackages())
  cpSync(folder, join(target, relative(ROOT, folder)), { recursive: true, filter: isUsed })
