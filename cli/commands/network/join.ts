/** `stele network join`: hands in this institution's card, checks the offer, and completes the folder. */
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { isDeepStrictEqual } from 'node:util'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { errorCode } from '../../../primitives/error.ts'
import { chainIdOf, checkGenesis, type GenesisMember } from '../../../primitives/genesis.ts'
import { sleep } from '../../../primitives/async/retry.ts'
import { networkFingerprint } from '../../support/fingerprint.ts'
import { composeGenesis } from '../../support/member-file.ts'
import { plain, say } from '../../support/output.ts'
import { ask, dial, listen } from './channel.ts'
import { hasExpired, type Code } from './code.ts'
import { joinError } from './errors.ts'
import {
  isSameCard,
  numbersOf,
  replySchema,
  requestSchema,
  type Offer,
  type Reply,
  type Request,
} from './messages.ts'
import { openParty, type Party, type PartyOptions } from './party.ts'
import { FRESH, openProgress, type Progress } from './progress.ts'
import { cardFingerprint, report, review, status } from './review.ts'

const PATIENCE_MS = 600_000
const FAREWELL_MS = 3000
const CLOCKS_DIFFER_MS = 60_000

/** Throws unless the offer is what a person who reads the list of members would take it for. */
export function checkOffer(
  { genesis, roster }: Offer,
  card: GenesisMember,
  isFounding: boolean,
): void {
  const refuse = (message: string): Error => joinError('JOIN_MISMATCH', message)
  checkGenesis(genesis)
  if (isFounding !== (roster === null)) throw refuse('the offer does not fit the code')
  if (!isFounding) return
  const { network, timeMs, members } = genesis
  if (!members.some((each) => isSameCard(each, card)))
    throw refuse("the genesis file lacks this institution's keys, name or address")
  if (timeMs > Date.now() + CLOCKS_DIFFER_MS)
    throw refuse('the genesis file is dated in the future; check both clocks')
  if (
    !equalBytes(
      composeGenesis(network, 'production', Number(timeMs), members).chain,
      chainIdOf(genesis),
    )
  )
    throw refuse(
      'the genesis file has unusual parameters; all founders need the same version of Stele',
    )
}

/** Takes the inviter's next call. */
async function accept(address: string): Promise<Socket> {
  const server = await listen(address, () => server.close())
  try {
    return (await once(server, 'connection', { signal: AbortSignal.timeout(5000) }))[0] as Socket
  } finally {
    server.close()
  }
}

async function send(
  code: Code,
  party: Party,
  request: Request,
  patienceMs: number,
): Promise<Reply> {
  for (const deadline = Date.now() + patienceMs; ; await sleep(500)) {
    try {
      const socket = await (code.isFounding ? dial(code) : accept(party.address))
      return decode(
        replySchema,
        await ask(socket, code, party.signer, encode(requestSchema, request)),
      )
    } catch (error) {
      const reason = errorCode(error)
      if (reason === undefined || /^(?:JOIN_MISMATCH|JOIN_PORT_BUSY|CODEC_)/.test(reason))
        throw error
      if (/ALERT_(?:ILLEGAL_PARAMETER|DECRYPT_ERROR)/.test(reason))
        throw joinError('JOIN_REFUSED', 'the inviter has replaced this code; ask for the new one')
      const place = `${code.host}:${code.port}`
      const message = code.isFounding
        ? `the founder does not answer at ${place} (${reason})`
        : `the inviter has not called; it dials ${place}, and this institution is at ${party.address}`
      if (Date.now() > deadline) throw joinError('JOIN_UNREACHABLE', message)
      if (!request.isDone) status(`${message}; still trying`)
    }
  }
}

/** Returns the card under which this institution was admitted. */
async function negotiate(
  code: Code,
  party: Party,
  progress: Progress,
  options: PartyOptions,
): Promise<GenesisMember> {
  let card = party.card(party.numbers ?? { member: 0, node: 0 })
  // Not taken from the saved progress: a repeated command shows the fingerprint again.
  let confirmed: Uint8Array | null = null
  for (; ; await sleep(300)) {
    const { kind, value }: Reply = await send(
      code,
      party,
      { card, confirmed, isDone: false },
      PATIENCE_MS,
    )
    if (kind === 'refused') throw joinError('JOIN_REFUSED', plain(value))
    if (kind === 'numbers') {
      if (party.numbers !== undefined || confirmed !== null)
        throw joinError(
          'JOIN_CONFLICT',
          'this folder has other numbers than the network offers; set up a new folder',
          value,
        )
      card = party.card(value)
      continue
    }
    if (!isDeepStrictEqual(progress.now.code, code)) await progress.save({ ...FRESH, code })
    if (kind === 'waiting') {
      status(value)
      continue
    }
    checkOffer(value, card, code.isFounding)
    const chain = chainIdOf(value.genesis)
    if (!equalBytes(party.chain ?? progress.now.confirmed ?? chain, chain))
      throw joinError('JOIN_CONFLICT', 'this institution has confirmed another genesis file')
    if (confirmed === null) {
      await review(value, card, options)
      await progress.save({ confirmed: (confirmed = chain) })
    } else if (kind === 'agreed') {
      await party.complete(value, numbersOf(card))
      await progress.save({ done: [card.member] })
      return card
    }
  }
}

export async function join(code: Code, options: PartyOptions): Promise<void> {
  const party = await openParty(options)
  await using progress = await openProgress(party.progressPath, options.startOver)
  const isRepeat = isDeepStrictEqual(progress.now.code, code)
  if (isRepeat && progress.now.terms !== '')
    throw joinError('JOIN_CONFLICT', 'this folder made the code; it runs `stele network found`')
  if (!isRepeat && hasExpired(code)) throw joinError('JOIN_CODE_EXPIRED', 'the code has expired')
  // A newcomer whose proposal did not pass may be invited again.
  if (!isRepeat && party.chain !== undefined && code.isFounding)
    throw joinError('JOIN_CONFLICT', 'this folder already belongs to a network')
  if (!isRepeat && party.chain === undefined && progress.now.confirmed !== null)
    throw joinError('JOIN_CONFLICT', 'this institution has confirmed a network under another code')
  const finished = isRepeat && progress.now.done.length > 0 ? party.numbers : undefined
  const card =
    finished === undefined ? await negotiate(code, party, progress, options) : party.card(finished)
  const { confirmed } = progress.now
  await send(code, party, { card, confirmed, isDone: true }, FAREWELL_MS).catch(() =>
    say('note: the inviter no longer answers. If it still waits for you, repeat this command.'),
  )
  report(options, 'done', { ...numbersOf(card), chain: toHex(confirmed!) })
  say(
    code.isFounding
      ? 'The network is founded.'
      : `The members vote now. Have each voter confirm both of these: --fingerprint ${cardFingerprint(card)} --network ${networkFingerprint(confirmed!)}`,
  )
  say('Take the offline folder off this machine, then start with `stele run`.')
}
