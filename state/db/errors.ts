import { SteleError, errorCode } from '../../primitives/error.ts'

/** Codes of the world state and its database: what each means and what to do next. Never reused for another meaning. */
export const WORLD_ERRORS = {
  STATE_LOCKED: 'another process uses this data directory; stop it or choose another directory',
  STATE_OPEN_FAILED: 'the state database cannot be opened; check its path, owner, permissions and free space; if that does not help, delete the state folder and the node rebuilds it from the ledger',
  STATE_MISSING: 'the folder has a ledger but no state; start and stop the node once to rebuild it; if the folder is a backup, never start a node on it and use a stopped node\'s folder instead',
  STATE_CLOSED: 'the state was used after it was closed',
  STATE_DAMAGED: 'the stored state is damaged at the key or tree path in the details; delete the state folder and the node rebuilds it from the ledger',
  STATE_READ_FAILED: 'the state database cannot be read; check the disk, then restart the node',
  STATE_VIEW_CLOSED: 'a database view was used after it was closed; open a new one, or keep it open with `WorldState.read`',
  STATE_WRITE_FAILED: 'a write to the state database failed, so the node stops; free space and restart it',
  STATE_WRONG_CHAIN: 'this data directory belongs to another chain; check `dataDir` and `genesis`',
  STATE_VERSION_UNSUPPORTED: 'another version of Stele wrote this state; start that version, or delete the state folder and the node rebuilds it from the ledger',
  STATE_LAYER_STALE: 'a speculative layer was used after a competing layer became durable or after it was dropped',
  STATE_LIMIT: 'a state key or value exceeds its size limit',
  STATE_CURSOR_INVALID: 'the page cursor does not belong to this query; start again without a cursor',
} as const

export type WorldErrorCode = keyof typeof WORLD_ERRORS

/** An error of this folder's world state with the text of the table above; `details` name key, path or height. */
export function worldError(code: WorldErrorCode, details: Readonly<Record<string, unknown>> = {}, cause?: unknown): SteleError {
  return new SteleError({ code, message: WORLD_ERRORS[code], details, cause })
}

/**
 * Whether building the state anew mends it. LevelDB tells damage in its own files as failures to open. Those that rebuilding cannot mend carry the system's code: no permission, no room.
 */
export function isDamage(error: unknown): boolean {
  const code = errorCode(error)
  if (code === 'STATE_DAMAGED' || code === 'STATE_READ_FAILED' || code?.startsWith('CODEC_') === true) return true
  if (code !== 'STATE_OPEN_FAILED' || !(error instanceof SteleError)) return false
  const cause = error.cause instanceof Error ? error.cause.cause : undefined
  return !/permission denied|no space|too many open|read-only/i.test(cause instanceof Error ? cause.message : '')
}
