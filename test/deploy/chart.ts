// Runs real helm on the chart. It gets no cluster to talk to.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseAllDocuments } from 'yaml'
import { deployTool } from '../outside/deploy-tools.ts'
import { ROOT } from './processes.ts'

export const CHART = join(ROOT, 'ops/helm/stele')
export const GUIDE = ['docs/operators/deployment.md', 'docs/reference/operations/containers.md']
  .map((page) => readFileSync(join(ROOT, page), 'utf8'))
  .join('\n')
const program = await deployTool('helm')

/** The guide's block that starts with this file's name. */
export const printedFile = (name) => GUIDE.split(`# ${name}\n`)[1].split('```')[0]

export function helmIn(cwd, args) {
  const env = { ...process.env, KUBECONFIG: join(cwd, 'none') }
  return String(execFileSync(program, args, { cwd, env, stdio: 'pipe' }))
}

/** Returns a function that lists the objects of a kind. */
export function renderIn(cwd, args) {
  const documents = parseAllDocuments(helmIn(cwd, ['template', 'city', CHART, ...args]))
  for (const { errors } of documents) if (errors.length > 0) throw errors[0]
  const all = documents.map((document) => document.toJS())
  return (kind) => all.filter((each) => each?.kind === kind)
}
