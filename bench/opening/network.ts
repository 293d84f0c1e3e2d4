/** Starts the network of `stele up` from a folder, with the code of any checkout and a relay between its members. */
import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { SampleNetwork } from '../../cli/demo/sample-network.ts'
import type { startChild } from '../../cli/devnet/children.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { openInstitution, type Institution } from '../../institution/core/institution.ts'
import type { TcpLink } from '../../test/nemesis/tcp-link.ts'
import type { Cleanup } from '../cleanup.ts'
import type { Endpoint } from '../hospital/fhir-server.ts'
import { routeThroughLinks, setWeather } from '../wide-area/network.ts'

export const KEEPER = 1
export const READERS = [2, 3, 4]

export interface Site {
  readonly directory: string
  readonly checkout: string
  /** The folder for CPU profiles. */
  readonly profile: string | undefined
}

export interface OpeningNetwork extends Site {
  readonly network: SampleNetwork
  institution(member: number): Institution
  endpoint(member: number): Endpoint
  setRoundTrip(ms: number): void
}

export const importFrom = <Module>(checkout: string, path: string): Promise<Module> =>
  import(pathToFileURL(join(checkout, path)).href)

/** Node's flags for a process that writes its profile, under `name`, when it ends. */
export const profileFlags = ({ profile }: Site, name: string): string[] =>
  profile === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${join(profile, name)}`]

/** Unlike the other wide network, it keeps the default election timeout, so that elections can happen. */
export async function startOpeningNetwork(site: Site, cleanup: Cleanup): Promise<OpeningNetwork> {
  const code = {
    ...(await importFrom<{ SampleNetwork: typeof SampleNetwork }>(
      site.checkout,
      'cli/demo/sample-network.ts',
    )),
    ...(await importFrom<{ startChild: typeof startChild }>(
      site.checkout,
      'cli/devnet/children.ts',
    )),
  }
  let links: readonly TcpLink[] = []
  cleanup.add(async () => void (await Promise.all(links.map((link) => link.close()))))
  const network = new code.SampleNetwork(site.directory)
  cleanup.add(() => network.stop())
  await network.start({
    signal: new AbortController().signal,
    onProgress: () => {},
    onWarning: console.error,
    configure: async (folders) => void (links = await routeThroughLinks(folders)),
    launch(name, args, folder, options) {
      const flags = profileFlags(site, `${basename(folder)}-${name}`)
      const env = flags.length > 0 ? { STELE_NODE_FLAGS: flags.join(' ') } : {}
      return code.startChild(name, args, folder, { ...options, env })
    },
  })
  const institutions: Institution[] = []
  cleanup.add(async () => void (await Promise.all(institutions.map((each) => each.close()))))
  for (const { folder } of network.nodes) {
    const config = loadCustodianConfig(join(folder, 'custodian.yaml'))
    const passphrase = readFileSync(config.passphraseFile!, 'utf8').trim()
    institutions.push(await openInstitution(config, passphrase))
  }
  return {
    ...site,
    network,
    institution: (member) => institutions[member - 1]!,
    endpoint(member) {
      const { fhir, token } = network.gateways[member - 1]!
      return { base: fhir, token }
    },
    setRoundTrip: (ms) => setWeather(links, { delayMs: ms / 2 }),
  }
}
