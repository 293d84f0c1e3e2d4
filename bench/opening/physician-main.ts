/** A process that reads charts with one checkout's SDK, over a WebSocket as the portal does. */
import type * as Emergency from '../../client/emergency/index.ts'
import type * as Sdk from '../../client/index.ts'
import type * as Summaries from '../../client/summary/index.ts'
import { countLines, summaryLines } from './answers.ts'
import { importFrom } from './network.ts'
import type { Answer, Identity, SdkRequest } from './physician.ts'

const { checkout, rpc, chainId, account, seeds } = JSON.parse(process.argv[2]!) as Identity
const stele = await importFrom<typeof Sdk>(checkout, 'client/index.ts')
const emergency = await importFrom<typeof Emergency>(checkout, 'client/emergency/index.ts')
const summaries = await importFrom<typeof Summaries>(checkout, 'client/summary/index.ts')

const transport = stele.webSocket(`${rpc.replace(/^http/, 'ws')}/ws`)
const chain = await stele.fetchChain(transport, { expected: stele.fromHex(chainId) })
const keys = stele.keysFromSeeds(stele.fromHex(seeds[0]), stele.fromHex(seeds[1]))
const client = stele.createClient({
  chain,
  transport,
  account: { id: stele.fromHex(account), ...keys },
})
const convert = await summaries.loadUnits()
const details = { who: 'Dr Example', device: 'ward 3', reason: 'first visit' }

async function read({ job, patient }: SdkRequest): Promise<Sdk.MergedChart> {
  const subject = stele.fromHex(patient)
  if (job === 'emergency') return emergency.breakGlass(client, { subjects: [subject], details })
  const input = { accounts: [{ subject }], purpose: 'TREAT', details } as const
  // The portal of 0.5.0 reads the whole chart for its first screen.
  if (job === 'whole' || summaries.openChart === undefined)
    return stele.readMergedChart(client, input)
  return (await summaries.openChart(client, input)).chart
}

async function answer(request: SdkRequest): Promise<Answer> {
  const started = performance.now()
  const { resources, missing, failed } = await read(request)
  if (missing.length + failed.length > 0) throw new Error('a part of the chart could not be read')
  const lines =
    request.job === 'whole'
      ? countLines(resources.map(({ descriptor }) => descriptor.resourceType ?? 'file'))
      : summaryLines(summaries.summarizeChart(resources, { nowMs: request.nowMs, convert }))
  return { ms: performance.now() - started, lines }
}

// A failure ends this process, and so the benchmark.
process.on('message', (request: SdkRequest) => void answer(request).then((it) => process.send!(it)))
process.on('disconnect', () => process.exit())
process.send!('ready')
