/** Knows what a member of staff's own node says about reading, for as long as the network is down. */
import { findOutage, type Client } from 'stele'
import { errorCode, getOutageStatus } from 'stele/portal'
import { memory } from '../chart/memory.ts'

export type OutageStatus = Awaited<ReturnType<typeof getOutageStatus>> & {
  readonly sinceMs: number
}

const PAUSE_MS = 3_000

/** Undefined while the network is up, or the own node does not answer. */
export const outageStatus = memory<OutageStatus | undefined>(undefined)

/** True only if a node has answered that there is no outage. */
export const isNetworkUp = memory(false)

export const openSinceMs = (status: OutageStatus | undefined): number | undefined =>
  status?.reading === 'open' ? status.sinceMs : undefined

/** A hook: since when the hospital has been reading in an outage, if it does so now. */
export const useOpenSinceMs = (): number | undefined => openSinceMs(outageStatus.use())

async function askStatus(client: Client): Promise<OutageStatus | undefined> {
  // One unsigned request settles the usual case.
  const { outage } = await client.call('node_info', {}, { retries: 0 })
  // A device that still reaches a working node reads whole charts there.
  if (outage === undefined || (await findOutage(client.transport)) === undefined) return undefined
  const status = await getOutageStatus(client)
  return status.sinceMs === null ? undefined : { ...status, sinceMs: status.sinceMs }
}

export async function refreshOutageStatus(client: Client): Promise<OutageStatus | undefined> {
  let status: OutageStatus | undefined
  let isUp = false
  try {
    status = await askStatus(client)
    isUp = status === undefined
  } catch (error) {
    // The frame's general banner and each screen report nodes that do not answer.
    if (errorCode(error) === undefined) throw error
  }
  if (JSON.stringify(status) !== JSON.stringify(outageStatus.get())) outageStatus.set(status)
  if (isUp !== isNetworkUp.get()) isNetworkUp.set(isUp)
  return status
}

/** Returns the function that stops it. */
export function watchOutageStatus(client: Client): () => void {
  let isStopped = false
  const look = async (): Promise<void> => {
    if (isStopped) return
    if (!document.hidden) await refreshOutageStatus(client)
    setTimeout(look, PAUSE_MS)
  }
  void look()
  return () => void (isStopped = true)
}
