/**
 * Holds back all e-mail after the SMTP server has failed as a whole (RFC 5321, section 4.5.4.1).
 *
 * A directory locks an account after a few refused sign-ins. So their count is stored, and neither
 * a restart nor an outage in between resets it (ADR 0192).
 */
import { readFileSync, statSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import type { MailFailure } from '../../client/portal/mail-terms.ts'
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { hmacSha256 } from '../../primitives/hmac.ts'
import { mailSecretFile } from '../config/mail.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import type { Store } from '../core/store.ts'
import { once } from '../rollback/once.ts'
import { backoffMs, type SmtpFailure } from './failure.ts'

const MINUTE_MS = 60_000
const KEY = 'refused sign-ins'

export const SERVER_PAUSES = {
  outage: { firstMs: 2_000, factor: 2, maxMs: 30_000 },
  /** After a 5xx reply to the connection, the greeting or the sender. */
  refusal: { firstMs: MINUTE_MS, factor: 4, maxMs: 60 * MINUTE_MS },
  /** This allows four sign-ins in the first hour, and nine in the first day. */
  signIn: { firstMs: MINUTE_MS, factor: 4, maxMs: 360 * MINUTE_MS },
}

interface Pause {
  readonly kind: keyof typeof SERVER_PAUSES
  /** The number of failures of this kind in a row. */
  readonly failures: number
  readonly failedMs: number
}

interface RefusedSignIns extends Pause {
  readonly failure: MailFailure
  /** A keyed hash of the settings and the secret that were refused last. */
  readonly fingerprint: string
}

interface Credentials {
  readonly fingerprint: string
  readonly modifiedMs?: number
}

export class ServerPause {
  readonly #context: GatewayContext
  #signIns: RefusedSignIns | undefined
  /** Set while the latest session failed for another fault of the server. A restart ends it. */
  #other: Pause | undefined
  #lastFailure: MailFailure | undefined
  /** The credentials of the latest session. */
  #tried: Credentials | undefined

  readonly #load = once(async (): Promise<void> => {
    if (this.#context.config.mail === undefined) return
    const onDamaged = (): void => this.#context.logger.error({}, 'the e-mail pause is damaged')
    const store = await this.#store()
    for await (const [, signIns] of store.entries(onDamaged)) this.#signIns = signIns
    this.#lastFailure = this.#signIns?.failure
    // The file's time is not stored, as systemd and Kubernetes may write the file at each start.
    if (this.#signIns !== undefined)
      this.#tried = { ...this.#readCredentials(), fingerprint: this.#signIns.fingerprint }
  })

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Returns the time for which the server must still be left alone, or 0. */
  async remainingMs(): Promise<number> {
    await this.#load()
    const remainingMs = timeLeftMs(this.#other ?? this.#signIns)
    if (remainingMs === 0) return 0
    // The operator gets one attempt at once by changing the settings or touching the secret's file.
    return isDeepStrictEqual(this.#readCredentials(), this.#tried) ? remainingMs : 0
  }

  /** Returns the failure of the latest session, unless that succeeded. */
  async lastFailure(): Promise<MailFailure | undefined> {
    await this.#load()
    return this.#lastFailure
  }

  /**
   * Runs one SMTP session, and starts, lengthens or ends the pause by its outcome. A session for
   * news must not hold back a warning, so it causes a pause only by a refused sign-in.
   */
  async track(
    session: () => Promise<SmtpFailure | undefined>,
    { isNews = false } = {},
  ): Promise<SmtpFailure | undefined> {
    await this.#load()
    // They are read first, so that a secret which is corrected during the session ends the pause.
    const credentials = this.#readCredentials()
    const failure = await session()
    this.#tried = credentials
    this.#lastFailure = failure && { cause: failure.cause, reason: failure.reason }
    if (failure?.of !== 'destination') await this.#end()
    else if (failure.cause === 'signIn' || failure.cause === 'tokenRefused')
      await this.#countRefusedSignIn(failure, credentials)
    else if (!isNews)
      this.#other = lengthen(this.#other, failure.isPermanent ? 'refusal' : 'outage')
    return failure
  }

  async #countRefusedSignIn(
    { cause, reason }: SmtpFailure,
    { fingerprint }: Credentials,
  ): Promise<void> {
    const pause = lengthen(this.#signIns, 'signIn')
    const signIns = { ...pause, failure: { cause, reason }, fingerprint }
    this.#signIns = signIns
    this.#other = undefined
    const store = await this.#store()
    await store.put(KEY, signIns)
  }

  async #end(): Promise<void> {
    this.#other = undefined
    if (this.#signIns === undefined) return
    this.#signIns = undefined
    const store = await this.#store()
    await store.delete(KEY)
  }

  #readCredentials(): Credentials {
    const { mail, file } = this.#context.config
    const secretFile = mail && mailSecretFile(mail)
    if (secretFile === undefined) return { fingerprint: '' }
    try {
      const text = JSON.stringify([mail, readFileSync(file(secretFile), 'hex')])
      const hash = hmacSha256(this.#context.secret('mail credentials'), utf8Bytes(text))
      return { fingerprint: toHex(hash), modifiedMs: statSync(file(secretFile)).mtimeMs }
    } catch (error) {
      // The next session reports the unreadable file, and does not reach the server.
      return { fingerprint: errorCode(error) ?? '' }
    }
  }

  #store(): Promise<Store<RefusedSignIns>> {
    return this.#context.store<RefusedSignIns>('mail-pause', NO_PATIENTS)
  }
}

/** Counts one more failure. A failure of another kind starts a new count. */
function lengthen(before: Pause | undefined, kind: Pause['kind']): Pause {
  const failures = before?.kind === kind ? before.failures + 1 : 1
  return { kind, failures, failedMs: Date.now() }
}

function timeLeftMs(pause: Pause | undefined): number {
  if (pause === undefined) return 0
  // A failure that a wrong clock dated far ahead must not stop e-mail until that date.
  const elapsedMs = Math.abs(Date.now() - pause.failedMs)
  return Math.max(backoffMs(SERVER_PAUSES[pause.kind], pause.failures) - elapsedMs, 0)
}
