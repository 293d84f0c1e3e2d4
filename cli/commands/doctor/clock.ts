/** Compares this machine's clock with the other members'. */
import { tlsFromEnvironment } from '../../../institution/core/node-transports.ts'
import { connectionOptions } from '../../../host/node-access.ts'
import { CLOCK_OFFSET_MS_MAX } from '../../../rpc/readiness.ts'
import { ASK_MS, attempt } from './ask.ts'
import { findingsOf, type Finding } from './finding.ts'
import type { Site } from './site.ts'

/** Beyond this a node does not lead. */
const LEADING_MS_MAX = 500
const FIX = 'Fix NTP on this machine; `timedatectl` shows whether it is synchronized.'
const found = findingsOf('clock')

const describe = (offsetMs: number, whose: string): string =>
  `${(Math.abs(offsetMs) / 1000).toFixed(1)} s ${offsetMs < 0 ? 'behind' : 'ahead of'} ${whose}`

/** The least that this clock can be ahead of a node's, whose `Date` header has whole seconds. */
async function offsetFrom(url: string, { custodian }: Site): Promise<number> {
  const { fetch } = connectionOptions(custodian?.rpcTls ?? tlsFromEnvironment())
  const before = Date.now()
  const signal = AbortSignal.timeout(ASK_MS)
  const { headers } = await fetch(url, { method: 'HEAD', redirect: 'manual', signal })
  const theirs = Date.parse(headers.get('date') ?? '')
  if (Number.isNaN(theirs)) throw new Error('no Date header')
  return Math.max(0, before - theirs - 1000) + Math.min(0, Date.now() - theirs)
}

/** A running node that hears a majority knows best. Otherwise other nodes are asked over HTTP. */
export async function checkClock(
  site: Site,
  metrics: ReadonlyMap<string, number> | undefined,
  given: readonly string[],
): Promise<Finding> {
  const [offset, reachable = 0, voters = 0] = [
    'clock_offset_seconds',
    'raft_voters_reachable',
    'raft_voters',
  ].map((name) => metrics?.get(name))
  if (offset !== undefined && reachable > 1 && 2 * reachable > voters) {
    const size = Math.abs(1000 * offset)
    const text = describe(1000 * offset, "the members' median")
    if (size <= LEADING_MS_MAX) return found.ok(text)
    return (size > CLOCK_OFFSET_MS_MAX ? found.fail : found.warn)(text, FIX)
  }
  const { node, custodian, gateway } = site
  const others = gateway?.institutions.filter(({ member }) => member !== custodian?.member) ?? []
  const own = node === undefined && custodian !== undefined ? [custodian.rpc] : []
  const urls = new Set([...given, ...own, ...others.map((each) => each.node)])
  const answers = await Promise.all([...urls].map((url) => attempt(() => offsetFrom(url, site))))
  const offsets = answers.flatMap(({ value }) => value ?? [])
  if (offsets.length === 0) {
    const next = "Give the URLs of other members' nodes with --rpc."
    return found.skipped('no other clock could be compared', next)
  }
  const off = offsets.filter((each) => Math.abs(each) > CLOCK_OFFSET_MS_MAX)
  const share = (count: number): string => `${count} of ${offsets.length} other nodes`
  if (2 * off.length <= offsets.length)
    return found.ok(
      `within ${CLOCK_OFFSET_MS_MAX / 1000} s of ${share(offsets.length - off.length)}`,
    )
  const text = describe(off[0]!, share(off.length))
  if (off.length > 1) return found.fail(text, FIX)
  return found.warn(text, 'Either clock may be wrong. Check NTP, or give a second node with --rpc.')
}
