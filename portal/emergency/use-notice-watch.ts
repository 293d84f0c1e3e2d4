/** Lets a screen load again when its reader gets a notice. */
import { useEffect, useState } from 'preact/hooks'
import type { Client, Wallet } from 'stele'
import { watchNotices } from 'stele/emergency'

/** One change makes a notice for each account, and the other nodes need a moment to list it. */
const SETTLE_MS = 500

/** Returns false once the watch has ended for good. */
export function useNoticeWatch(
  client: Client,
  wallet: Wallet | undefined,
  onNotice: () => void,
): boolean {
  const [isLive, setLive] = useState(true)
  useEffect(() => {
    // A wallet that still waits for its first account gets no notices.
    if (wallet?.relations.every(({ account }) => account === undefined)) return undefined
    const stop = new AbortController()
    let timer: ReturnType<typeof setTimeout> | undefined
    const onEvent = (): void => {
      clearTimeout(timer)
      timer = setTimeout(onNotice, SETTLE_MS)
    }
    const onError = (): void => setLive(false)
    watchNotices(client, { onEvent, onError }, { wallet, signal: stop.signal }).catch(onError)
    return () => {
      clearTimeout(timer)
      stop.abort()
    }
  }, [client, wallet])
  return isLive
}
