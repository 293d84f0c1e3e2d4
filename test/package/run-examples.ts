// Runs the compiled examples of the SDK with the user's Node 20, and with the package's own.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runIn } from './run-in.ts'

export async function runExamples(t, project, env, { net, rpc, custodian }) {
  const sample = JSON.parse(readFileSync(join(project, 'node_modules/stele/examples/patient.json')))
  const firstOf = (type) => sample.entry.find(({ resource }) => resource.resourceType === type)
  const entry = ['Patient', 'Observation'].map(firstOf)
  writeFileSync(join(project, 'small.json'), JSON.stringify({ ...sample, entry }))

  async function runWith(node, ...bundle) {
    const run = (...args) => runIn(project, env, node, ...args)
    const version = (await run('--version')).trim()
    t.match(await run('first-consent.js', rpc, net), /^receipt valid$/m, version)
    const read = JSON.parse(await run('low-level-record.js', custodian, ...bundle))
    const stored = sample.entry.find(({ resource }) => resource.id === read.id)
    t.equal(read.resourceType, 'Observation', version)
    t.strictSame(read, stored.resource, version)
  }
  // Each resource takes a transaction, so only one run stores the whole sample bundle.
  await runWith('node')
  await runWith(join(project, `node_modules/node-linux-${process.arch}/bin/node`), 'small.json')

  // npm 10 leaves no link to the package's Node, so the README must name it by its path.
  const readme = readFileSync(join(project, 'node_modules/stele/README.md'), 'utf8')
  const [, command] = /run `(\S+ consent\.mts)`/.exec(readme)
  writeFileSync(join(project, 'consent.mts'), /^```ts\n(.*?)^```$/ms.exec(readme)[1])
  t.match(await runIn(project, env, 'sh', '-c', `${command} ${rpc} ${net}`), /^receipt valid$/m)

  // test/docs/sdk-cases.ts runs the guide's example on Node 26.
  const withContexts = { ...env, STELE_CONTEXTS: join(project, 'contexts.json') }
  const args = ['--experimental-websocket', 'first-record.js']
  t.match(await runIn(project, withContexts, 'node', ...args), /"valueString": ?"A\+"/)
}
