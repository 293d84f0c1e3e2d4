/**
 * Keeps the start of a patient's visit in this tab, so that her news outlasts a lock and a reload.
 * An entry has only accounts and block heights, and is encrypted under her own key.
 */
import { fromHex, toHex } from 'stele'
import { lockBox, openBox } from 'stele/portal'
import type { ChartNews } from 'stele/summary'
import { VISIT_PREFIX } from '../resume/expiry.ts'
import { entryKey } from '../resume/sealed.ts'

/** A visit ends when Home has not been opened for this long. */
export const VISIT_MS = 4 * 3_600_000

export interface KeptVisit {
  readonly since: ChartNews['since']
  /** No hospital that answered knows of an earlier visit. */
  readonly isFirst: boolean
}

export interface Visitor {
  readonly secret: Uint8Array
  /** Names the person whom she acts for. Empty for her own chart. */
  readonly ward: string
}

interface Content {
  readonly untilMs: number
  readonly isFirst: boolean
  readonly since: readonly { readonly subject: string; readonly height: number }[]
}

const utf8 = (words: string): Uint8Array<ArrayBuffer> => new TextEncoder().encode(words)

async function entryOf({ secret, ward }: Visitor): Promise<{ name: string; key: Uint8Array }> {
  const name = VISIT_PREFIX + toHex(await entryKey(secret, utf8(`visit name ${ward}`)))
  return { name, key: await entryKey(secret, utf8(`visit key ${ward}`)) }
}

export async function keepVisit(
  storage: Storage,
  visitor: Visitor,
  visit: KeptVisit,
  nowMs: number,
): Promise<void> {
  const { name, key } = await entryOf(visitor)
  const since = visit.since.map(({ subject, height }) => ({ subject: toHex(subject), height }))
  const content: Content = { untilMs: nowMs + VISIT_MS, isFirst: visit.isFirst, since }
  const box = await lockBox(key, utf8(JSON.stringify(content)))
  try {
    storage.setItem(name, `${content.untilMs} ${box}`)
  } catch (error) {
    // If the browser refuses storage, Home still shows the news until the page is left.
    if (!(error instanceof DOMException)) throw error
  }
}

/** Undefined unless a visit of hers is under way. */
export async function keptVisit(
  storage: Storage,
  visitor: Visitor,
  nowMs: number,
): Promise<KeptVisit | undefined> {
  const { name, key } = await entryOf(visitor)
  const box = storage.getItem(name)?.split(' ')[1]
  const json = box === undefined ? undefined : await openBox(key, box)
  if (json === undefined) return undefined
  const { untilMs, isFirst, since } = JSON.parse(new TextDecoder().decode(json)) as Content
  if (nowMs >= untilMs) return undefined
  return {
    isFirst,
    since: since.map(({ subject, height }) => ({ subject: fromHex(subject), height })),
  }
}

/** The hospitals have noted the visit under way, so its own earlier heights take precedence. */
export function continueVisit(noted: KeptVisit, kept: KeptVisit | undefined): KeptVisit {
  if (kept === undefined) return noted
  const known = new Set(kept.since.map(({ subject }) => toHex(subject)))
  const others = noted.since.filter(({ subject }) => !known.has(toHex(subject)))
  return { isFirst: kept.isFirst, since: [...kept.since, ...others] }
}
