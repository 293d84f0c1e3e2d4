/** Keeps a screen current where no notice tells of a change. */
import { useEffect } from 'preact/hooks'
import type { Load } from '../ui/load.tsx'

/** Loads again `pauseMs` after each outcome, so that a slow load is never cut short. */
export function usePolling(load: Load<unknown>, pauseMs: number, isOn = true): void {
  const { value, error, reload } = load
  useEffect(() => {
    if (!isOn || (value === undefined && error === undefined)) return undefined
    const timer = setTimeout(reload, pauseMs)
    return () => clearTimeout(timer)
  }, [value, error, isOn])
}
