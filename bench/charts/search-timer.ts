/** Times the SDK's `search`, and splits the time at the requests that it sends. */
import * as stele from '../../client/index.ts'
import { ASKED } from './chart-hospital.ts'
import type { Cleanup } from '../cleanup.ts'
import type { Term } from './plain-index.ts'

export const PARTS = ['permit', 'evaluation', 'look-up', 'disclosure'] as const

export interface TimedSearch {
  readonly ms: Readonly<Record<(typeof PARTS)[number] | 'total', number>>
  /** The resource ids of the hits. */
  readonly ids: readonly string[]
}

/** The returned function takes one search at a time. */
export function searchTimer(
  searcher: stele.Client,
  urls: readonly string[],
  cleanup: Cleanup,
): (term: Term) => Promise<TimedSearch> {
  let marks: { evaluating?: number; lookingUp?: number; lookedUp?: number } = {}
  const marking: typeof fetch = async (input, init) => {
    const calls = (method: string): boolean =>
      typeof init?.body === 'string' && init.body.includes(`"${method}"`)
    const isLookUp = calls('search_lookup')
    if (calls('search_evaluate')) marks.evaluating ??= performance.now()
    if (isLookUp) marks.lookingUp ??= performance.now()
    const response = await fetch(input, init)
    if (isLookUp) marks.lookedUp = performance.now()
    return response
  }
  const transport = stele.fallback(urls.map((url) => stele.http(url, { fetch: marking })))
  cleanup.add(() => transport.close())
  const client = stele.createClient({
    transport,
    chain: searcher.chain,
    account: searcher.signer(),
  })

  return async ({ field, value }) => {
    marks = {}
    const started = performance.now()
    const { hits, failed, faults } = await stele.search(client, {
      ...ASKED,
      where: [{ [field]: value }],
    })
    const ended = performance.now()
    if (failed.length + faults.length > 0)
      throw new Error(`the search failed: ${JSON.stringify({ failed, faults })}`)
    const { evaluating, lookingUp, lookedUp } = marks
    if (evaluating === undefined || lookingUp === undefined || lookedUp === undefined)
      throw new Error('the search sent no evaluation or no look-up')
    const ms = {
      total: ended - started,
      permit: evaluating - started,
      evaluation: lookingUp - evaluating,
      'look-up': lookedUp - lookingUp,
      disclosure: ended - lookedUp,
    }
    return { ms, ids: hits.map(({ descriptor }) => String(descriptor?.id)) }
  }
}
