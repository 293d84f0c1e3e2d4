/** A write and a chart when the members are far apart. Each institution's own parts stay close. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fromHex } from '../client/index.ts'
import { loadGatewayConfig } from '../gateway/config/config.ts'
import { setYamlValue } from '../host/yaml-writer.ts'
import { loadConfig } from '../node/config/config.ts'
import { CLEAR, TcpLink } from '../test/nemesis/tcp-link.ts'
import { patientBundle } from './chart-bundle.ts'
import type { Cleanup } from './cleanup.ts'
import { pulse, type Entry } from './fhir-data.ts'
import { startGatewayNetwork, type GatewayNetwork } from './gateway-network.ts'
import { timeMs } from './measure.ts'
import type { Sizes } from './options.ts'
import type { Row } from './report.ts'

const ROUND_TRIPS_MS = [0, 20, 80, 160]
const WRITES = 20
const SETTLE_MS = 1000

const isClinical = ({ resource }: Entry): boolean =>
  !['Claim', 'ExplanationOfBenefit'].includes(resource.resourceType)

export async function measureWideArea(
  { runs }: Sizes,
  cleanup: Cleanup,
  say: (text: string) => void,
): Promise<Row[]> {
  const links: TcpLink[] = []
  cleanup.add(async () => void (await Promise.all(links.map((link) => link.close()))))
  const net = await startGatewayNetwork(cleanup, (folders) => routeThrough(links, folders))
  say('warming up')
  await writeAndRead(net)
  const rows: Row[] = []
  for (const ms of ROUND_TRIPS_MS) {
    say(`${ms} ms between the members`)
    for (const link of links)
      for (const way of ['out', 'back'] as const)
        link.setWeather(way, { ...CLEAR, delayMs: ms / 2 })
    const times: Record<string, number[]>[] = []
    for (let run = 0; run < runs; run++) times.push(await writeAndRead(net))
    for (const name of Object.keys(times[0]!)) {
      const values = times.flatMap((each) => each[name]!)
      const goal = ms === 80 && name.startsWith('chart') && { goal: { atMost: 1000 } }
      rows.push({ figure: `${name}, round trip of ${ms} ms`, unit: 'ms', values, ...goal })
    }
  }
  const { leader } = await net.hospital.call('cluster_status', {})
  say(`node ${leader} leads; member 1 wrote, and member 2 read`)
  return rows
}

/** Puts a link between each two nodes, and between each gateway and the other members' nodes. */
async function routeThrough(links: TcpLink[], folders: readonly string[]): Promise<void> {
  const via = (port: number): Promise<number> => links[links.push(new TcpLink(port)) - 1]!.listen()
  const ends = await Promise.all(
    folders.map(async (folder) => {
      const { node, p2p, rpc } = loadConfig(join(folder, 'config.yaml'))
      const peerPort = await via(Number(p2p.listen[0]!.split('/').at(-1)))
      const route = `${node}=/ip4/127.0.0.1/tcp/${peerPort}`
      return { route, url: `http://127.0.0.1:${await via(rpc.port)}` }
    }),
  )
  for (const [own, folder] of folders.entries()) {
    const routes = ends.filter((_, i) => i !== own).map(({ route }) => route)
    await setYamlValue(join(folder, 'config.yaml'), ['p2p', 'routes'], routes)
    const path = join(folder, 'gateway.yaml')
    const institutions = loadGatewayConfig(path).institutions.map((each, i) =>
      i === own ? each : { ...each, node: ends[i]!.url },
    )
    await setYamlValue(path, ['institutions'], institutions)
  }
}

/** Member 1 stores a new patient's chart and adds to it. Member 2 then opens it for the first time. */
async function writeAndRead(net: GatewayNetwork): Promise<Record<string, number[]>> {
  const all = (JSON.parse(patientBundle().text) as { entry: Entry[] }).entry
  const entry = all.filter(isClinical).map((each) => ({
    ...each,
    request: { method: 'POST', url: each.resource.resourceType },
  }))
  const bundle = JSON.stringify({ resourceType: 'Bundle', type: 'transaction', entry })
  let answer = ''
  const stored = await timeMs(async () => (answer = await net.fhir(1, '', bundle)))
  const patient = /Patient\/([0-9a-f]{64})/.exec(answer)![1]!
  const writes: number[] = []
  for (let n = 0; n < WRITES; n++)
    writes.push(await timeMs(() => net.fhir(1, 'Observation', JSON.stringify(pulse(patient, n)))))
  await net.consent(fromHex(patient))
  await sleep(SETTLE_MS)
  const everything = `Patient/${patient}/$everything?_count=1000`
  const read = await timeMs(async () => (answer = await net.fhir(2, everything)))
  const count = entry.length + WRITES
  if ((JSON.parse(answer) as { entry: unknown[] }).entry.length < count)
    throw new Error('the chart is incomplete')
  return {
    'one write': writes,
    [`new patient with ${entry.length} resources`]: [stored],
    [`chart of ${count} resources`]: [read],
  }
}
