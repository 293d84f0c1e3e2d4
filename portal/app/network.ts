/** Connects to the network that `settings.json` names. */
import { createClient, fallback, fetchChain, fromHex, SteleError, webSocket } from 'stele'
import type { Client } from 'stele'
import type { PortalInstitution, PortalSettings } from 'stele/portal'
import { text } from '../text/common.ts'

const LEFT_PAUSE_MS = 2_000

export interface Network {
  readonly settings: PortalSettings
  /** Has no account. It asks the serving institution's node first, and then the others. */
  readonly client: Client
  institution(member: number): PortalInstitution
}

/** A file beside the page. */
export async function fetchJson<T>(path: string): Promise<T> {
  const unreachable = (cause: unknown): Error =>
    new SteleError({ code: 'CLIENT_UNREACHABLE', message: path, retryable: true, cause })
  const response = await fetch(path).catch((error: unknown) => Promise.reject(unreachable(error)))
  if (!response.ok) throw unreachable(response.status)
  return (await response.json()) as T
}

const readSettings = (): Promise<PortalSettings> => fetchJson('settings.json')

/** A departed member keeps its name, and its successor takes the requests of its patients. */
function findInstitution(settings: PortalSettings, member: number): PortalInstitution {
  const departed = settings.departed?.find((each) => each.member === member)
  if (departed !== undefined)
    return { ...findInstitution(settings, departed.successor), name: departed.name }
  const listed = settings.institutions.find((each) => each.member === member)
  return listed ?? { member, name: text.otherInstitution, node: '' }
}

/** Resolves once the gateway says that its hospital has left, which it may learn only after a moment. */
async function untilLeft(signal: AbortSignal): Promise<Pick<Network, 'settings'>> {
  for (;;) {
    await new Promise((resolve) => setTimeout(resolve, LEFT_PAUSE_MS))
    signal.throwIfAborted()
    // A gateway that does not answer now is asked again, and the connection reports its own failure.
    const settings = await readSettings().catch(() => undefined)
    if (settings?.left) return { settings }
  }
}

/** Gives only the settings if the hospital has left the network, because no node serves its page. */
export async function connect(): Promise<Network | Pick<Network, 'settings'>> {
  const settings = await readSettings()
  if (settings.left) return { settings }
  const stop = new AbortController()
  const { signal } = stop
  return Promise.race([openNetwork(settings, signal), untilLeft(signal)]).finally(() =>
    stop.abort(),
  )
}

async function openNetwork(settings: PortalSettings, signal: AbortSignal): Promise<Network> {
  const { institutions, member: own } = settings
  const nodes = institutions.toSorted((a, b) => Number(b.member === own) - Number(a.member === own))
  const transport = fallback(
    nodes.map(({ node }) => webSocket(`${node.replace(/^http/, 'ws')}/ws`)),
  )
  const chain = await fetchChain(transport, { expected: fromHex(settings.chain), signal })
  return {
    settings,
    client: createClient({ transport, chain }),
    institution: (member) => findInstitution(settings, member),
  }
}
