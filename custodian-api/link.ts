/** Carries requests to the custodian that responds, and tells a slow call from a frozen process. */
import http from 'node:http'
import https from 'node:https'
import { createSecureContext, type SecureContext } from 'node:tls'
import { onReload } from '../host/reload.ts'
import { currentPair, describe, readCertificates, readKeySeries } from '../host/tls.ts'
import { errorCode, SteleError } from '../primitives/error.ts'
import type { Remote } from './config/link-config.ts'

/** Backups and searches wait on their connections, and must leave some for writes. */
const CONNECTIONS_MAX = 64
/** Silence is counted in ticks, so that a pause of this process is not held against the other. */
const TICK_MS = 500
const SILENCE_MS = 20_000
/** After a silence, requests wait only this long for a sign of life. */
const RECHECK_MS = 1_500
/** Decoding a large request blocks the custodian, so its size extends the allowed silence. */
const BYTES_PER_MS = 500
/** A long call may itself block the custodian, and would again. It waits this part of its timeout. */
const BUSY_SHARE = 1 / 5
/** Node's HTTP server answers this with 417 by itself, so custodians of every release respond. */
const PING = { agent: false, headers: { expect: 'ping' } }

export interface LinkOptions {
  readonly socket: string
  readonly remote?: Remote | undefined
  /** Calls fail when the custodian has responded to nothing for this long. */
  readonly silenceMs?: number | undefined
}

export class CustodianLink {
  readonly #addresses: readonly string[]
  readonly #silenceMs: number
  readonly #agent: http.Agent
  readonly #pings = new Map<string, Promise<string>>()
  readonly #heardAt = new Map<string, number>()
  readonly #calls = new Set<http.ClientRequest>()
  #tls: (() => SecureContext) | undefined
  #current: string | undefined
  #wasSilent = false
  #bytesPending = 0

  /** Throws `TLS_INVALID`. */
  constructor({ socket, remote, silenceMs = SILENCE_MS }: LinkOptions) {
    this.#addresses = remote?.urls ?? [socket]
    this.#silenceMs = silenceMs
    // A resumed TLS session would keep presenting the certificate from before a renewal.
    const pool = { keepAlive: true, maxSockets: CONNECTIONS_MAX, maxCachedSessions: 0 }
    this.#agent = new (remote ? https : http).Agent(pool)
    if (remote === undefined) return
    const load = (): object => {
      const ca = readCertificates(remote.tls.ca)
      const own = readKeySeries(remote.tls.certificate, remote.tls.key)
      this.#tls = own.series.follow((cert) => createSecureContext({ cert, key: own.key, ca }))
      return describe(currentPair(own))
    }
    load()
    onReload('remote.tls', load)
  }

  /** Throws `CUSTODIAN_UNREACHABLE`. Every request may be repeated. */
  async post(body: Uint8Array, timeout: number): Promise<Uint8Array> {
    const attempt = async (agent: http.Agent | false): Promise<Uint8Array> => {
      const isKnown = this.#addresses.length === 1 && !this.#wasSilent
      const address = isKnown ? this.#addresses[0]! : (this.#current ??= await this.find())
      return this.#send(address, { agent, timeout }, body).catch((error: unknown) => {
        if (this.#current === address) this.#current = undefined
        if (agent === false) throw error
        // The custodian may just have closed the kept connections, or a standby has taken over.
        return attempt(false)
      })
    }
    this.#bytesPending += body.length
    return attempt(this.#agent).finally(() => (this.#bytesPending -= body.length))
  }

  /** The first address that responds. A standby does not listen until it has taken over. */
  async find(): Promise<string> {
    try {
      const address = await Promise.any(this.#addresses.map((each) => this.#ping(each)))
      this.#wasSilent = false
      return address
    } catch (all) {
      const errors: SteleError[] = (all as AggregateError).errors
      this.#wasSilent = errors.some(({ details }) => details['reason'] === 'SILENT')
      throw errors.find(({ details }) => details['reason'] !== 'ECONNREFUSED') ?? errors[0]
    }
  }

  close(): void {
    for (const call of this.#calls) call.destroy()
    this.#agent.destroy()
  }

  #ping(address: string): Promise<string> {
    const ping =
      this.#pings.get(address) ??
      this.#send(address, PING)
        .then(() => address)
        .finally(() => this.#pings.delete(address))
    this.#pings.set(address, ping)
    return ping
  }

  #send(address: string, options: http.RequestOptions, body?: Uint8Array): Promise<Uint8Array> {
    let watch: NodeJS.Timeout
    return new Promise<Uint8Array>((resolve, reject) => {
      const settings = { ...options, method: 'POST', secureContext: this.#tls?.() }
      const call = this.#tls
        ? https.request(address, settings)
        : http.request({ ...settings, socketPath: address })
      const fail = (reason = 'unknown'): void => {
        reject(unreachable(address, reason))
        call.destroy()
      }
      const onError = (error: unknown): void => fail(errorCode(error))
      let silentMs = 0
      let heardAt = this.#heardAt.get(address)
      watch = setInterval(() => {
        silentMs = body && heardAt !== this.#heardAt.get(address) ? 0 : silentMs + TICK_MS
        heardAt = this.#heardAt.get(address)
        const allowedMs = this.#silenceMs + Math.floor(this.#bytesPending / BYTES_PER_MS)
        if (silentMs >= (this.#wasSilent ? RECHECK_MS : allowedMs)) {
          const isReplaced = (this.#current ?? address) !== address
          if (body && !isReplaced) this.#wasSilent = true
          if (isReplaced || silentMs >= BUSY_SHARE * (options.timeout ?? 0)) return fail('SILENT')
        }
        // A ping that fails leaves the silence to grow.
        if (body && silentMs > 0) this.#ping(address).catch(() => {})
      }, TICK_MS)
      call.on('response', (response) => {
        this.#heardAt.set(address, performance.now())
        if (body) this.#wasSilent = false
        const pieces: Buffer[] = []
        response.on('data', (piece: Buffer) => pieces.push(piece)).on('error', onError)
        response.on('end', () => resolve(new Uint8Array(Buffer.concat(pieces))))
        if (body && response.statusCode !== 200) fail(`status ${response.statusCode}`)
      })
      call.on('timeout', () => fail('ETIMEDOUT')).on('error', onError)
      this.#calls.add(call.on('close', () => this.#calls.delete(call)))
      call.end(body)
    }).finally(() => clearInterval(watch))
  }
}

function unreachable(socket: string, reason: string): SteleError {
  let message = 'the custodian is not responding'
  if (reason === 'status 403')
    message = "this certificate is not in the custodian's `listen.gateways`"
  if (/CERT|SSL|TLS|SIGNATURE/.test(reason)) message = `TLS with the custodian failed (${reason})`
  const details = { socket, reason }
  return new SteleError({ code: 'CUSTODIAN_UNREACHABLE', message, details, retryable: true })
}
