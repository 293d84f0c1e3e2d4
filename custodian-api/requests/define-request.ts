/** What a row in the table of the custodian's requests can say. The table is in `../requests.ts`. */
import { optional, struct, type Infer, type Schema } from '../../primitives/codec.ts'

type Tags = Readonly<Record<string, Schema<unknown>>>

/** A message as it crosses the socket: a tag, and a value that fits the tag's schema. */
export type Tagged<Of> = { [Tag in keyof Of]: { kind: Tag; value: Infer<Of[Tag]> } }[keyof Of]

/** How a handler's result becomes a message, and how the client gets the result back. */
export interface Answer<Result, Message> {
  readonly tags: Tags
  wrap(result: Result): Message
  unwrap(message: Message): Result
}

/** A result under one tag. Requests that share a tag must share its schema too. */
export function tagged<Tag extends string, Result>(
  kind: Tag,
  schema: Schema<Result>,
): Answer<Result, { kind: Tag; value: Result }> {
  return { tags: { [kind]: schema }, wrap: (value) => ({ kind, value }), unwrap: (it) => it.value }
}

/** As `tagged`, for a result that may be undefined. */
export function maybe<Tag extends string, Result>(
  kind: Tag,
  schema: Schema<Result>,
): Answer<Result | undefined, { kind: Tag; value: Result | null }> {
  return {
    tags: { [kind]: optional(schema) },
    wrap: (value) => ({ kind, value: value ?? null }),
    unwrap: ({ value }) => value ?? undefined,
  }
}

/** One of several outcomes. The handler chooses the tag, and the client sees it. */
export function either<Of extends Tags>(tags: Of): Answer<Tagged<Of>, Tagged<Of>> {
  return { tags, wrap: (result) => result, unwrap: (message) => message }
}

export const empty = struct({})

/** The answer to a request that has no result. */
export const done: Answer<void, { kind: 'kept'; value: object }> = {
  tags: { kept: empty },
  wrap: () => ({ kind: 'kept', value: {} }),
  unwrap: () => undefined,
}

/**
 * What the custodian does around a handler. A row that says nothing gets the safe policy: the
 * request waits until the ledger's erasures are applied, it is refused if its account was erased,
 * and that account is backed up afterwards.
 */
export interface Policy<Request> {
  /**
   * - `storeOnly`: the request gives nothing out, so it does not wait for erasures.
   * - `immediate`: the handler runs at once. No other part of the policy applies, and backups do
   *   not pause for the request.
   */
  readonly admission?: 'storeOnly' | 'immediate'
  /** The account that the request is about. By default it is the field `subject`, if there is one. */
  readonly account?: (request: Request) => Uint8Array
  /** The request only looks something up, and reading in an outage needs it, also after a restart. */
  readonly servesOutage?: boolean
  /** The handler runs for an erased account too. */
  readonly servesErased?: boolean
  /** Whether the request may change the tag key or the patient file, which backups hold. */
  readonly needsBackup?: boolean | ((request: Request) => boolean)
  /** The request waits briefly for a running backup of the account, so that it can finish. */
  readonly yieldsToBackup?: boolean
}

/** A write asks before it plans, has its keys and labels kept, and finishes after its commit. */
export type WriteStep = 'ask' | 'keep' | 'finish'

export interface Definition<Request, Result, Message, Method, Fallback> extends Policy<Request> {
  readonly request: Schema<Request>
  readonly answer: Answer<Result, Message>
  /** Concurrent requests of one step share a call, and so wait for the slowest among them. */
  readonly step?: WriteStep
  /** How long the client waits for the answer. The default is ten seconds. */
  readonly timeoutMs?: number | ((request: Request) => number)
  /**
   * The client gets a method with the row's name, which takes the request and returns the result.
   * A function here builds the request from other arguments. With `custom`, no method is derived.
   */
  readonly method?: Method
  /** The result if the custodian is too old to know the request. Without it, the call throws. */
  readonly ifUnknown?: () => Fallback
}

/** Returns the row unchanged. It infers the types that the method and the handler get. */
export function defineRequest<
  Request,
  Result,
  Message,
  Method extends 'custom' | ((...args: never[]) => Request) = (request: Request) => Request,
  Fallback extends Result | undefined = never,
>(
  row: Definition<Request, Result, Message, Method, Fallback>,
): Definition<Request, Result, Message, Method, Fallback> {
  return row
}
