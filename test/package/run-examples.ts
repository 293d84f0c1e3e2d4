// Runs the compiled examples of the SDK in a project that has the package.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runIn } from './run-in.ts'

export async function runExamples(t, project, env, { net, rpc, custodian }) {
  const sample = JSON.parse(readFileSync(join(project, 'node_modules/stele/examples/patient.json')))
  const firstOf = (type) => sample.entry.find(({ resource }) => resource.resourceType === type)
  const entry = ['Patient', 'Observation'].map(firstOf)
  writeFileSync(join(project, 'small.json'), JSON.stringify({ ...sample, entry }))

  const run = (...args) => runIn(project, env, 'node', ...args)
  // Each resource takes a transaction, so the program stores only two.
  const read = JSON.parse(await run('low-level-record.js', custodian, 'small.json'))
  t.strictSame(read, firstOf('Observation').resource)

  // The README's program is docs/examples/first-consent.ts.
  const readme = readFileSync(join(project, 'node_modules/stele/README.md'), 'utf8')
  const [, command] = /run `(\S+ consent\.mts)`/.exec(readme)
  writeFileSync(join(project, 'consent.mts'), /^```ts\n(.*?)^```$/ms.exec(readme)[1])
  t.match(await runIn(project, env, 'sh', '-c', `${command} ${rpc} ${net}`), /^receipt valid$/m)

  const withContexts = { ...env, STELE_CONTEXTS: join(project, 'contexts.json') }
  t.match(await runIn(project, withContexts, 'node', 'first-record.js'), /"valueString": ?"A\+"/)
}
