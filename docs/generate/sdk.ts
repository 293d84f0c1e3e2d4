/** Renders docs/reference/interfaces/sdk-exports.md: the values that the package exports, by task. */
import manifest from '../../package.json' with { type: 'json' }
import { listExports, type Definition } from './sdk-exports.ts'
import { TASKS, type Task } from './sdk-tasks.ts'

interface Export extends Definition {
  readonly name: string
  /** What a program imports it from, such as `stele/node`. */
  readonly entry: string
}

/** Its exports only load their namesakes in `LOADED_LATER`, which have the parameters and comments. */
const LOADER = 'client/actions/on-demand.ts'
const LOADED_LATER = [
  'client/actions/list-patients.ts',
  'client/actions/rarely-used.ts',
  'client/actions/register-record.ts',
  'client/actions/store-entries.ts',
]

function listPackage(): Export[] {
  const loadedLater = new Map(LOADED_LATER.flatMap((path) => [...listExports(path)]))
  return Object.entries(manifest.exports).flatMap(([subpath, target]) => {
    if (typeof target === 'string') return []
    const entry = manifest.name + subpath.slice(1)
    return Array.from(listExports(target['stele-source']), ([name, found]) => {
      const definition = found.path === LOADER ? loadedLater.get(name)! : found
      return { ...definition, name, entry }
    })
  })
}

function findTask({ name, path }: Export): Task {
  const task = TASKS.find(({ files }) => files.test(path))
  if (task === undefined)
    throw new Error(`${name} needs a task: match ${path} in docs/generate/sdk-tasks.ts`)
  return task
}

function renderRow({ name, parameters, entry, path }: Export, text: string): string {
  const signature = parameters === undefined ? name : `${name}(${parameters.join(', ')})`
  return `| [\`${signature}\`](../../../${path}) | \`${entry}\` | ${text.replaceAll('|', '\\|')} |`
}

/** A comment's first sentence, without citations of documents that the repository lacks. */
function firstSentence(comment: string): string {
  return comment
    .replaceAll(/ \((?:DESIGN|REQUIREMENTS)[^)]*\)/g, '')
    .split(/(?<=\.) (?=[A-Z`@])/)[0]!
}

function renderSection(title: string, column: string, rows: readonly string[]): string {
  if (rows.length === 0) return ''
  return `\n### ${title}\n\n| Export | From | ${column} |\n|---|---|---|\n${rows.join('\n')}\n`
}

function renderEveryday({ title, everyday = {} }: Task, all: readonly Export[]): string {
  const rows = Object.entries(everyday).map(([name, text]) => {
    const found = all.find((each) => each.name === name)
    if (found === undefined)
      throw new Error(`${name} of docs/generate/sdk-tasks.ts is not exported`)
    return renderRow(found, text)
  })
  return renderSection(title, 'What it does', rows)
}

function renderLowLevel({ title }: Task, exports: readonly Export[] = []): string {
  const rows = exports
    .toSorted((a, b) => a.name.localeCompare(b.name, 'en'))
    .map((each) => renderRow(each, firstSentence(each.comment)))
  return renderSection(`${title} (low-level)`, 'Note in the source', rows)
}

export function renderSdkExports(): string {
  const all = listPackage()
  const everyday = new Set(TASKS.flatMap((task) => Object.keys(task.everyday ?? {})))
  const lowLevel = all.filter(({ name }) => !everyday.has(name))
  const byTask = Map.groupBy(lowLevel, findTask)
  return `# SDK exports

<!-- \`npm run docs\` writes this page from the source and docs/generate/sdk-tasks.ts. -->

This page lists every value that the package exports, by task. Start with the [guide](../../integrators/sdk.md). Most
programs need only the ${everyday.size} [everyday exports](#everyday-exports), and none of the [low-level ones](#low-level-exports).

Each name links to its source, which has the types. \`?\` marks an optional parameter, and an object's fields may be
optional too.

## Everyday exports
${TASKS.map((task) => renderEveryday(task, all)).join('')}
## Low-level exports

The portal, the commands and the everyday functions are built from these. They stay from release to release, but many
do only one step of a task. **\`enrolAccount\`, \`importResources\` and \`storeRecord\` bypass the patient index**, so the
gateway cannot find their patient, and may give her a second account. Use \`enrolPatient\` and \`storeFhir\`.
${TASKS.map((task) => renderLowLevel(task, byTask.get(task))).join('')}`
}
