/** What a party saves before it tells anyone, so that its command can be repeated. */
import { existsSync, readFileSync } from 'node:fs'
import { replaceFile } from '../../../host/durable-file.ts'
import { takeLock } from '../../../host/lock.ts'
import { utf8Bytes } from '../../../primitives/bytes.ts'
import {
  array,
  fixedBytes,
  fromJson,
  optional,
  struct,
  text,
  toJson,
  u32,
  type Infer,
} from '../../../primitives/codec.ts'
import { errorCode } from '../../../primitives/error.ts'
import { genesisMember } from '../../../primitives/genesis.ts'
import { codeSchema } from './code.ts'
import { joinError } from './errors.ts'
import { offerSchema } from './messages.ts'

const schema = struct({
  code: optional(codeSchema),
  /** The chain id that this party has confirmed. */
  confirmed: optional(fixedBytes(32)),
  /** The rest is the inviter's. `terms` are the options that a repeated command must share. */
  terms: text({ max: 512 }),
  guests: array(genesisMember, { max: 64 }),
  done: array(u32, { max: 64 }),
  offer: optional(offerSchema),
})
export type Progress = Awaited<ReturnType<typeof openProgress>>
type Saved = Infer<typeof schema>
export const FRESH: Saved = {
  code: null,
  confirmed: null,
  terms: '',
  guests: [],
  done: [],
  offer: null,
}

function read(path: string): Saved {
  const content = readFileSync(path, 'utf8')
  try {
    return fromJson(schema, JSON.parse(content))
  } catch {
    throw joinError('JOIN_PROGRESS_DAMAGED', 'the file is damaged', { path })
  }
}

export async function openProgress(path: string, startOver = false) {
  const unlock = await takeLock(`${path}.lock`).catch((error: unknown) => {
    if (errorCode(error) !== 'LEDGER_LOCKED') throw error
    throw joinError('JOIN_CONFLICT', 'another `stele network` command is running on this folder')
  })
  let now = startOver || !existsSync(path) ? FRESH : read(path)
  let writing = Promise.resolve()
  const write = async (change: Partial<Saved>): Promise<void> => {
    const next = { ...now, ...change }
    await replaceFile(path, `${path}.new`, utf8Bytes(JSON.stringify(toJson(schema, next))))
    now = next
  }
  return {
    get now() {
      return now
    },
    save: (change: Partial<Saved>) => (writing = writing.then(() => write(change))),
    [Symbol.asyncDispose]: unlock,
  }
}
