/** Methods for the institutions' signed staff directories. */
import { Type, type Static } from 'typebox'
import {
  CHANGES_ACCOUNTS_MAX,
  PART_COUNT,
} from '../../primitives/staff-directory/staff-directory-parts.ts'
import { DIRECTORY_LIMITS } from '../../primitives/staff-directory/staff-directory.ts'
import type { Caller } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE } from '../samples.ts'
import {
  accountId,
  auth,
  hexUpTo,
  memberNumber,
  nullable,
  oneOf,
  record,
  timeMs,
} from '../schema.ts'
import { callerOf } from '../signed.ts'

export interface DirectoryPort {
  get(
    member: number,
  ): Promise<{ directory: string | null; parts?: { part: number; sequence: number }[] }>
  parts(member: number, parts: readonly number[]): Promise<{ items: (string | null)[] }>
  changes(member: number, accounts: readonly string[]): Promise<Static<typeof nameChanges>>
  publishPart(part: string, caller: Caller): Promise<{ copies: number }>
  publish(directory: string, caller: Caller): Promise<{ copies: number }>
}

export interface DirectoryPorts {
  readonly directory: DirectoryPort
}

const defineMethod = methodDefiner<DirectoryPorts>()

const signed = hexUpTo(DIRECTORY_LIMITS.bytesMax, 'signed staff directory')

const partNumber = Type.Integer({ minimum: 0, maximum: PART_COUNT - 1 })

const get = defineMethod({
  name: 'directory_get',
  summary: "Returns a member's signed staff directory, or null if the node has none.",
  description:
    "For any account that is not suspended. Verify the signature against the member's operator key, and each account against the ledger. The SDK's `getDirectories` does both.",
  params: { member: memberNumber, auth },
  result: record({
    directory: nullable(signed),
    parts: Type.Optional(
      Type.Array(record({ part: partNumber, sequence: Type.Integer({ minimum: 0 }) }), {
        description:
          'the parts that hold further entries and former names; absent at release 0.2.0',
      }),
    ),
  }),
  errors: ['RPC_UNAUTHENTICATED'],
  examples: [
    {
      name: 'a directory',
      params: { member: 2, auth: SAMPLE.auth },
      result: { directory: SAMPLE.bytes },
    },
  ],
  access: 'signed',
  rateClass: 'heavy',
  handle: (ports, { member }) => ports.directory.get(member),
})

const copies = record({ copies: Type.Integer({ minimum: 1, description: 'nodes that store it' }) })
const PUBLISH_ERRORS = [
  'RPC_UNAUTHENTICATED',
  'RPC_FORBIDDEN',
  'DIRECTORY_INVALID',
  'DIRECTORY_NOT_STAFF',
  'DIRECTORY_STALE',
  'DIRECTORY_TOO_FEW_COPIES',
]

const publish = defineMethod({
  name: 'directory_publish',
  summary: "Replaces the caller's staff directory with one that has a higher sequence number.",
  description:
    'For the institution that runs this node. It succeeds once a majority of the voters store the directory. Sending the same bytes again is safe.',
  params: { directory: signed, auth },
  result: copies,
  errors: PUBLISH_ERRORS,
  examples: [
    {
      name: 'stored by four nodes',
      params: { directory: SAMPLE.bytes, auth: SAMPLE.auth },
      result: { copies: 4 },
    },
  ],
  access: 'signed',
  rateClass: 'heavy',
  timeoutMs: 15_000,
  handle: (ports, { directory }, context) => ports.directory.publish(directory, callerOf(context)),
})

const parts = defineMethod({
  name: 'directory_parts',
  summary: "Returns signed parts of a member's staff directory, in the order asked for.",
  description:
    'For any account that is not suspended. An item is null if the node lacks the part. The list ends before 448 KiB, so ask again for the rest. Verify each part as for `directory_get`.',
  params: {
    member: memberNumber,
    parts: Type.Array(partNumber, { minItems: 1, maxItems: PART_COUNT }),
    auth,
  },
  result: record({ items: Type.Array(nullable(signed)) }),
  errors: ['RPC_UNAUTHENTICATED'],
  examples: [
    {
      name: 'one part',
      params: { member: 2, parts: [7], auth: SAMPLE.auth },
      result: { items: [SAMPLE.bytes] },
    },
  ],
  access: 'signed',
  rateClass: 'heavy',
  handle: (ports, { member, parts: numbers }) => ports.directory.parts(member, numbers),
})

const publishPart = defineMethod({
  name: 'directory_publishPart',
  summary: "Replaces one part of the caller's staff directory.",
  description: 'As `directory_publish`. Each part has its own sequence number.',
  params: { part: signed, auth },
  result: copies,
  errors: PUBLISH_ERRORS,
  examples: [
    {
      name: 'stored by four nodes',
      params: { part: SAMPLE.bytes, auth: SAMPLE.auth },
      result: { copies: 4 },
    },
  ],
  access: 'signed',
  rateClass: 'heavy',
  timeoutMs: 15_000,
  handle: (ports, { part }, context) => ports.directory.publishPart(part, callerOf(context)),
})

const nameChanges = record({
  sinceMs: timeMs,
  items: Type.Array(
    record({
      account: accountId,
      fromMs: timeMs,
      untilMs: timeMs,
      change: oneOf(['changed', 'deleted', 'added']),
    }),
  ),
  names: Type.Array(record({ account: accountId, name: Type.String(), untilMs: timeMs }), {
    description:
      "what this node's copy of the directory says: former names, and then the present one",
  }),
})

const changes = defineMethod({
  name: 'directory_changes',
  summary:
    'Lists the times for which a staff directory now gives other names than this node saw then.',
  description:
    "For any account that is not suspended. The node has watched the directory from `sinceMs` on. An account of zeros stands for the institution's display name. The answer has no proof, so ask every node.",
  params: {
    member: memberNumber,
    accounts: Type.Array(accountId, { minItems: 1, maxItems: CHANGES_ACCOUNTS_MAX }),
    auth,
  },
  result: nameChanges,
  errors: ['RPC_UNAUTHENTICATED'],
  examples: [
    {
      name: 'no name was rewritten',
      params: { member: 2, accounts: ['00'.repeat(32)], auth: SAMPLE.auth },
      result: { sinceMs: 1_750_000_000_000, items: [], names: [] },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: (ports, { member, accounts }) => ports.directory.changes(member, accounts),
})

export const directoryMethods = [get, publish, parts, publishPart, changes] as const
