/** Brings back the work of a member of staff when she signs in, and stores each change to it. */
import { currentPath, navigate } from '../app/router.ts'
import type { OwnAccount } from '../app/session.ts'
import { deleteSalt, saltOf } from './salt.ts'
import { entryKey, entryName, openWork, sealWork } from './sealed.ts'
import { isWorkStored, keep, work, type Work } from './work.ts'

/** These screens need a link or a secret that is gone after a lock. */
const ONE_TIME_PATH = /^\/(?:chart|connect|device|help|join|recover|wallet-file|account\/.*)$/

/** Where this tab stores the work. It has no key if the browser refuses to keep a salt. */
let entry: { readonly name: string; readonly key: Uint8Array | undefined } | undefined
let changes = 0

/** Carries the name of the entry whose owner has signed out in another tab. */
const signOuts = new BroadcastChannel('stele signed out')

/** Fires `signout` when she has signed out in another tab. */
export const otherTabs: EventTarget = new EventTarget()

/** Call it again when her keys may have changed. The work then stays, and moves to the new key. */
export async function resumeWork({ account }: OwnAccount): Promise<void> {
  const secret = account.sealKeys!.secretKey
  const name = await entryName(secret)
  if (name === entry?.name) return
  const salt = await saltOf(name).catch(unlessStorageRefused)
  const key = salt && (await entryKey(secret, salt))
  if (entry === undefined) {
    const stored = key && (await openWork(key, sessionStorage.getItem(name) ?? '', Date.now()))
    if (stored) restore(stored)
    work.subscribe(() => void store())
    addEventListener('hashchange', keepPath)
    signOuts.addEventListener('message', ({ data }) => {
      if (data === entry?.name) otherTabs.dispatchEvent(new Event('signout'))
    })
  } else sessionStorage.removeItem(entry.name)
  entry = { name, key }
  keepPath()
}

/** A browser that refuses storage must not stop a sign-in. The form for a draft then warns. */
function unlessStorageRefused(error: unknown): undefined {
  if (!(error instanceof DOMException)) throw error
}

/** An address that leads elsewhere, such as a link to a chart, takes precedence over her last screen. */
function restore(stored: Work): void {
  if (currentPath() !== '/' && currentPath() !== stored.path)
    return work.set({ ...stored, place: undefined, whose: undefined, writing: undefined })
  work.set(stored)
  navigate(stored.path, { replace: true })
}

function keepPath(): void {
  keep({ path: ONE_TIME_PATH.test(currentPath()) ? '/' : currentPath() })
}

async function store(): Promise<void> {
  if (entry === undefined) return
  const { name, key } = entry
  if (key === undefined) return isWorkStored.set(false)
  const change = ++changes
  const sealed = await sealWork(key, work.get(), Date.now())
  if (change !== changes) return
  try {
    sessionStorage.setItem(name, sealed)
    isWorkStored.set(true)
  } catch (error) {
    if (!(error instanceof DOMException)) throw error
    // The older entry may lead to a patient whom she has left.
    sessionStorage.removeItem(name)
    isWorkStored.set(false)
  }
}

/** Destroys her work in every tab of this browser. */
export async function forgetWork(): Promise<void> {
  if (entry === undefined) return
  const { name } = entry
  entry = undefined
  changes++
  sessionStorage.removeItem(name)
  signOuts.postMessage(name)
  await deleteSalt(name)
}
