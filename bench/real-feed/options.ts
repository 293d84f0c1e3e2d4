/** The flags of `npm run bench -- --only pace` and `--only endurance`. */
import type { startChild } from '../../cli/devnet/children.ts'

export const REAL_FEED_FLAGS = {
  messages: { type: 'string' },
  interval: { type: 'string' },
  members: { type: 'string' },
  delivery: { type: 'string' },
} as const

export const REAL_FEED_USAGE = `With --only pace or --only endurance, which take --checkout too:
  --messages N     the messages that follow the admissions (default: 400, and 50000 for endurance)
  --patients N     the patients, who take turns (default: 10, and 1000 for endurance)
  --members A,B    the sizes of the consortium, from 4 (default: 4,10, and 4 for endurance)
  --delivery A,B   queued, direct or both (default: both, and queued for endurance)
  --interval MS    with pace: the time from one message to the next (default: 2000)`

/** Whether the gateway acknowledges a message once it is queued, or once it is in the chart. */
const DELIVERIES = ['queued', 'direct'] as const
export type Delivery = (typeof DELIVERIES)[number]

/** With fewer, no member may be away, and the endurance run needs a node that prunes. */
const MEMBERS_MIN = 4
/** The endurance run reports each of this many equal periods. */
export const PERIODS = 5

const DEFAULTS = {
  pace: { messages: '400', patients: '10', members: '4,10', delivery: 'queued,direct' },
  endurance: { messages: '50000', patients: '1000', members: '4', delivery: 'queued' },
} as const
const QUICK_DEFAULTS = {
  pace: { messages: '33', patients: '1', members: '4', delivery: 'direct' },
  endurance: { messages: '10', patients: '2', members: '4', delivery: 'queued' },
} as const

export interface RealFeedOptions {
  readonly messages: number
  readonly patients: number
  readonly intervalMs: number
  readonly memberCounts: readonly number[]
  readonly deliveries: readonly Delivery[]
  readonly quick: boolean
  /** Starts each service, in place of `startChild`. A test runs several in one process. */
  readonly launch?: typeof startChild
}

type Flags = { readonly [Flag in keyof typeof REAL_FEED_FLAGS | 'patients']?: string | undefined }

/** Throws a `RangeError` that names the flag. */
export function readRealFeedOptions(
  name: keyof typeof DEFAULTS,
  flags: Flags,
  quick: boolean,
): RealFeedOptions {
  const defaults = (quick ? QUICK_DEFAULTS : DEFAULTS)[name]
  const members = (flags.members ?? defaults.members).split(',')
  return {
    messages: wholeNumber('messages', flags.messages ?? defaults.messages, PERIODS),
    patients: wholeNumber('patients', flags.patients ?? defaults.patients, 1),
    intervalMs: wholeNumber('interval', flags.interval ?? (quick ? '100' : '2000'), 1),
    memberCounts: members.map((text) => wholeNumber('members', text, MEMBERS_MIN)),
    deliveries: (flags.delivery ?? defaults.delivery).split(',').map(parseDelivery),
    quick,
  }
}

function wholeNumber(flag: string, text: string, least: number): number {
  const value = Number(text)
  if (Number.isInteger(value) && value >= least) return value
  throw new RangeError(`--${flag} ${text}: must be a whole number from ${least}`)
}

function parseDelivery(text: string): Delivery {
  const delivery = DELIVERIES.find((each) => each === text)
  if (delivery !== undefined) return delivery
  throw new RangeError(`--delivery ${text}: must be one of ${DELIVERIES.join(', ')}`)
}
