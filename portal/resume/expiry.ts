/** Deletes stored work whose time is over. This needs no key, so it also runs while the page is locked. */

export const ENTRY_PREFIX = 'work '
const CHECK_MS = 60_000

/** An entry starts with the time at which it ends. */
export function dropExpired(storage: Storage, nowMs: number): void {
  for (const [name, entry] of Object.entries<string>(storage))
    if (name.startsWith(ENTRY_PREFIX) && Number.parseInt(entry) <= nowMs) storage.removeItem(name)
}

export function watchExpiry(): void {
  const check = (): void => dropExpired(sessionStorage, Date.now())
  check()
  setInterval(check, CHECK_MS)
}
