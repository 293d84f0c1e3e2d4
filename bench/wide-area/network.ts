/** The network of `stele up`, with a relay between its members. An institution's own parts stay close. */
import { join } from 'node:path'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { loadConfig } from '../../node/config/config.ts'
import { CLEAR, TcpLink, type Weather } from '../../test/nemesis/tcp-link.ts'
import type { Cleanup } from '../cleanup.ts'
import { startGatewayNetwork, type GatewayNetwork } from '../hospital/gateway-network.ts'

/** Most members are followers, so the jobs run at followers, and the last member leads. */
const LEADER = 4
const ELECTION_TICKS = { leader: 40, follower: 300 }

export interface WideNetwork extends GatewayNetwork {
  /** Applies to both directions of every link. */
  setLinks(weather: Partial<Weather>): void
}

export async function startWideNetwork(cleanup: Cleanup): Promise<WideNetwork> {
  let links: readonly TcpLink[] = []
  cleanup.add(async () => void (await Promise.all(links.map((link) => link.close()))))
  const configure = async (folders: readonly string[]): Promise<void> => {
    links = await routeThroughLinks(folders)
    for (const [at, folder] of folders.entries()) {
      const ticks = ELECTION_TICKS[at + 1 === LEADER ? 'leader' : 'follower']
      await setYamlValue(join(folder, 'config.yaml'), ['consensus', 'electionTicks'], ticks)
    }
  }
  const net = await startGatewayNetwork(cleanup, { configure })
  const { leader } = await net.hospital.call('cluster_status', {})
  if (leader !== LEADER) throw new Error(`node ${leader} leads instead of node ${LEADER}`)
  return { ...net, setLinks: (weather) => setWeather(links, weather) }
}

/** Applies to both directions of every link. */
export function setWeather(links: readonly TcpLink[], weather: Partial<Weather>): void {
  for (const link of links)
    for (const way of ['out', 'back'] as const) link.setWeather(way, { ...CLEAR, ...weather })
}

/** Puts a link between each two nodes, and between each gateway and the other members' nodes. */
export async function routeThroughLinks(folders: readonly string[]): Promise<TcpLink[]> {
  const links: TcpLink[] = []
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
  return links
}
