/** Gives the client a method for each row in the table of requests that is not marked `custom`. */
import { invariant } from '../primitives/assert.ts'
import { isUnknownRequest, ROWS, type DoorAnswer, type DoorRequest } from './wire.ts'
import type { RequestName, RequestResult, Requests, RequestValue } from './wire.ts'

/** Sends one request, and throws if it is refused. `timeoutMs` replaces the timeout of its row. */
export type Send = (request: DoorRequest, timeoutMs?: number) => Promise<DoorAnswer>

/** The handler's result, or undefined if that is what the row's `ifUnknown` gives. */
type Returned<Name extends RequestName> = Promise<
  RequestResult<Name> | Extract<ReturnType<NonNullable<Requests[Name]['ifUnknown']>>, undefined>
>
type MethodOf<Name extends RequestName> = NonNullable<Requests[Name]['method']>
type ArgumentsOf<Method> = Method extends (...args: infer Arguments) => unknown ? Arguments : never
type Methods = {
  [Name in keyof Requests as MethodOf<Name> extends 'custom' ? never : Name]: (
    ...args: ArgumentsOf<MethodOf<Name>>
  ) => Returned<Name>
}

/** A custodian that did not know a request may have been upgraded after this long. */
const UNKNOWN_MS = 60_000

export class Requester {
  readonly #unknownUntilMs = new Map<RequestName, number>()
  readonly #send: Send

  constructor(send: Send) {
    this.#send = send
    for (const name of Object.keys(ROWS) as RequestName[]) {
      const { method = (request: unknown) => request } = ROWS[name]
      if (method === 'custom') continue
      Reflect.set(this, name, async (...args: unknown[]) =>
        this.ask(name, method(...args) as RequestValue<RequestName>),
      )
    }
  }

  /** As `ask`, for what every write sends. An older custodian is spared most of the attempts. */
  protected async askIfKnown<Name extends 'round' | 'keepOpenPack' | 'keepWrite'>(
    kind: Name,
    value: RequestValue<Name>,
    timeoutMs?: number,
  ): Promise<RequestResult<Name> | undefined> {
    if (performance.now() < (this.#unknownUntilMs.get(kind) ?? 0)) return undefined
    const result = await this.ask(kind, value, timeoutMs)
    if (result === undefined) this.#unknownUntilMs.set(kind, performance.now() + UNKNOWN_MS)
    return result
  }

  /** Sends a request by its name, and returns its handler's result. */
  protected ask<Name extends RequestName>(
    kind: Name,
    value: RequestValue<Name>,
    timeoutMs?: number,
  ): Returned<Name>
  protected async ask(kind: RequestName, value: unknown, timeoutMs?: number): Promise<unknown> {
    const { answer, ifUnknown } = ROWS[kind]
    try {
      const message = await this.#send({ kind, value } as DoorRequest, timeoutMs)
      invariant(message.kind in answer.tags, 'the response fits the request')
      return answer.unwrap(message)
    } catch (error) {
      if (ifUnknown === undefined || !isUnknownRequest(error)) throw error
      return ifUnknown()
    }
  }
}

/** `Requester`, with the types of the methods that its constructor adds. */
export const DerivedMethods = Requester as new (send: Send) => Requester & Methods
