/** Reads and changes the file of saved contexts (docs/reference/contexts.md). It holds paths, no secrets. */
import { existsSync, mkdirSync, realpathSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, isAbsolute, join, resolve } from 'node:path'
import { replaceFile } from '../../../host/durable-file.ts'
import { takeLock } from '../../../host/lock.ts'
import { readTextFile } from '../../../host/text.ts'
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
} from '../../../primitives/codec.ts'
import type { Infer } from '../../../primitives/codec.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { retry } from '../../../primitives/async/retry.ts'

export const CONTEXTS_VARIABLE = 'STELE_CONTEXTS'
export const NAME_PATTERN = /^[a-z0-9][a-z0-9._-]{0,63}$/

const LOCK_WAIT_MS = 10_000
const LOCK_POLL_MS = 20

const name = text({ max: 64, pattern: NAME_PATTERN })
const location = text({ max: 4096 })
const many = { max: 1024 }

const personSchema = struct({
  name,
  fullName: optional(text({ max: 256 })),
  wallet: location,
  passphraseFile: optional(location),
  accounts: array(struct({ member: u32, account: fixedBytes(32) }), many),
})

const contextSchema = struct({
  name,
  chain: fixedBytes(32),
  rpc: array(location, { ...many, min: 1 }),
  genesis: location,
  /** The person and the institution that act when a command has no `--as`. */
  person: optional(name),
  institution: optional(name),
  people: array(personSchema, many),
  institutions: array(struct({ name, config: location }), many),
})

const fileSchema = struct({ current: optional(name), contexts: array(contextSchema, many) })

export type Context = Infer<typeof contextSchema>
export type ContextPerson = Infer<typeof personSchema>
export type SavedContexts = Infer<typeof fileSchema>

export function contextsPath(env: NodeJS.ProcessEnv = process.env): string {
  const named = env[CONTEXTS_VARIABLE]
  if (named) return resolve(named)
  const base = env['XDG_CONFIG_HOME'] ?? ''
  return join(isAbsolute(base) ? base : join(homedir(), '.config'), 'stele', 'contexts.json')
}

/** A missing or empty file holds no contexts. Throws `CONTEXT_FILE_INVALID`. */
export function readContexts(path = contextsPath()): SavedContexts {
  try {
    const json = existsSync(path) ? readTextFile(path) : ''
    if (json.trim() === '') return { current: null, contexts: [] }
    return fromJson(fileSchema, JSON.parse(json))
  } catch (cause) {
    const fault = cause instanceof SteleError ? cause.details : {}
    throw new SteleError({
      code: 'CONTEXT_FILE_INVALID',
      message: 'the file of saved contexts cannot be read',
      details: { file: path, reason: errorCode(cause) ?? 'not JSON', ...fault },
      cause,
    })
  }
}

/** The context with this name or, without a name, the current one if there is one. */
export function findContext(saved: SavedContexts, named?: string): Context | undefined {
  const found = saved.contexts.find((context) => context.name === (named ?? saved.current))
  if (found !== undefined || named === undefined) return found
  throw new SteleError({
    code: 'USAGE_CONTEXT',
    message: `there is no context named "${named}"`,
    details: { saved: saved.contexts.map((context) => context.name) },
  })
}

/** Finds a person or institution by name, or throws `USAGE_CONTEXT`. Undefined without a name. */
export function actorOf<T extends { readonly name: string }>(
  actors: readonly T[],
  name: string | null,
  context: Context,
  kind: string,
): T | undefined {
  const found = actors.find((each) => each.name === name?.toLowerCase())
  if (found !== undefined || name === null) return found
  throw new SteleError({
    code: 'USAGE_CONTEXT',
    message: `the context "${context.name}" has no ${kind} named "${name}"`,
    details: { choices: actors.map((each) => each.name) },
  })
}

/** Replaces the item with the same name, or appends the item. */
export function withNamed<T extends { readonly name: string }>(list: readonly T[], item: T): T[] {
  const at = list.findIndex((each) => each.name === item.name)
  return at === -1 ? [...list, item] : list.with(at, item)
}

/** Changes the file under a lock, so that commands running at the same time lose nothing. */
export async function changeContexts(
  change: (saved: SavedContexts) => SavedContexts,
  named = contextsPath(),
): Promise<void> {
  mkdirSync(dirname(named), { recursive: true, mode: 0o700 })
  // A link, as into a repository of dotfiles, must stay a link.
  const path = existsSync(named) ? realpathSync(named) : named
  const unlock = await lock(`${path}.lock`)
  try {
    const json = JSON.stringify(toJson(fileSchema, change(readContexts(path))), null, 2)
    await replaceFile(path, `${path}.new`, utf8Bytes(`${json}\n`))
  } finally {
    await unlock()
  }
}

function lock(path: string): Promise<() => Promise<void>> {
  const deadline = performance.now() + LOCK_WAIT_MS
  return retry(() => takeLock(path), {
    when: (error) => errorCode(error) === 'LEDGER_LOCKED' && performance.now() <= deadline,
    pauseMs: LOCK_POLL_MS,
  })
}
