/** Methods by which a reader asks the keeper of a chart to propose records, and the keeper answers. */
import { Type } from 'typebox'
import { PAGE_LIMITS } from '../../primitives/calls/charts/chart-requests.ts'
import type { Caller } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE } from '../samples.ts'
import { auth, hash, hexUpTo, record, recordId } from '../schema.ts'
import { keeperAnswer, keeperQuestions, keeperTaken, keeperVerdicts } from '../shapes/keeper.ts'
import type { KeeperAnswer, KeeperQuestions } from '../shapes/keeper.ts'
import type { KeeperTaken, KeeperVerdicts } from '../shapes/keeper.ts'
import { callerOf } from '../signed.ts'

const WAIT_MS_MAX = 25_000

export interface VerdictsQuery {
  readonly question: string
  readonly revision: number
  readonly entries: readonly { readonly record: string; readonly version: number }[]
}

export interface KeeperPort {
  ask(question: string, caller: Caller): Promise<KeeperAnswer>
  questions(waitMs: number, caller: Caller, signal: AbortSignal): Promise<KeeperQuestions>
  judge(query: VerdictsQuery, caller: Caller): Promise<KeeperVerdicts>
  answer(answer: string, caller: Caller): Promise<KeeperTaken>
}

export interface KeeperPorts {
  readonly keeper: KeeperPort
}

const defineMethod = methodDefiner<KeeperPorts>()

const ask = defineMethod({
  name: 'keeper_ask',
  summary: 'Asks the keeper of a chart which of its records fit a sealed question.',
  description:
    'For the reader who signed the question, which names her final permit to read bodies of that ' +
    'chart. The node relays it, and waits up to three seconds, or 22 for a repeated question. ' +
    "The keeper's node checks the permit as a holder of key shares does, and limits each " +
    "reader's questions.",
  params: { question: hexUpTo(33 * 1024, 'the signed and sealed question'), auth },
  result: keeperAnswer,
  errors: ['RPC_UNAUTHENTICATED', 'RELEASE_REFUSED'],
  examples: [
    {
      name: 'the custodian is away',
      params: { question: SAMPLE.bytes, auth: SAMPLE.auth },
      result: { answer: null },
    },
  ],
  access: 'signed',
  rateClass: 'heavy',
  timeoutMs: WAIT_MS_MAX,
  handle: (ports, { question }, context) => ports.keeper.ask(question, callerOf(context)),
})

const questions = defineMethod({
  name: 'keeper_questions',
  summary: "Waits for readers' questions about the charts that the institution keeps.",
  description:
    "For the node's own institution. Each question is listed once. If there is none, the call waits up to `waitMs`.",
  params: { auth, waitMs: Type.Optional(Type.Integer({ minimum: 0, maximum: WAIT_MS_MAX })) },
  result: keeperQuestions,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN'],
  examples: [{ name: 'none', params: { auth: SAMPLE.auth }, result: { items: [] } }],
  access: 'signed',
  rateClass: 'read',
  timeoutMs: WAIT_MS_MAX + 5_000,
  handle: (ports, { waitMs = 0 }, context) =>
    ports.keeper.questions(waitMs, callerOf(context), context.signal),
})

const judge = defineMethod({
  name: 'keeper_judge',
  summary: 'Tells which versions the reader of a waiting question may open.',
  description:
    "For the node's own institution. The node judges at its newest block, with the purpose and " +
    "capacity of the question's permit. If `alike` is null, each entry needs its own verdict. If " +
    'its `tags` are null, no open entry can stand for another.',
  params: {
    question: hash('the id of the question'),
    revision: Type.Integer({ minimum: 0, description: "of the caller's copy of the chart's log" }),
    entries: Type.Array(record({ record: recordId, version: Type.Integer({ minimum: 1 }) }), {
      maxItems: PAGE_LIMITS.entriesMax,
    }),
    auth,
  },
  result: keeperVerdicts,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', 'RELEASE_REFUSED'],
  examples: [
    {
      name: 'one permitted record',
      params: {
        question: SAMPLE.hash,
        revision: 12,
        entries: [{ record: SAMPLE.record, version: 1 }],
        auth: SAMPLE.auth,
      },
      result: { open: [true], alike: { tags: [], needsFlag: false, changed: [] } },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: (ports, params, context) => ports.keeper.judge(params, callerOf(context)),
})

const answer = defineMethod({
  name: 'keeper_answer',
  summary: "Answers a reader's question.",
  description: "For the node's own institution.",
  params: { answer: hexUpTo(257 * 1024, 'the signed and sealed answer'), auth },
  result: keeperTaken,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN'],
  examples: [
    {
      name: 'in time',
      params: { answer: SAMPLE.bytes, auth: SAMPLE.auth },
      result: { taken: true },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  handle: (ports, params, context) => ports.keeper.answer(params.answer, callerOf(context)),
})

export const keeperMethods = [ask, questions, judge, answer] as const
