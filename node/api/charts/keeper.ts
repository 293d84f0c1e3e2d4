/** The `keeper` methods. */
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { signedAnswer, signedQuestion } from '../../../privacy/keeper-messages.ts'
import type { KeeperPort } from '../../../rpc/methods/keeper.ts'
import type { Caller } from '../../../rpc/ports.ts'
import { releaseRefused } from '../../charts/permits.ts'
import type { QuestionRelay } from '../../charts/questions/question-relay.ts'

export function nodeKeeper(relay: QuestionRelay): KeeperPort {
  const { desk } = relay
  function requireOwnInstitution({ kind, member }: Caller): void {
    if (kind === 'institution' && member === desk.member) return
    const message = "only the institution that runs this node may answer readers' questions at it"
    throw new SteleError({ code: 'RPC_FORBIDDEN', message })
  }
  return {
    async ask(hex, caller) {
      const question = decode(signedQuestion, fromHex(hex))
      const { reader, permit } = question.body
      if (toHex(reader) !== caller.account) throw releaseRefused(permit, 'RELEASE_NO_PERMIT')
      const answer = await relay.ask(question)
      return { answer: answer && toHex(encode(signedAnswer, answer)) }
    },
    async questions(waitMs, caller, signal) {
      requireOwnInstitution(caller)
      const items = (await desk.next(waitMs, signal)).map((each) => ({
        ...each,
        question: toHex(encode(signedQuestion, each.question)),
      }))
      return { items }
    },
    async judge({ question, revision, entries }, caller) {
      requireOwnInstitution(caller)
      const versions = entries.map(({ record, version }) => ({ record: fromHex(record), version }))
      return desk.judge(fromHex(question), { revision, entries: versions })
    },
    async answer(hex, caller) {
      requireOwnInstitution(caller)
      return { taken: desk.answer(decode(signedAnswer, fromHex(hex))) }
    },
  }
}
