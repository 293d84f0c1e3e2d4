/** Deletes stored work and visits whose time is over. It needs no key, so it runs on a locked page too. */

export const ENTRY_PREFIX = 'work '
export const VISIT_PREFIX = 'visit '
const CHECK_MS = 60_000

/** An entry starts with the time at which it ends. */
export function dropExpired(storage: Storage, nowMs: number): void {
  for (const [name, entry] of Object.entries<string>(storage))
    if (
      (name.startsWith(ENTRY_PREFIX) || name.startsWith(VISIT_PREFIX)) &&
      Number.parseInt(entry) <= nowMs
    )
      storage.removeItem(name)
}

export function watchExpiry(): void {
  const check = (): void => dropExpired(sessionStorage, Date.now())
  check()
  setInterval(check, CHECK_MS)
}
