// Follows docs/integrators/any-language.md on a running network.
import { execFile } from 'node:child_process'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { SampleChain } from '../../docs/reference/spec/sample-chain.ts'
import { CALLS } from '../../primitives/calls/index.ts'
import { encode, toHex } from '../../primitives/codec.ts'
import { genesisSchema } from '../../primitives/genesis.ts'
import { receiptBundle } from '../../primitives/receipt.ts'
import { blocksOf } from '../../test/docs/guides/pages.ts'
import { testDirectory } from '../helpers/directory.ts'
import { pythonForExample } from './python.ts'

const GUIDE = 'integrators/any-language.md'

export async function pythonSteps(t, net): Promise<void> {
  const cwd = testDirectory(t)
  const example = join(cwd, 'examples/python')
  cpSync(join(import.meta.dirname, '../../examples/python'), example, { recursive: true })
  const env = {
    ...process.env,
    PATH: `${await pythonForExample()}:${process.env.PATH}`,
    PYTHONPATH: example,
  }
  const [{ rpc, folder }] = net.network.nodes
  const run = async (program: string, ...args: string[]): Promise<string> =>
    (await promisify(execFile)(program, args, { cwd, env })).stdout
  const onThisNetwork = (text: string): string =>
    text.replace(/http:\/\/[\w.:]+/, rpc).replace(/[\w.-]+\/city-hospital/, folder)
  const [, story, verify] = blocksOf(GUIDE)

  const output = await run('sh', '-c', onThisNetwork(story))
  const [, patient, consent] = /^enrolled (\w{64})\ngranted (\w{64})$/m.exec(output)
  t.ok(output.match(/^block \d+/gm).length >= 3, 'it follows the blocks of its three calls')
  t.match(
    await run('sh', '-c', verify.replace('CHAIN', toHex(net.chain.id))),
    `: OK\n  consent.revoked {"consent": "${consent}", "patient": "${patient}"}`,
    'the saved receipt proves the revocation',
  )
  await t.rejects(run('sh', '-c', verify.replace('CHAIN', '00'.repeat(32))), {
    code: 4,
    stderr: /another chain/,
  })

  const program = onThisNetwork(blocksOf(GUIDE, 'python')[0])
  t.equal(await run('python', '-c', program), 'certified\n')
  await t.rejects(run('python', '-c', program.replace('"clinician"', '"nurse"')), {
    stderr: /identity\.enroll: args\.kind must be one of the strings patient, clinician/,
  })

  const sample = new SampleChain()
  const bundles = [
    sample.bundle(2, 1, 5),
    sample.bundle(3, 2),
    sample.bundle(3, 2, 3, [1, 2]),
    sample.bundle(3, 2, 3, [1, 2, 2]),
  ]
  const inputs = [
    encode(genesisSchema, sample.genesis),
    ...bundles.map((each) => encode(receiptBundle, each)),
  ]
  const checks = join(import.meta.dirname, 'python-checks.py')
  t.same(JSON.parse(await run('python', checks, rpc, ...inputs.map((each) => toHex(each)))), {
    encoded: Object.values(CALLS).flatMap(Object.keys).length,
    accepted: [true, true, false, false],
    acceptedAltered: 0,
  })
}
