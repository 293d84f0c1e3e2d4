// Lists the threads that the sources start, and gives a job to those of the installed package that
// only rare or costly events start.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { MessageChannel, Worker } from 'node:worker_threads'
import { SOURCES } from '../../host/build-version.ts'
import { createLabeller, optionsOf } from '../../interop/labels/labeller.ts'
import { packItems } from '../../node/signatures/packing.ts'
import { presentationItem } from '../../privacy/credentials/presentation.ts'
import { bytes32, signerOf } from '../helpers/contract-world.ts'
import { CredentialWorld } from '../helpers/worlds/credential-world.ts'
import { lines, pdfOf } from '../helpers/inputs/pdf.ts'

const ROOT = resolve(import.meta.dirname, '../..')

const pdf = Buffer.from(pdfOf([lines('The knee has healed.')])).toString('base64')
/** Its level is N if the PDF was read, and R if it was not. */
export const LETTER = {
  resourceType: 'DocumentReference',
  id: 'letter',
  status: 'current',
  content: [{ attachment: { contentType: 'application/pdf', data: pdf } }],
}

/** The bundle's name of each module that a source file runs. It shares no code with the build. */
export function threadsOfSources() {
  const names = globSync(`{${SOURCES}}/**/*.ts`, { cwd: ROOT }).flatMap((path) => {
    const links = readFileSync(join(ROOT, path), 'utf8').matchAll(/\.\/([\w-]+)\$\{extname\(/g)
    return [...links].map(([, name]) => `${join(dirname(path), name).replaceAll('/', '-')}.js`)
  })
  return [...new Set(names)].sort()
}

async function answerOf(module, workerData, message, transferList = []) {
  const worker = new Worker(module, { execArgv: [], env: {}, workerData, transferList })
  if (message !== undefined) worker.postMessage(message, [])
  const [answer] = await once(worker, 'message').finally(() => worker.terminate())
  return answer
}

/** An actor that has opened its files refuses a method that it does not know. */
async function refusalOf(module, ...args) {
  const child = fork(module, args, { execArgv: [], env: {}, serialization: 'advanced' })
  const exited = once(child, 'exit')
  child.send({ id: 1, method: 'nothing', input: {} })
  const [answer] = await Promise.race([once(child, 'message'), exited])
  child.kill()
  await exited
  return answer.error?.code
}

/** Each job gets the path of its module, and a member of a running network. */
export const JOBS = {
  async 'node-signatures-worker.js'(t, module) {
    const signer = signerOf('anyone')
    // So many signatures go to the WebAssembly module.
    const items = Array.from({ length: 16 }, (_, i) => {
      const message = bytes32(`message ${i}`)
      return { publicKey: signer.publicKey, message, signature: signer.sign(message) }
    })
    const { port2: urgent } = new MessageChannel()
    const batch = { id: 1, count: items.length, packed: packItems(items) }
    const { verdicts } = await answerOf(module, urgent, batch, [urgent])
    t.same([...verdicts], Array(items.length).fill(1))
  },
  async 'node-signatures-presentation-worker.js'(t, module) {
    const world = new CredentialWorld()
    const { args } = world.prove(world.issue('lee'))
    t.equal(await answerOf(module, undefined, presentationItem(world.anchors, args)), true)
  },
  async 'node-repair-table-worker.js'(t, module, { folder }) {
    const table = join(folder, 'damaged.ldb')
    writeFileSync(table, Buffer.alloc(100, 1))
    t.equal(await answerOf(module, table), false)
  },
  async 'interop-labels-document-worker.js'(t, module) {
    const job = {
      type: 'DocumentReference',
      document: LETTER,
      labelling: optionsOf(createLabeller()),
    }
    t.equal((await answerOf(module, job)).confidentiality, 'N')
  },
  async 'cli-demo-actor-desk.js'(t, module, { folder, rpc }) {
    const config = join(folder, 'custodian.yaml')
    t.equal(await refusalOf(module, folder, config, rpc), 'DEMO_METHOD_UNKNOWN')
  },
  async 'cli-demo-actor-person.js'(t, module, { folder, rpc }) {
    const genesis = join(folder, '../genesis.json')
    t.equal(await refusalOf(module, folder, genesis, rpc), 'DEMO_METHOD_UNKNOWN')
  },
}
