/** Knows whether the network is down, for the banner and for the loading and error states. */
import { useEffect, useState } from 'preact/hooks'
import type { Client } from 'stele'
import { watchNetwork } from 'stele/portal'

const PAUSE_MS = 3_000
const listeners = new Set<(isDown: boolean) => void>()
let isDown = false

export const isNetworkDown = (): boolean => isDown

/** Returns the function that stops it. */
export function watchOutages({ transport }: Client): () => void {
  const stop = new AbortController()
  const state = watchNetwork(transport, stop.signal)
  const look = async (): Promise<void> => {
    if (stop.signal.aborted) return
    if (!document.hidden) isDown = navigator.onLine && (await state()) === 'down'
    for (const tell of listeners) tell(isDown)
    setTimeout(look, PAUSE_MS)
  }
  void look()
  return () => stop.abort()
}

export function useNetworkDown(): boolean {
  const [shown, show] = useState(isDown)
  useEffect(() => {
    listeners.add(show)
    return () => void listeners.delete(show)
  }, [])
  return shown
}
